import { expect, test } from 'vitest';
import { parseStamp } from '../../../src/core/plans/placeholders.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import {
  access,
  accessGranted,
  around,
  type FakeAccess,
  granted,
  key,
  keyOf,
  queueEntry,
  seen,
  user,
} from '../../support/commands/fake-access.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { among, dangerCodes, has, refused } from '../../support/commands/outcomes.ts';
import { ask, lines, stopped, verbs } from './access-plans.ts';
import { account, expectSshPlan, GRANTED_KEY, HAS_ACCESS, NO_LIMIT, onGithub, type Row, stampIn } from './scenario.ts';

const extend = (there: FakeAccess, expires = '1d', world = fourNodes()) =>
  planOf('ssh extend', { ...ask, for: expires }, world, around(there));
const why = async (there: FakeAccess, expires = '1d', world = fourNodes()) =>
  (await refusalOf('ssh extend', { ...ask, for: expires }, world, around(there))).why;

test('ssh extend writes the same keys with a later end, in the container and on the jump node', async () => {
  const there = accessGranted();
  there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice']);
  const plan = await extend(there);
  expect(verbs(plan)).toEqual(['ovh1 ct.keys.set', 'ovh1 jump.keys.set']);
  expect(lines(plan, 'ct.keys.set')).toEqual([`expiry-time="{expiry:86400}" ${keyOf('alice').line} bascule:r-1`]);
  expect(dangerCodes(plan)).toEqual([]);
});

test('ssh extend says when GitHub has other keys by now', async () => {
  expect(dangerCodes(await extend(accessGranted()))).toEqual(['keys-changed']);
  const down = accessGranted();
  down.github = {};
  expect(dangerCodes(await extend(down))).toEqual(['stale-keys']);
});

test('ssh extend refuses what ended, what lasts longer, what is another guest and what is to end', async () => {
  expect(await why(accessGranted({ until: '20261115T120000Z' }))).toContain('The access ended');
  expect(await why(accessGranted(), '1h')).toContain('The access already lasts longer');
  expect(await why(accessGranted({ identity: 'BC:24:11:FF:FF:FF' }))).toContain('Another container');
  expect(await why(access())).toContain('has no access to this guest');
  expect(await why(accessGranted(), '60d')).toContain('longer than the config allows');
  expect(await why(accessGranted(), '1d', stopped())).toContain('is stopped');
  const ending = accessGranted();
  ending.kept.push(queueEntry('revoke', granted()));
  expect(await why(ending)).toContain('Removing that access was approved');
  const gone = accessGranted();
  gone.users[103] = [];
  expect(await why(gone)).toContain('The account alice-hub no longer exists');
});

const done = { steps: ['keys', 'jump', 'book'] };
const needsGrant = (why: string) => refused('conflict', why, 'ssh grant person:@alice vmid:103');
const lastsLonger = refused('conflict', 'lasts longer', 'person:alice vmid:103 for:…');
const forever = { typed: { for: 'never' }, config: NO_LIMIT };
const two = { grants: [{}, { user: 'second', sudo: true }], users: [account(), user('second')] };
const grantedAt = parseStamp(granted().from);
const keyless = { users: [account({ keys: [key('bob')] })], gapUntil: grantedAt + 1 };
test.each<Row>([
  [
    'counts from the approval',
    {},
    {
      ...done,
      risks: [],
      target: { identity: granted().identity },
      locks: ['guest/off/103'],
      dryRuns: ['ct.keys.set', 'jump.keys.set'],
      intent: { name: 'Alice', users: ['alice-hub'], keys: granted().fingerprints, lease: 28_800 },
      observations: [{ label: 'Now', value: has('19:02') }],
      preview: { lines: [has('8 h after'), has('stay the same')] },
      result: { lines: [has('22:02 CET')] },
    },
  ],
  [
    'can take the end away',
    forever,
    {
      risks: ['no-expiry'],
      intent: { lease: null },
      preview: { lines: [has('no end'), has('stay the same')] },
      result: { lines: [has('no end')] },
    },
  ],
  ['finds somebody who is no longer listed by their id', { there: { people: [] } }, done],
  ['needs a grant', { grants: [] }, needsGrant('no access')],
  ['needs a running guest', { guest: { status: 'stopped' } }, refused('conflict', 'stopped')],
  ['works in the last second', { grants: [{ until: stampIn(1) }] }, done],
  ['does not work at the end', { grants: [{ until: stampIn(0), adopted: true }] }, needsGrant('ended')],
  ['may add one second', { grants: [{ until: stampIn(28_799) }] }, done],
  ['must add something', { grants: [{ until: stampIn(28_800) }] }, lastsLonger],
  ['does not shorten access that has no end', { grants: [{ until: undefined }] }, lastsLonger],
  ['gives imported access an end', { grants: [{ until: undefined, adopted: true }] }, done],
  ['has nothing to add to imported access', { ...forever, grants: [{ until: undefined, adopted: true }] }, lastsLonger],
  ['needs the account', { users: [user('other')] }, needsGrant('no longer exists')],
  [
    'covers all their accounts, and names the sudo of any',
    two,
    { risks: ['sudo'], steps: among('keys alice-hub', 'keys second') },
  ],
  [
    'stops for the queued removal of any of them',
    { ...two, records: [queueEntry('revoke', granted({ user: 'second' }))] },
    needsGrant('waits'),
  ],
  [
    'does not keep a former address open',
    { guest: { networks: [card('10.1.0.9/24')] } },
    needsGrant('leads to 10.1.0.103'),
  ],
  [
    'does not mind the address without a jump host',
    { guest: { networks: [] }, grants: [{ jump: undefined }] },
    { steps: ['keys', 'book'], risks: [] },
  ],
  [
    'warns of a leased address that cannot be read',
    { guest: { networks: [card('dhcp')] }, world: { broken: { containerInterfaces: 'no answer' } } },
    { risks: ['leased-address'], warns: [has('not a fixed address')] },
  ],
  ['warns while GitHub is down', { there: { github: {} } }, { risks: ['stale-keys'] }],
  ['refuses a login that has passed to another account', onGithub(6, 'alice'), refused('conflict', 'account 6')],
  [
    'does not bring back keys whose removal the store may have lost',
    keyless,
    refused('conflict', 'lost the record', 'ssh revoke person:alice vmid:103'),
  ],
  [
    'suspects the same of a missing account',
    { ...keyless, users: [account({ name: 'other' })] },
    refused('conflict', 'lost the record'),
  ],
  ['trusts a grant from after the gap', { ...keyless, gapUntil: grantedAt }, done],
  [
    'trusts a grant of which a key is there',
    { ...keyless, users: [account({ keys: [key('bob'), GRANTED_KEY] })] },
    done,
  ],
  ['trusts a grant that has no keys', { ...keyless, grants: [{ lines: [], fingerprints: [] }] }, done],
  [
    'does not take unread keys for removed',
    { ...keyless, users: [account({ keys: [], troubles: ['unreadable'] })] },
    done,
  ],
])('ssh extend %s', (_name, scenario, expected) =>
  expectSshPlan('ssh extend', scenario, expected, { ...HAS_ACCESS, ...onGithub(7, 'alice'), typed: { for: '8h' } }),
);

test('ssh extend refuses a duration of nothing', async () => {
  await expect(planOf('ssh extend', { ...ask, for: '0h' }, fourNodes(), around(accessGranted()))).rejects.toThrow(
    /0h.* is (shorter than|not a duration)/,
  );
});
