import { expect, test } from 'vitest';
import { linuxAccountName } from '../../../../handlers/ssh/accounts/names.ts';
import { requireLinkedPerson } from '../../../../handlers/ssh/github/linked-people.ts';
import {
  containerKeyLines,
  expiryInKeyOptions,
  jumpKeyLines,
  toPlannedGrant,
} from '../../../../handlers/ssh/grants/key-lines.ts';
import { canReachJumpHost } from '../../../../handlers/ssh/grants/plan-revoke.ts';
import {
  extendGrantSteps,
  type GrantStepOptions,
  grantSteps,
  revokeSteps,
  syncKeysSteps,
  writeRecordedKeysStep,
} from '../../../../handlers/ssh/grants/steps.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted, keyOf } from '../../../support/commands/fake-access.ts';
import { among, has, refused, without } from '../../../support/commands/outcomes.ts';
import { failureNow, failureOf } from '../../../support/fakes/failures.ts';
import { contextOf, jumpVia } from '../scenario.ts';

const GRANT = granted();
const PLANNED = toPlannedGrant(GRANT, 'ovh1');
const OLD_LINES = [has('expiry-time="20261115180211Z"')];
const calls = (name: string, args: object, undo: object) => ({
  name,
  call: { args },
  undo: [{ call: { args: undo } }],
});

test.each<[string, GrantStepOptions, object]>([
  ['removes a new account, and keeps its home', {}, { home: 'keep' }],
  ['gives an account of the bot its sudo back', { account: { ours: true, sudo: true } }, { sudo: true }],
  ['gives none to an account that had none', { account: { ours: true, sudo: false } }, { sudo: false }],
  [
    'does not take the sudo of a hand-made account for its own',
    { account: { ours: false, sudo: true } },
    { sudo: false, adopt: true },
  ],
  [
    'returns to the sudo of the earlier grant',
    { account: { ours: false, sudo: true }, before: granted({ sudo: true }) },
    { sudo: true },
  ],
  [
    'does not give the sudo that was granted in an earlier guest with this number',
    { account: { ours: true, sudo: false }, before: granted({ id: 'r-0', identity: 'other', sudo: true }) },
    { sudo: false },
  ],
])('undoing a grant %s', (_sentence, options, args) => {
  expect(grantSteps(PLANNED, options)[0]?.undo).toMatchObject([{ call: { args } }]);
});

test.each<[string, Partial<Grant>]>([
  ['node', { jump: jumpVia('ovh4') }],
  ['account', { jump: { ...jumpVia('ovh1'), account: 'former' } }],
  ['marker', { id: 'r-0' }],
])('lines on the jump host with another %s are ended first', (_difference, before) => {
  expect(grantSteps(PLANNED, { before: granted(before) }).slice(2, 4)).toMatchObject([
    calls('old jump', { lines: [] }, { lines: OLD_LINES }),
    calls('jump', { lines: OLD_LINES }, { lines: [] }),
  ]);
});

test('where a failure stops nothing, only the record waits for the other steps', () => {
  const steps = grantSteps(PLANNED, { alone: true, goesWith: 'create' });
  expect(steps.map(({ needs }) => needs)).toEqual([undefined, undefined, undefined, ['account', 'keys', 'jump']]);
  for (const step of steps) expect(step).toMatchObject({ alone: true, goesWith: 'create' });
  for (const step of grantSteps(PLANNED))
    for (const field of ['alone', 'goesWith', 'needs']) expect(step).not.toHaveProperty(field);
  expect(revokeSteps(granted({ jump: undefined }), '', { account: 'gone', remove: false, alone: true })).toEqual([
    without('needs'),
  ]);
});

test('each step of a revocation that keeps the account can be undone', () => {
  expect(revokeSteps(granted({ sudo: true }), 'ovh1', { account: { ours: true }, remove: false })).toMatchObject([
    calls('jump', { lines: [] }, { lines: OLD_LINES }),
    calls('keys', { lines: [] }, { lines: OLD_LINES }),
    calls('sudo', { sudo: false }, { sudo: true }),
    { call: { value: null }, undo: [{ call: { value: { id: 'r-1' } } }] },
  ]);
});

test('an extension writes the new end everywhere, and its undo the old one', () => {
  const rewritten = (name: string) => ({
    ...calls(name, { lines: [has('{expiry:60}')] }, { lines: OLD_LINES }),
    says: has('Extending'),
  });
  expect(extendGrantSteps(GRANT, 'ovh1', { seconds: 60 })).toMatchObject([
    rewritten('keys'),
    rewritten('jump'),
    { call: { value: { until: '{until:60}' } } },
  ]);
});

test('other keys are written wherever the bot can reach', () => {
  const keys = { lines: ['ssh-ed25519 NEW'], fingerprints: ['SHA256:new'] };
  const rewritten = (name: string) => ({
    ...calls(name, { lines: [has(' NEW ')] }, { lines: [has(keyOf('alice').line)] }),
    says: has('Writing'),
  });
  const record = { says: has('new keys'), call: { value: { ...keys, until: GRANT.until } } };
  expect(syncKeysSteps(GRANT, 'ovh1', keys)).toMatchObject([rewritten('keys'), rewritten('jump'), record]);
  expect(syncKeysSteps(GRANT, 'ovh1', keys, { reachable: false })).toMatchObject([rewritten('jump'), record]);
  expect(writeRecordedKeysStep(GRANT, 'ovh1')).toMatchObject({
    name: 'keys',
    call: { args: { lines: OLD_LINES } },
    byHand: among(has('authorized_keys')),
  });
});

test('access with no end has no option in the guest, and the last possible end on the jump host', () => {
  const endless = { ...PLANNED, ends: undefined };
  expect(containerKeyLines(endless)).toEqual([`${keyOf('alice').line} bascule:r-1`]);
  expect(jumpKeyLines(endless)).toEqual([has('expiry-time="99991231235959Z"')]);
  expect(jumpKeyLines({ ...endless, jump: undefined })).toEqual([]);
});

test.each([
  ['pty,expiry-time="20261115180211Z"', '20261115T180211Z'],
  ['expiry-time="99991231235959Z"', undefined],
  ['expiry-time="20261115180211"', undefined],
  [undefined, undefined],
])('the options %s end at %s', (options, stamp) => {
  expect(expiryInKeyOptions(options)).toBe(stamp);
});

test.each(['a', '_a', 'a-1_b', 'a'.repeat(32), 'my-systemd'])('%s can name an account', (name) => {
  expect(linuxAccountName(name.toUpperCase())).toBe(name);
});

test.each([
  ['a'.repeat(33), '33 characters'],
  ['1a', 'begins with 1,'],
  ['-a', 'begins with -'],
  ['a.b', 'lower-case'],
  ['Ab', 'lower-case'],
  ['_1', 'no letter'],
  ['docker', 'of the system'],
  ['systemd-x', 'of the system'],
  ['bascule-former-1000', 'of the system'],
])('%s cannot name an account: %s', (alias, why) => {
  expect(failureNow(() => linuxAccountName('hub', alias))).toMatchObject({
    ...refused('bad-input', why, 'person:… github:hub name:…'),
    what: has(`${alias} cannot`),
  });
});

test('somebody without a GitHub login is told how to link one', async () => {
  expect(await failureOf(requireLinkedPerson('@bob', contextOf({}), 'Not done'))).toMatchObject(
    refused('not-found', 'not linked', 'person add person:bob github:…'),
  );
});

test('a jump host is tried while the list of nodes cannot be read', async () => {
  expect(await canReachJumpHost('ovh1', contextOf({ world: { broken: { nodes: 'timed out' } } }))).toBe(true);
});
