import { expect, test } from 'vitest';
import { checks } from '../../../../handlers/checks/index.ts';
import { findUnreadBase } from '../../../../handlers/guest/destroy/chunk-proof.ts';
import { assertStepsPass } from '../../../../src/core/changes/checked-plan.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { backup, backupJob, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { inContext, storage, world } from '../../../support/commands/scenario.ts';

const earlier = (...parts: object[]) =>
  world({ backupJobs: [backupJob('nightly', [110])], backups: parts.map((part, n) => backup(110, 11 + 24 * n, part)) });
const onServer = storage('backups', { type: 'pbs' });
const withChecks = inContext(() => ({ assertStepsPass: (draft, context) => assertStepsPass(draft, context, checks) }));
const backups = async () => ({ found: [], unread: [{ id: 'backups', why: 'timeout' }] }) as never;
const unlisted = inContext(({ reader }) => ({ reader: { ...reader, backups } }));
const PLAIN = { sent: [{ protected: 1 }, { purge: 1 }], preview: { lines: [/last backup/, /^It has no snapshots/] } };
const REMOVAL = expect.objectContaining({ name: 'remove-copy', goesWith: 'restore' });
const TESTED = { intent: { testCopy: { start: false } }, steps: expect.arrayContaining([REMOVAL]) };
const AWAITS = { intent: { awaitsVerification: true }, steps: [{}, { gate: { probes: [{ mustBeVerified: true }] } }] };

// biome-ignore format: this is a table
test.each<Row>([
  ['needs no proof in a file of its own', PLAIN, earlier({})],
  ['needs none as the first one', PLAIN, earlier(), onServer],
  ['needs none after a verified one', PLAIN, earlier({ verified: 'ok' }, {}), onServer],
  ['needs none after one that was restored', PLAIN, earlier({ readAt: 1 }), onServer],
  ['needs none after a damaged one, on which the server does not build', PLAIN, earlier({ verified: 'failed' }, { verified: 'ok' }), onServer],
  ['is not taken for the first one if the list fails', { refused: 'unavailable', why: /timeout/ }, earlier({}), onServer, unlisted],
  ['awaits its verification where the policies allow no restore', AWAITS, earlier({}), onServer, withChecks, inContext(() => ({ isDenied: (action) => action === 'ct.restore' }))],
  ['has an unread one tested, whatever is before that', TESTED, earlier({}, { verified: 'ok' }), onServer, withChecks],
  ['awaits its verification where a test has no room', AWAITS, earlier({}), onServer, storage('local-zfs', { free: GIB / 100 })],
  ['awaits it where only root could restore the guest', AWAITS, earlier({}), onServer, withChecks, ({ world }) => { world.archived = { [world.backups[0]!.volid]: { setup: { unprivileged: false } } }; }],
])('the last backup %s', (_name, expected, ...given) =>
  expectPlan('ct destroy', expected, typed({ vmid: '110', backup: 'yes' }), ...given),
);

test.each([
  ['on another storage', { storage: 'other' }],
  ['of a VM with the same number', { volid: 'backups:backup/vm/110/2027-01-13T02:30:00Z' }],
])('a newer verified backup %s proves nothing of the one that the next builds on', (_, newer) => {
  const base = backup(110, 35);
  expect(findUnreadBase([backup(110, 11, { verified: 'ok', ...newer }), base], 'backups', 'lxc')).toBe(base);
});
