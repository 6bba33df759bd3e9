import { describe, expect, test } from 'vitest';
import { checks } from '../../../handlers/checks/index.ts';
import { makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { isRecordWrite } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import {
  type Around,
  commandNamed,
  parse,
  planContext,
  planOf,
  refusalOf,
} from '../../support/commands/call-command.ts';
import {
  access,
  accessGranted,
  around,
  type FakeAccess,
  grantEntry,
  granted,
  key,
  queueEntry,
  user,
} from '../../support/commands/fake-access.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes, has, refused, silent } from '../../support/commands/outcomes.ts';
import { ask, cardsOf, leaver, nodeCalls, recordCall, schedule, stopped, verbNames, verbs } from './access-plans.ts';
import { type AccessRefusal, expectAccessRefused, nothing, users } from './access-refusals.ts';
import { openGrantsWorld } from './access-world.ts';
import {
  account,
  EVERYWHERE,
  ends,
  expectSshPlan,
  HAS_ACCESS,
  JUMP_OFFLINE,
  jumpVia,
  queuedRemoval,
  type Row,
  STOPPED,
  WHOLE,
} from './scenario.ts';

describe('ssh revoke', () => {
  const revoke = (there: FakeAccess, options = {}, world = fourNodes(), more = {}) =>
    planOf('ssh revoke', { ...ask, ...options }, world, around(there, more));

  test('removes jump host access, keys and account independently, and keeps the home directory', async () => {
    const plan = await revoke(accessGranted());
    expect(verbs(plan)).toEqual(['ovh1 jump.keys.set', 'ovh1 ct.keys.set', 'ovh1 ct.user.remove']);
    expect(nodeCalls(plan)[2]!.args).toMatchObject({ home: 'keep' });
    expect(plan.steps.every(({ alone }) => alone)).toBe(true);
    expect(plan.steps.at(-1)).toMatchObject({
      call: { value: null },
      needs: plan.steps.slice(0, -1).map((s) => s.name),
    });
  });

  test('of somebody else is a risk of its own, unless every lease of it is over', async () => {
    const asker = { id: 'bob', name: 'Bob', roles: ['operator'] };
    expect(dangerCodes(await revoke(accessGranted(), {}, fourNodes(), { asker }))).toEqual(['others-access']);
    const over = accessGranted({ until: '20261115T100000Z' });
    expect(dangerCodes(await revoke(over, {}, fourNodes(), { asker }))).toEqual([]);
    expect(dangerCodes(await revoke(accessGranted()))).toEqual([]);
  });

  test('locks an account with lines of others, and takes its sudo away', async () => {
    const there = accessGranted({ sudo: true });
    there.users[103] = [user('alice-hub', { sudo: true, keys: [key('stranger')] })];
    const plan = await revoke(there);
    expect(verbs(plan)).toEqual([
      'ovh1 jump.keys.set',
      'ovh1 ct.keys.set',
      'ovh1 ct.user.ensure',
      'ovh1 ct.user.ensure',
    ]);
    expect(nodeCalls(plan)[2]!.args).toMatchObject({ sudo: false });
    expect(nodeCalls(plan)[2]!.args).not.toHaveProperty('lock');
    expect(nodeCalls(plan)[3]!.args).toMatchObject({ lock: true });
    expect(dangerCodes(plan)).toEqual(['foreign-lines']);
    expect(verbs(await revoke(there, { account: 'remove' }))).toContain('ovh1 ct.user.remove');
  });

  test('a stopped container loses its way in now and its keys when it runs', async () => {
    const plan = await revoke(accessGranted(), {}, stopped());
    expect(verbs(plan)).toEqual(['ovh1 jump.keys.set']);
    expect(dangerCodes(plan)).toEqual(['stopped']);
    expect(recordCall(plan, 'queue 103 alice-hub').value).toMatchObject({
      kind: 'revoke',
      grant: { user: 'alice-hub' },
    });
    expect(recordCall(plan, 'book 103 alice-hub').value).not.toHaveProperty('jump');
    expect(plan.intent['ends']).toEqual([
      expect.stringContaining('are removed once it runs, at the latest Sun 2026-11-15 19:02 CET'),
    ]);
  });

  test('a container that is gone leaves only the way in and our note to end; one that is hidden is nobody’s business', async () => {
    const world = fourNodes();
    world.guests.splice(0, 1);
    expect(verbs(await revoke(accessGranted(), {}, world))).toEqual(['ovh1 jump.keys.set']);
    const hidden = await refusalOf(
      'ssh revoke',
      { person: '@alice' },
      fourNodes(),
      around(accessGranted(), { sees: (vmid) => vmid !== 103 }),
    );
    expect(hidden).toMatchObject({ kind: 'not-found', why: expect.not.stringContaining('103') });
  });

  test('without a container it is all of them on this cluster', async () => {
    const there = accessGranted();
    there.kept.push(grantEntry(granted({ vmid: 117, guest: 'wiki', identity: 'BC:24:11:00:01:17' })));
    there.users[117] = [];
    const plan = await planOf('ssh revoke', { person: '@alice' }, fourNodes(), around(there));
    expect(plan.locks).toEqual(['guest/off/103', 'guest/off/117']);
    expect(plan.target).toMatchObject({ kind: 'person', id: 'alice' });
    expect(new Set(plan.steps.map(({ name }) => name)).size).toBe(plan.steps.length);
  });

  test('drops a pending grant for a stopped guest', async () => {
    const there = access();
    there.kept = [queueEntry('grant', granted())];
    const plan = await revoke(there);
    expect(plan.steps.map(({ call }) => call)).toMatchObject([{ shelf: 'queue', value: null }]);
  });
});

describe('which access is revoked', () => {
  const inGuests = (...vmids: number[]) => ({
    typed: EVERYWHERE,
    grants: vmids.map((vmid) => ({ vmid, guest: 'old' })),
  });
  const waiting = (grant: Partial<Grant> = {}) => ({ records: [queueEntry('grant', granted(grant))] });
  test.each<Row>([
    [
      'not that of other people, clusters or guests',
      { grants: [{ person: 'bob' }, { cluster: 'other' }, { vmid: 117 }], ...waiting({ person: 'bob' }) },
      refused('not-found', 'no access to guest 103'),
    ],
    ['none in the whole cluster is refused', { typed: EVERYWHERE }, refused('not-found', 'on cluster off')],
    [
      'a key added by hand is only named',
      { users: [account({ ours: false, keys: [key('alice')] })] },
      refused('conflict', 'by hand'),
    ],
    [
      'but an account of the bot is closed with it, although its grant is forgotten',
      { users: [account({ keys: [key('alice')] })] },
      { steps: ['lock stray off 103 alice-hub'], intent: { left: [] } },
    ],
    [
      'it is named beside a grant too',
      { grants: [{}], users: [user('root', { keys: [key('alice')] })] },
      { intent: { left: [has('by hand to root')] } },
    ],
    [
      'an incomplete search does not say that there is none',
      { there: { github: {} } },
      refused('unavailable', 'GitHub'),
    ],
    ['a stopped guest must be started for the search', STOPPED, refused('not-found', 'Not checked', 'ct start 103')],
    [
      'a silent one is to be asked again',
      { nodes: { users: silent } },
      refused('not-found', 'Not checked', 'ask again once'),
    ],
    [
      'a guest may be named, also with digits',
      { ...HAS_ACCESS, guest: { name: '1web2' }, typed: { vmid: '1web2' } },
      { steps: WHOLE, title: has('1web2') },
    ],
    ['a hidden guest is not found', { ...HAS_ACCESS, guest: 'hidden' }, refused('not-found', 'no such guest')],
    [
      'what is queued for a hidden guest stays',
      { ...waiting(), guest: 'hidden', typed: EVERYWHERE },
      refused('not-found', 'that you may see'),
    ],
    [
      'it is named as left',
      { ...waiting(), ...inGuests(150), guest: 'hidden' },
      { intent: { left: [has('may not see')] } },
    ],
    ['three guests are named in order', inGuests(152, 150, 151), { title: has('CT 150 old, CT 151 old, CT 152 old') }],
    ['four are counted', inGuests(150, 151, 152, 153), { title: has('4 containers') }],
    [
      'with a VM among them, they are guests',
      { typed: EVERYWHERE, grants: [...inGuests(150, 151, 152).grants, { vmid: 153, type: 'qemu' }] },
      { title: has('4 guests') },
    ],
    [
      'a queued grant is dropped, which takes access',
      { ...waiting({ person: 'bob' }), typed: { person: '@bob' } },
      {
        title: has('CT 103 robotoff'),
        risks: ['others-access'],
        ...ends('is dropped'),
        step: { 'queue 103 alice-hub': { alone: true } },
      },
    ],
    [
      'so is one for another account',
      { ...HAS_ACCESS, ...waiting({ user: 'second' }) },
      { steps: [...WHOLE, 'queue 103 second'] },
    ],
    [
      'so is one for another guest',
      { ...HAS_ACCESS, ...waiting({ vmid: 110 }), typed: EVERYWHERE },
      { steps: [...WHOLE, 'queue 110 alice-hub'] },
    ],
    [
      'somebody who has left is found by their id',
      { ...HAS_ACCESS, there: { people: [] } },
      { steps: WHOLE, intent: { name: 'alice' } },
    ],
  ])('%s', (_name, ...row) => expectSshPlan('ssh revoke', ...row));
});

describe('a schedule', () => {
  const nothingPending = refused('conflict', 'No approved removal');
  test.each<Row>([
    ['reads a stored order to remove the account', queuedRemoval({}, { account: 'remove' }), { risks: ['queued'] }],
    ['reads one to remove only its own', queuedRemoval({}, { account: 'ours' }), { risks: ['queued'] }],
    ['carries out a queued removal', queuedRemoval({ jump: undefined }), { risks: ['queued'] }],
    ['removes nothing else', STOPPED, nothingPending],
    [
      'does not take a queued grant for a removal',
      { ...STOPPED, records: [queueEntry('grant', granted())] },
      nothingPending,
    ],
    [
      'does not remove a second account with the first',
      { ...queuedRemoval(), grants: [{}, { user: 'second' }] },
      nothingPending,
    ],
    ['has nothing to do without the grant', { ...queuedRemoval(), grants: [] }, nothingPending],
    [
      'closes the jump host while the guest is still stopped',
      { ...STOPPED, ...queuedRemoval() },
      { risks: ['queued', 'stopped'] },
    ],
    [
      'then waits for the guest',
      { ...STOPPED, ...queuedRemoval({ jump: undefined }) },
      refused('unavailable', 'stopped'),
    ],
    [
      'takes the keys out of a running guest while the jump host is offline',
      { ...JUMP_OFFLINE, ...queuedRemoval({ jump: jumpVia('ovh4') }) },
      { risks: ['queued', 'stopped'], steps: ['keys 103 alice-hub', 'account 103 alice-hub', 'queue 103 alice-hub'] },
    ],
    [
      'then does nothing until the jump host is back',
      { ...JUMP_OFFLINE, ...queuedRemoval({ jump: jumpVia('ovh4') }), users: [] },
      { kind: 'conflict' },
    ],
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh revoke', scenario, expected, { ...HAS_ACCESS, schedule: 'queued-grants' }),
  );
});

const revoke = (there: FakeAccess, options: Record<string, string> = { person: '@alice' }, more: Around = {}) =>
  planOf('ssh revoke', options, fourNodes(), around(there, more));
const two = () => {
  const there = accessGranted();
  there.kept.push(grantEntry(granted({ vmid: 117, guest: 'wiki', identity: 'BC:24:11:00:01:17' })));
  there.users[117] = [];
  return there;
};

test('ending access says that there is more which the asker may not see, without saying what', async () => {
  const there = two();
  there.kept.push(queueEntry('grant', granted({ vmid: 110, guest: 'metabase' })));
  for (const plan of [
    await revoke(there, { person: '@alice' }, { sees: (vmid) => vmid === 103 }),
    await leaver(there, { sees: (vmid) => vmid === 103 }),
  ]) {
    const { title, preview, result } = cardsOf(plan);
    expect(JSON.stringify(plan)).not.toMatch(/wiki|metabase/);
    expect(preview).toContain('Not removed: ');
    expect(result).toContain('Not removed: ');
    expect(title).toMatch(/but NOT all of it|but NOT everywhere/);
  }
});

test('ending access does not claim that an account stays which is not there', async () => {
  const there = accessGranted();
  there.users[103] = [];
  const { result } = cardsOf(await revoke(there));
  expect(result).toContain('the account alice-hub no longer exists; jump host access ends');
});

test('ending access that waited says what is in its way while the container runs and cannot be looked into', async () => {
  const there = accessGranted({ jump: undefined });
  there.kept.push(queueEntry('revoke', granted({ jump: undefined })));
  there.nodes = there.nodes.filter((node) => node !== fourNodes().guests[0]!.node);
  const refusal = await refusalOf('ssh revoke', ask, fourNodes(), around(there, schedule('queued-grants')));
  expect(refusal.why).toContain('the bot has no SSH access to its node');
});

test('ending access that waited leaves an account that was taken over where it is, when nobody asked for more', async () => {
  const there = accessGranted({ adopted: true, jump: undefined });
  const [later] = (await planOf('ssh revoke', ask, stopped(), around(there))).steps
    .map(({ call }) => call)
    .filter(isRecordWrite);
  expect(later!.value).not.toHaveProperty('account');
  there.kept.push(queueEntry('revoke', granted({ adopted: true, jump: undefined })));
  there.users[103] = [user('alice-hub', { ours: false, keys: [key('alice', 'bascule:r-1')] })];
  expect(verbNames(await revoke(there, ask, schedule('queued-grants')))).toEqual(['ct.keys.set']);
});

test('ending access works where a virtual machine has the number now', async () => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, type: 'qemu' };
  const plan = await planOf('ssh revoke', ask, world, around(accessGranted()));
  expect(verbNames(plan)).toEqual(['jump.keys.set']);
  expect(plan.steps.some(({ call }) => isRecordWrite(call) && call.value === null)).toBe(true);
});

test('ending access does not promise an end of sudo that a group gives', async () => {
  const there = accessGranted({ sudo: true, adopted: true });
  there.users[103] = [user('alice-hub', { ours: false, sudo: true, groups: ['sudo'] })];
  const { result } = cardsOf(await revoke(there, ask));
  expect(result).toContain('stays in the group sudo');
});

test('people revoke their own access at once, and need an approval for somebody else’s', async () => {
  const { world, book, approved } = await openGrantsWorld();
  await approved('ssh grant person:@oscar vmid:103', ' for oscar, ');
  await world.alice.says('ssh revoke person:@oscar');
  await world.alice.seesRequest('alice is removing the access of oscar');
  await world.alice.clicks('Approve', 'remove SSH access: oscar');
  await world.alice.reads('You asked for this yourself');
  expect(await book()).toHaveLength(1);
  await world.oscar.says('ssh revoke person:@oscar');
  await world.oscar.runsIt('remove SSH access: oscar');
  await world.becomes('done', 'ssh revoke');
  expect(await book()).toEqual([]);
});

test.each(['ssh revoke', 'person remove'])('%s ends the way in while the cluster does not answer', async (name) => {
  const context = planContext(fourNodes(), around(accessGranted()));
  const silent = async () => fail('unavailable', { what: 'No answer', why: 'It timed out', next: '', sent: 'no' });
  const reader = { ...context.reader, guests: silent, nodes: silent };
  const cutOff = { ...context, reader, everything: reader, clusters: [{ ...context.clusters[0]!, reader }] };
  const command = commandNamed(name) as ChangeCommand;
  const plan = await makeCheckedPlan(command, parse(command, { person: '@alice' }), cutOff, checks);
  expect(changesOfPlan(plan)).toContainEqual(expect.objectContaining({ kind: 'jump-keys', node: 'ovh1' }));
});

const unknownGuestType = (there: FakeAccess, world: FakeWorld) => {
  Object.assign(there, accessGranted());
  world.nodes = world.nodes.map((node) => ({ ...node, unknownGuestTypes: ['jail'] }));
};
const foreignAccount = (there: FakeAccess) => {
  Object.assign(there, accessGranted());
  users(['alice-hub', { ours: false }])(there);
};

// biome-ignore format: this is a table
test.each<AccessRefusal>([
  ['somebody who was granted nothing', 'ssh revoke', { person: '@bob' }, nothing, 'not-found', /Bob has no access on cluster off/, /person list/],
  ['access in a guest of an unknown type', 'ssh revoke', { person: '@alice' }, unknownGuestType, 'not-found', /type that Bascule does not know/, /./, { sees: (vmid) => vmid !== 103 }],
  ['nobody of that name to revoke', 'ssh revoke', { person: '@zoe', vmid: '103' }, nothing, 'not-found', /^Nobody here is called @zoe/, /mention them/],
  ['removing an account that somebody else made', 'ssh revoke', { ...ask, account: 'remove' }, foreignAccount, 'conflict', /The bot did not make the account alice-hub/, /account:keep/],
])('%s: %s is refused', expectAccessRefused);

test('a revoke names and cancels the open request that would give the access', async () => {
  const { world } = await openGrantsWorld();
  await world.oscar.says('ssh grant person:@oscar vmid:103');
  const { id } = await world.becomes('waiting', 'ssh grant');
  await world.alice.says('ssh revoke person:@oscar');
  expect(await world.nina.reads('remove SSH access: oscar')).toContain(id);
  await world.nina.clicks('Approve', 'remove SSH access: oscar');
  await world.becomes('withdrawn', 'ssh grant');
});
