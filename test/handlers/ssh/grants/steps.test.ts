import { describe, expect, test } from 'vitest';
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
import { among, has, without } from '../../../support/commands/outcomes.ts';
import { fingerprint } from '../../../support/platforms/github-keys.ts';
import { grant, LEASE, NEW } from '../sample-keys.ts';
import { GRANT, jumpVia, PLANNED } from '../scenario.ts';

const OLD_LINES = [has('expiry-time="20261115180211Z"')];
const calls = (name: string, args: object, undo: object) => ({
  name,
  call: { args },
  undo: [{ call: { args: undo } }],
});

test('a grant makes the account, writes its keys, opens the jump host, and is recorded last', () => {
  expect(grantSteps(PLANNED).map(({ name }) => name)).toEqual(['account', 'keys', 'jump', 'book']);
});

test.each<[string, GrantStepOptions, object]>([
  ['removes a new account, and keeps its home', {}, { home: 'keep' }],
  ['gives an account of the bot its sudo back', { account: { ours: true, ourSudo: true } }, { sudo: true }],
  ['gives none to an account that had none', { account: { ours: true, ourSudo: false } }, { sudo: false }],
  [
    'does not take the sudo of a hand-made account for its own',
    { account: { ours: false, ourSudo: false } },
    { sudo: false, adopt: true },
  ],
  [
    'returns to the sudo of the earlier grant',
    { account: { ours: false, ourSudo: true }, before: granted({ sudo: true }) },
    { sudo: true },
  ],
  [
    'does not give the sudo that was granted in an earlier guest with this number',
    { account: { ours: true, ourSudo: false }, before: granted({ id: 'r-0', identity: 'other', sudo: true }) },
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

describe('other keys for a grant', () => {
  const keys = { lines: [NEW], fingerprints: [fingerprint(NEW)] };
  const jump = { node: 'ovh1', account: 'bascule-jump', address: '10.1.0.103' };
  const lines = (step: { call: unknown }) => (step.call as { args: { lines: string[] } }).args.lines;

  test('keep its end, inside and on the jump node, and the book is written last', () => {
    const steps = syncKeysSteps(grant({ jump }), 'ovh2', keys, { alone: true, suffix: '103' });
    expect(steps.map(({ name }) => name)).toEqual(['keys 103', 'jump 103', 'book 103']);
    expect(lines(steps[0]!)).toEqual([`${LEASE} ${NEW} bascule:r1`]);
    expect(lines(steps[1]!)[0]).toContain(LEASE);
    expect(steps[2]).toMatchObject({
      needs: ['keys 103', 'jump 103'],
      call: { value: { lines: [NEW], until: '20261122T080000Z', id: 'r1' } },
    });
  });

  test('of a container that cannot be asked change the way in and the book', () => {
    const steps = syncKeysSteps(grant({ jump }), 'ovh2', keys, { reachable: false });
    expect(steps.map(({ name }) => name)).toEqual(['jump', 'book']);
  });

  test('none at all leave no line', () => {
    const steps = syncKeysSteps(grant({ jump }), 'ovh2', { lines: [], fingerprints: [] });
    expect(steps.slice(0, 2).map(lines)).toEqual([[], []]);
  });
});
