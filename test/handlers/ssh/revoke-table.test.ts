import { describe, expect, test } from 'vitest';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { granted, key, keyOf, queueEntry, user } from '../../support/commands/fake-access.ts';
import { has, refused, silent, without } from '../../support/commands/outcomes.ts';
import {
  ALLOWED_VM,
  account,
  expectSshPlan,
  GRANTED_KEY,
  HAS_ACCESS,
  jumpVia,
  type Row,
  type Scenario,
  stampIn,
} from './scenario.ts';

const steps = (...names: string[]) => names.map((name) => `${name} 103 alice-hub`);
const WHOLE = steps('jump', 'keys', 'account', 'book');
const KEEPS_ACCOUNT = steps('jump', 'keys', 'book');
const EVERYWHERE = { vmid: undefined };
const STOPPED = { guest: { status: 'stopped' } } satisfies Scenario;
const JUMP_OFFLINE = { grants: [{ jump: jumpVia('ovh4') }], offline: 'ovh4' };
const ends = (words: string) => ({ intent: { ends: [expect.stringMatching(`${words}$`)] } });
const warning = (title: string) => ({ tone: 'warning', title: has(title) });
const queuedRemoval = (grant: Partial<Grant> = {}, more = {}) => ({
  records: [queueEntry('revoke', granted(grant), more)],
});

describe('the account of a revoked grant', () => {
  const shared = { users: [account({ keys: [GRANTED_KEY, key('bob')] })] };
  const crowded = { users: [account({ keys: [key('bob', 'bascule:r-9'), { ...GRANTED_KEY, file: '/etc/keys' }] })] };
  const byHand = { users: [account({ ours: false })] };
  const [keep, remove] = [{ typed: { account: 'keep' } }, { typed: { account: 'remove' } }];
  test.each<Row>([
    [
      'is removed if the bot made it',
      { users: [user('other', { ours: false }), account({ groups: ['sudo'] })] },
      {
        steps: WHOLE,
        risks: [],
        observations: [],
        guards: [],
        reserves: [],
        locks: ['guest/off/103'],
        target: { vmid: 103, identity: granted().identity },
        ...ends('keys and jump host access end; the account alice-hub is removed'),
        preview: { dangers: [{ code: 'caution' }], details: [has('Home folders')] },
        result: { title: 'SSH access removed: Alice', tone: 'good', lines: [has('keys')] },
      },
    ],
    ['stays on request', keep, { steps: KEEPS_ACCOUNT, ...ends('end; the account alice-hub stays') }],
    [
      'loses granted sudo if it stays',
      { ...keep, grants: [{ sudo: true, jump: undefined }] },
      { steps: steps('keys', 'sudo', 'book'), ...ends('keys end, sudo too; the account alice-hub stays') },
    ],
    [
      'loses sudo that an old disk brought back',
      { ...keep, users: [account({ sudo: true })] },
      { steps: steps('jump', 'keys', 'sudo', 'book') },
    ],
    [
      'stays for the key of somebody else',
      shared,
      {
        steps: KEEPS_ACCOUNT,
        risks: ['foreign-lines'],
        warns: [has('still gives')],
        result: { ...warning('NOT all'), lines: [has('stays'), has('1 other key')] },
      },
    ],
    [
      'stays for keys with another marker or in another file',
      crowded,
      { warns: [has('2 other keys of alice-hub in CT 103 stay and')] },
    ],
    [
      'takes another key along on request',
      { ...shared, ...remove },
      { steps: WHOLE, risks: ['foreign-lines'], warns: [has('is removed')], intent: { left: [] } },
    ],
    ['takes several along', { ...crowded, ...remove }, { warns: [has('are removed')] }],
    [
      'does not stay for their own old keys',
      { users: [account({ keys: [GRANTED_KEY, key('alice', 'bascule:r-0')] })] },
      {
        steps: ['stray off 103 alice-hub bascule:r-0', ...WHOLE],
        risks: [],
        intent: { ends: [has('is removed'), has('have no grant')], left: [] },
      },
    ],
    [
      'does not mistake the old keys of another account for its own',
      {
        users: [
          account({ name: 'other', keys: [key('alice', 'bascule:r-0')] }),
          account({ keys: [GRANTED_KEY, key('bob', 'bascule:r-0')] }),
        ],
      },
      { risks: ['foreign-lines'] },
    ],
    [
      'nor those of another guest',
      {
        typed: EVERYWHERE,
        there: {
          users: {
            103: [account({ keys: [GRANTED_KEY, key('bob', 'bascule:r-0')] })],
            117: [account({ keys: [key('alice', 'bascule:r-0')] })],
          },
        },
      },
      { risks: ['foreign-lines'] },
    ],
    [
      'may keep sudo by rules that cannot be read',
      { ...keep, grants: [{ sudo: true }], users: [account({ sudoers: { allows: 'unknown', why: 'LDAP' } })] },
      { observations: [{ value: has('LDAP') }] },
    ],
    ['stays if it was made by hand', byHand, { steps: KEEPS_ACCOUNT }],
    ['cannot then be removed', { ...byHand, ...remove }, refused('conflict', 'did not make')],
    [
      'can be removed once it is imported',
      { ...byHand, ...remove, grants: [{ adopted: true }] },
      { step: { 'account 103 alice-hub': { call: { args: { adopt: true } } } } },
    ],
    [
      'may be gone already',
      { users: [] },
      { steps: steps('jump', 'book'), risks: [], ...ends('no longer exists; jump host access ends') },
    ],
    [
      'leaves a placeholder for its uid under an old program',
      { login: 'old program' },
      { steps: steps('jump', 'keys', 'account', 'uid of account', 'book') },
    ],
    [
      'is treated as the queued removal says',
      queuedRemoval({}, { account: 'keep' }),
      {
        steps: [...KEEPS_ACCOUNT, ...steps('queue')],
        step: { 'queue 103 alice-hub': { alone: true, needs: KEEPS_ACCOUNT } },
      },
    ],
  ])('%s', (_name, scenario, expected) => expectSshPlan('ssh revoke', scenario, expected, HAS_ACCESS));
});

describe('what cannot be reached', () => {
  const later = (why: string) => ({
    steps: steps('jump', 'book', 'queue'),
    risks: ['stopped'],
    warns: [has(why)],
    result: { tone: 'warning' },
  });
  const gone = (why: string) => ({
    steps: steps('jump', 'book'),
    risks: [],
    target: { kind: 'person', id: 'alice' },
    ...ends(`CT 103 robotoff: ${why}; jump host access ends`),
  });
  const queueStep = (step: unknown) => ({ step: { 'queue 103 alice-hub': step } });
  test.each<Row>([
    [
      'a stopped guest loses its keys later',
      STOPPED,
      {
        ...later('stopped'),
        ...ends('once it runs, at the latest Sun 2026-11-15 19:02 CET'),
        result: warning('the rest follows'),
        ...queueStep(without('needs')),
      },
    ],
    [
      'an end that has come is not promised',
      { ...STOPPED, grants: [{ until: stampIn(0), jump: undefined }] },
      {
        ...ends('The keys of alice-hub end once it runs'),
        steps: steps('queue'),
        ...queueStep({ call: { value: without('account') } }),
      },
    ],
    [
      'the queue keeps the wish about the account',
      { ...STOPPED, typed: { account: 'keep' } },
      queueStep({ alone: true, call: { value: { account: 'keep', grant: without('jump') } } }),
    ],
    [
      'a queued removal is replaced only after the steps have worked',
      { ...STOPPED, ...queuedRemoval() },
      queueStep({ needs: steps('jump', 'book') }),
    ],
    ['an offline node defers its part', { guest: { node: 'ovh2' }, offline: 'ovh2' }, later('ovh2 is offline')],
    [
      'so does a node without SSH access',
      { guest: { node: 'ovh2' }, there: { nodes: ['ovh1'] } },
      later('to its node ovh2'),
    ],
    ['so do unread accounts', { nodes: { users: silent } }, later('no answer')],
    ['so does a silent node program', { nodes: { accessSupport: silent } }, later('no answer')],
    [
      'so does a node that counts as online and does not answer',
      { world: { broken: { guestDetail: 'timed out' } } },
      later('timed out'),
    ],
    [
      'so does an unread list of guests',
      { typed: EVERYWHERE, world: { broken: { guests: 'timed out' } } },
      later('timed out'),
    ],
    [
      'it also tries a jump host outside the cluster',
      { grants: [{ jump: jumpVia('gate') }], there: { nodes: ['ovh1', 'gate'] } },
      { steps: WHOLE },
    ],
    [
      'an offline jump host is queued, and the guest is done now',
      JUMP_OFFLINE,
      {
        steps: steps('keys', 'account', 'queue'),
        risks: ['stopped'],
        ...ends('keys end; .*; jump host access ends once ovh4 can be reached'),
        ...queueStep({ call: { value: { grant: { jump: jumpVia('ovh4') } } } }),
      },
    ],
    [
      'a destroyed guest leaves the jump host and the record',
      { guest: 'gone' },
      gone('the container no longer exists'),
    ],
    ['a VM with its number is not changed', { ...ALLOWED_VM, users: [] }, gone('a VM has its number now')],
    [
      'nor is another container',
      { grants: [{ identity: 'other' }], users: [] },
      gone('another container has its number now, and is not changed'),
    ],
    [
      'while GitHub is down, the search for other keys is incomplete',
      { there: { github: {} } },
      {
        observations: [{ value: has('GitHub'), stands: 'among-dangers' }],
        result: { ...warning('NOT checked'), lines: [has('keys'), has('GitHub'), has('Next')] },
      },
    ],
    [
      'a stopped guest that they once had access to is named',
      { typed: EVERYWHERE, revoked: [{ vmid: 110 }] },
      {
        observations: [{ value: has('110'), stands: 'among-dangers' }],
        result: { ...warning('NOT checked'), lines: [has('keys'), has('110'), has('Next')] },
      },
    ],
    [
      'other stopped guests are not',
      { typed: EVERYWHERE },
      { observations: [], target: { kind: 'person' }, result: { tone: 'good' } },
    ],
  ])('%s', (_name, scenario, expected) => expectSshPlan('ssh revoke', scenario, expected, HAS_ACCESS));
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
      { users: [account({ keys: [key('alice')] })] },
      refused('conflict', 'by hand'),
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
  const ended = { until: stampIn(0) };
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
      'does nothing while the jump host is offline',
      { ...JUMP_OFFLINE, ...queuedRemoval({ jump: jumpVia('ovh4') }) },
      { kind: 'conflict' },
    ],
    ['cleans up access that has ended', { schedule: 'access-reconcile', grants: [ended] }, { risks: ['ended'] }],
    [
      'does not while any of it lasts',
      { schedule: 'access-reconcile', grants: [ended, { user: 'second' }] },
      refused('conflict', 'not ended'),
    ],
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh revoke', scenario, expected, { ...HAS_ACCESS, schedule: 'queued-grants' }),
  );
});

describe('keys that came back with an old disk', () => {
  const keysStep = 'stray off 103 alice-hub bascule:r-1';
  const then = (name: string) => ({ steps: [keysStep, `${name} stray off 103 alice-hub`] });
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
      'leave the account on request, without sudo',
      { typed: { account: 'keep' }, users: [account({ sudo: true })] },
      { ...then('sudo'), ...ends('stays, without sudo') },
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
      'leave an account with other keys',
      shared,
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
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh revoke', scenario, expected, { revoked: [{}], users: [account()] }),
  );
});
