import { describe, expect, test } from 'vitest';
import {
  readAccountsAndHomes,
  whyVmIsClosed,
  withoutForbiddenVms,
} from '../../../handlers/ssh/accounts/guest-accounts.ts';
import {
  type AccessFinding,
  type AccessFindingKind,
  accessFinding,
  compareAccountsWithGrants,
} from '../../../handlers/ssh/grants/compare.ts';
import { intactGrants, perhapsRevokedLines } from '../../../handlers/ssh/grants/forgotten.ts';
import { callTimeLimit, onceItIsBack } from '../../../handlers/ssh/grants/granted-guest.ts';
import { readGrantsAndLocks } from '../../../handlers/ssh/grants/grants-and-locks.ts';
import { readGrantHistory } from '../../../handlers/ssh/grants/history.ts';
import { leasedJumpAddressDanger, leftJumpAccessFacts } from '../../../handlers/ssh/grants/jump-address.ts';
import { offersToMend } from '../../../handlers/ssh/grants/mend.ts';
import { countAccessElsewhere } from '../../../handlers/ssh/grants/plan-revoke.ts';
import type { Json } from '../../../src/core/basics/json.ts';
import { DAY, WEEK } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/guests.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { VM_SECONDS } from '../../../src/core/verbs/verb.ts';
import { grantEntry, granted, key, keyOf, queueEntry } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { has, silent } from '../../support/commands/outcomes.ts';
import { ALLOWED_VM, account, contextOf, GRANTED_KEY, type Scenario, stampIn } from './scenario.ts';

const FINGERPRINT = keyOf('alice').fingerprint;
const GUEST = await contextOf({}).reader.findGuest('103');

/** Only what these functions ask of a schedule is there. */
function scheduleOf(scenario: Scenario, memory?: Json): ScheduleContext {
  const { kept, clock, defaults, people, storeDoubt } = contextOf(scenario);
  const recall = async (name?: string) => (name === 'access-reconcile' ? memory : undefined);
  const context: Partial<ScheduleContext> = { cluster: 'off', kept, clock, defaults, people, storeDoubt, recall };
  return context as ScheduleContext;
}

describe('an account is compared with its grant', () => {
  const found = (kind: AccessFindingKind, says: string, more: object = { grant: { id: 'r-1' } }) => ({
    kind,
    says: expect.stringMatching(`${RegExp.escape(says)}$`),
    id: has(`103/${kind}/103 alice-hub`),
    ...more,
  });
  const also = (other: CtKey) => ({ keys: [GRANTED_KEY, other] });
  const options = (options: string) => ({ keys: [{ ...GRANTED_KEY, options }] });
  const earlier = (kind: AccessFindingKind) => [found(kind, 'earlier grant to bob (bascule:r-0)', { holder: 'bob' })];
  const history = [{ grant: granted({ id: 'r-0', person: 'bob' }), fromMs: 0, untilMs: 1 }];
  const end = `granted was ${GRANTED_KEY.options}`;
  const lostKey = found('lost', `${FINGERPRINT} of alice is missing`);
  test.each<[string, Partial<CtUser>, Partial<Grant>, object[]]>([
    ['all is as granted', {}, {}, []],
    ['sudo and no end are as granted', { ...options(''), sudo: true }, { sudo: true, until: undefined }, []],
    [
      'a key was added by hand',
      also({ ...key('alice'), options: 'pty' }),
      {},
      [found('foreign', `${FINGERPRINT} ed25519 (alice@laptop) was added by hand`, { id: has('pty') })],
    ],
    ['a line that only looks marked is foreign', also({ ...GRANTED_KEY, ours: false }), {}, [{ kind: 'foreign' }]],
    [
      'a line is no key',
      also({ file: '/keys', line: 2, unreadable: 'junk', ours: false }),
      {},
      [found('foreign', '"junk" was added by hand', {})],
    ],
    [
      'a marker is unknown',
      also(key('bob', 'bascule:r-9')),
      {},
      [found('unknown', 'does not know', { holder: 'alice-hub' })],
    ],
    ['a line of an earlier grant ends now', also(key('bob', 'bascule:r-0', stampIn(0))), {}, earlier('ended')],
    ['such a line works for another second', also(key('bob', 'bascule:r-0', stampIn(1))), {}, earlier('unknown')],
    ['such a line has no end', also(key('bob', 'bascule:r-0')), {}, earlier('unknown')],
    [
      'another key has the marker',
      also(key('bob', 'bascule:r-1')),
      {},
      [found('wrong', 'not granted, but has the mark bascule:r-1')],
    ],
    ['the end was removed', options(''), {}, [found('wrong', `has no end, ${end}`)]],
    ['the end was changed', options('expiry-time="2030"'), {}, [found('wrong', `has expiry-time="2030", ${end}`)]],
    ['an option was added', options('pty'), { until: undefined }, [found('wrong', 'has pty, granted was no end')]],
    [
      'the grant has ended, and its key is left',
      also(key('bob')),
      { until: stampIn(0) },
      [{ kind: 'foreign' }, found('ended', '1 key still there')],
    ],
    [
      'the grant has ended, and the account is gone',
      { name: 'other', keys: [] },
      { until: stampIn(0) },
      [found('ended', `ended ${stampIn(0)}`)],
    ],
    [
      'the key is in another account',
      { name: 'other' },
      {},
      [{ kind: 'unknown' }, found('lost', 'account of alice is missing')],
    ],
    ['the key was swapped', { keys: [key('bob', 'bascule:r-1')] }, {}, [{ kind: 'wrong' }, lostKey]],
    ['an unread key is not lost', { keys: [], troubles: ['a link'] }, {}, [found('unseen', 'a link')]],
    [
      'a file that sshd refuses was read',
      { keys: [], troubles: ['open'], reason: 'strict-modes' },
      {},
      [found('unseen', 'open'), lostKey],
    ],
    ['sudo is missing', {}, { sudo: true }, [found('lost', 'sudo of alice is missing')]],
    [
      'the sudo of an imported account cannot be read',
      { sudoers: { allows: 'unknown', why: 'LDAP' } },
      { sudo: true, adopted: true },
      [found('unseen', 'LDAP')],
    ],
    ['that does not matter without sudo', { sudoers: { allows: 'unknown', why: 'LDAP' } }, { adopted: true }, []],
    [
      'nor does it hide that the rule of the bot is gone',
      { sudoers: { allows: 'unknown', why: 'LDAP' } },
      { sudo: true },
      [{ kind: 'lost' }],
    ],
    ['an imported account has lost its sudo', {}, { sudo: true, adopted: true }, [{ kind: 'lost' }]],
    ['sudo was not granted', { sudo: true }, {}, [found('wrong', 'which was not granted')]],
    ['sudo by a group is not that of the bot', { sudo: true, groups: ['sudo'] }, {}, []],
    ['nor is that of uid 0', { sudo: true, uid: 0 }, {}, []],
  ])('%s', (_sentence, inGuest, grant, findings) => {
    expect(compareAccountsWithGrants(103, [account(inGuest)], [granted(grant)], NOW, history)).toMatchObject(findings);
  });
});

describe('the buttons that mend a difference', () => {
  const finding = (kind: AccessFindingKind, grant: Partial<Grant> = {}) =>
    accessFinding(kind, 103, 'differs', { grant: granted(grant) });
  const remove = { label: has('Alice'), command: 'ssh revoke', options: { person: 'alice', vmid: '103' } };
  const again = {
    command: 'ssh grant',
    options: { person: 'alice', vmid: '103', for: '300min', sudo: 'no', jump: 'yes' },
  };
  test.each<[string, AccessFinding[], object[]]>([
    ['what is lost is granted again, once', [finding('lost'), finding('lost')], [again]],
    ['the terms stay', [finding('lost', { sudo: true, jump: undefined })], [{ options: { sudo: 'yes', jump: 'no' } }]],
    ['what is wrong can go either way', [finding('wrong')], [remove, again]],
    ['what has ended is removed', [finding('ended')], [remove]],
    ['access to a destroyed guest is removed', [finding('gone')], [remove]],
    [
      'an unknown line is removed by its holder',
      [{ ...accessFinding('unknown', 103, 'differs'), holder: 'zoe' }],
      [{ label: has('zoe') }],
    ],
    ['what is unread or has no holder gets none', [finding('unseen'), accessFinding('unknown', 103, 'differs')], []],
  ])('%s', async (_sentence, findings, offers) => {
    expect(await offersToMend(findings, scheduleOf({}))).toMatchObject(offers);
  });

  test.each([
    [stampIn(30), DAY, '1min'],
    [stampIn(WEEK), 30 * DAY, '10080min'],
    [stampIn(WEEK + 1), 30 * DAY, '7d'],
    [undefined, 30 * DAY, '30d'],
    [undefined, Number.POSITIVE_INFINITY, 'never'],
  ])('access until %s, where %s s are allowed, is offered for %s', async (until, longest, expires) => {
    expect(await offersToMend([finding('lost', { until })], scheduleOf({ config: { longest } }))).toMatchObject([
      { options: { for: expires } },
    ]);
  });

  const seenIntact = (after: number, account = '103/alice-hub') => ({ intact: { after, keys: [account] } });
  test.each<[string, AccessFinding, Json, object[], number]>([
    ['lost keys may have been revoked', finding('lost'), null, [remove], 1],
    ['other terms may have been granted', finding('wrong'), null, [remove], 1],
    ['unread keys prove nothing', finding('unseen'), null, [], 0],
    ['a later grant is trusted', finding('lost', { from: stampIn(0) }), null, [again], 0],
    ['a grant that was seen intact since is trusted', finding('lost'), seenIntact(NOW), [again], 0],
    ['having seen another grant does not count', finding('lost'), seenIntact(NOW, '103/bob'), [remove], 1],
    ['having seen it after an earlier gap does not count', finding('lost'), seenIntact(NOW - 1), [remove], 1],
  ])('after a gap in the store, %s', async (_sentence, found, memory, offers, warnings) => {
    const context = scheduleOf({ gapUntil: NOW }, memory);
    expect(await offersToMend([found], context)).toMatchObject(offers);
    expect(await perhapsRevokedLines([found], context)).toHaveLength(warnings);
  });
});

test('intact grants are noted only after a gap in the store', async () => {
  expect(await intactGrants(scheduleOf({}), [granted()])).toBeUndefined();
  expect(await intactGrants(scheduleOf({ gapUntil: NOW }), [granted()])).toEqual({
    after: NOW,
    keys: ['103/alice-hub'],
  });
});

test.each([
  ['approved', true],
  ['running', true],
  ['undoing', true],
  ['in-doubt', true],
  ['done', false],
] as const)('a guest whose request is %s is busy: %s', async (state, expected) => {
  const request = { plan: { cluster: 'off', locks: ['guest/off/103'] } };
  const { isBusy, grants } = await readGrantsAndLocks({
    ...scheduleOf({ grants: [{}, { cluster: 'other' }] }),
    requests: async (states) => (states?.includes(state) ? [request as never] : []),
  });
  expect([isBusy(103), isBusy(117)]).toEqual([expected, false]);
  expect([...grants]).toEqual([[103, [granted()]]]);
});

test('a recorded grant lasts until the next write of its key', async () => {
  const entry = grantEntry(granted());
  const history = async () => [
    { ...entry, at: 1 },
    { ...entry, value: null, at: 2 },
    { ...entry, at: 3 },
  ];
  expect(await readGrantHistory({ ...contextOf({}).kept, history })).toMatchObject([
    { fromMs: 1, untilMs: 2 },
    { fromMs: 3, untilMs: Number.POSITIVE_INFINITY },
  ]);
});

test('only lasting access via the jump host is said to outlast its guest', async () => {
  const others = [{ cluster: 'other' }, { vmid: 117 }, { jump: undefined }, { until: stampIn(0) }];
  expect(await leftJumpAccessFacts(GUEST, contextOf({ grants: others }))).toEqual([]);
  expect(
    await leftJumpAccessFacts(GUEST, contextOf({ grants: [{}, { user: 'second' }, { person: 'bob' }] })),
  ).toMatchObject([{ value: expect.stringMatching(/^alice, bob:/), stands: 'among-dangers' }]);
});

test('each account of a person on other clusters counts once, granted or queued', async () => {
  const records = [{ cluster: 'a' }, { cluster: 'b' }, {}].map((grant) => queueEntry('grant', granted(grant)));
  const { kept } = contextOf({ grants: [{}, { cluster: 'a' }, { cluster: 'c', person: 'bob' }], records });
  expect(await countAccessElsewhere('alice', new Set(['off']), kept)).toBe(2);
});

describe('the accounts of VMs', () => {
  const vm: Guest = { ...GUEST, type: 'qemu' };
  const mute = { nodes: { hello: silent } };
  test.each<[string, Partial<Guest>, Scenario, number]>([
    ['an allowed VM is searched', {}, ALLOWED_VM, 1],
    ['a forbidden one is not', {}, {}, 0],
    ['nor one in an unknown state', { status: 'unknown' }, ALLOWED_VM, 0],
    ['nor one on a node without SSH access', { node: 'far' }, ALLOWED_VM, 0],
    ['a running one is searched if its node does not say', {}, mute, 1],
    ['a stopped one then is not', { status: 'stopped' }, mute, 0],
    ['a container needs no permission', { type: 'lxc' }, {}, 1],
  ])('%s', async (_sentence, guest, scenario, count) => {
    expect(await withoutForbiddenVms([{ ...vm, ...guest }], contextOf(scenario).nodes)).toHaveLength(count);
  });

  test('are closed until root allows them', async () => {
    expect(await whyVmIsClosed(vm, contextOf({}).nodes)).toContain('does not allow');
    await expect(readAccountsAndHomes(vm, contextOf({}).nodes)).rejects.toThrow('does not allow');
    expect(await whyVmIsClosed(vm, contextOf(ALLOWED_VM).nodes)).toBeUndefined();
    expect(await whyVmIsClosed(GUEST, contextOf({ nodes: { users: silent } }).nodes)).toBeUndefined();
  });

  test('depend on an agent, which may be slow, silent or wrong', () => {
    expect([vm, GUEST].map(callTimeLimit)).toEqual([{ seconds: VM_SECONDS }, {}]);
    expect([vm, { ...vm, status: 'stopped' as const }, GUEST].map(onceItIsBack)).toEqual([
      'once it can be reached',
      'once it runs',
      'once it runs',
    ]);
    expect(leasedJumpAddressDanger('10.1.0.9', vm).says).toContain('the VM itself reports');
  });
});
