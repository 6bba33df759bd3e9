import { test } from 'vitest';
import { granted, key, keyOf } from '../../../support/commands/fake-access.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { ALLOWED_VM, account, EVERYWHERE, ends, expectSshPlan, GRANTED_KEY, type Row } from '../scenario.ts';

const keysStep = 'stray off 103 alice-hub bascule:r-1';
const then = (...names: string[]) => ({ steps: [keysStep, ...names.map((name) => `${name} stray off 103 alice-hub`)] });
const shared = { users: [account({ keys: [GRANTED_KEY, key('bob', 'bascule:r-9')] })] };
const settings = {
  103: { ciuser: { now: 'alice-hub' }, sshkeys: { now: encodeURIComponent(`${keyOf('alice').line} bascule:r-1`) } },
};
test.each<Row>([
  [
    'go with their account',
    {},
    {
      ...then('account'),
      ...ends('account is removed'),
      risks: [],
      title: has('103'),
      target: { identity: granted().identity },
      locks: ['guest/off/103'],
      step: { [keysStep]: { alone: true } },
      result: { tone: 'good' },
    },
  ],
  [
    'are access that somebody loses',
    { revoked: [{ person: 'bob' }], typed: { person: '@bob', ...EVERYWHERE } },
    { risks: ['others-access'], target: { kind: 'person' } },
  ],
  [
    'leave the account locked on request, without sudo',
    { typed: { account: 'keep' }, users: [account({ sudo: true })] },
    { ...then('sudo', 'lock'), ...ends('is locked, without sudo') },
  ],
  [
    'leave an account made by hand, in its groups',
    { users: [account({ ours: false, groups: ['wheel'] })] },
    { steps: [keysStep], ...ends('in the group wheel') },
  ],
  [
    'take such an account along on request',
    { typed: { account: 'remove' }, users: [account({ ours: false })] },
    { step: { 'account stray off 103 alice-hub': { call: { args: { adopt: true } } } } },
  ],
  [
    'leave an account with other keys locked',
    shared,
    { ...then('lock'), risks: ['foreign-lines'], intent: { left: [] } },
  ],
  [
    'leave an account open that the current grant of somebody else uses, as in a copy',
    { ...shared, grants: [{ id: 'r-9', person: 'bob', vmid: 117 }] },
    { steps: [keysStep] },
  ],
  [
    'leave an account open that was made by hand and has other keys',
    { users: [{ ...shared.users[0]!, ours: false }] },
    { steps: [keysStep], risks: ['foreign-lines'], intent: { left: [has('1 other key')] } },
  ],
  [
    'take other keys along on request',
    { ...shared, typed: { account: 'remove' } },
    { ...then('account'), intent: { left: [] } },
  ],
  [
    'can come back from the settings of a VM',
    { ...ALLOWED_VM, ...shared, typed: { account: 'remove' }, world: { settings } },
    { intent: { left: [has('Cloud-Init')] } },
  ],
])('keys that came back with an old disk: %s', (_name, scenario, expected) =>
  expectSshPlan('ssh revoke', scenario, expected, { revoked: [{}], users: [account()] }),
);

test('an account that stays open for another forgotten grant is named as not removed', () =>
  expectSshPlan('ssh revoke', shared, { steps: [keysStep], intent: { left: [has('which has other keys')] } }));
