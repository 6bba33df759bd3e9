import { expect, test } from 'vitest';
import { parseStamp } from '../../../src/core/plans/placeholders.ts';
import { planOf } from '../../support/commands/call-command.ts';
import {
  accessGranted,
  around,
  granted,
  key,
  keyOf,
  queueEntry,
  seen,
  user,
} from '../../support/commands/fake-access.ts';
import { card, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { among, dangerCodes, has, refused } from '../../support/commands/outcomes.ts';
import { ask, lines, verbs } from './access-plans.ts';
import { account, expectSshPlan, GRANTED_KEY, HAS_ACCESS, NO_LIMIT, onGithub, type Row, stampIn } from './scenario.ts';

test('ssh extend writes the same keys with a later end, in the container and on the jump node', async () => {
  const there = accessGranted();
  there.github['alice-hub'] = seen('Alice-Hub', 7, ['alice']);
  const plan = await planOf('ssh extend', { ...ask, for: '1d' }, fourNodes(), around(there));
  expect(verbs(plan)).toEqual(['ovh1 ct.keys.set', 'ovh1 jump.keys.set']);
  expect(lines(plan, 'ct.keys.set')).toEqual([`expiry-time="{expiry:86400}" ${keyOf('alice').line} bascule:r-1`]);
  expect(dangerCodes(plan)).toEqual([]);
});

const done = { steps: ['keys', 'jump', 'book'] };
const needsGrant = (why: string) => refused('conflict', why, 'ssh grant person:@alice vmid:103');
const lastsLonger = refused('conflict', 'The access already lasts longer', 'person:alice vmid:103 for:…');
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
  ['needs a grant', { grants: [] }, needsGrant('has no access to this guest')],
  ['needs a running guest', { guest: { status: 'stopped' } }, refused('conflict', 'is stopped')],
  ['works in the last second', { grants: [{ until: stampIn(1) }] }, done],
  ['does not work at the end', { grants: [{ until: stampIn(0), adopted: true }] }, needsGrant('The access ended')],
  [
    'then suggests the same access again',
    { grants: [{ until: stampIn(0), sudo: true }] },
    refused('conflict', 'ended', 'for:8h sudo:yes'),
  ],
  [
    'adds to the present end',
    { typed: { for: '+2d' }, grants: [{ until: stampIn(86_400) }] },
    { intent: { until: stampIn(3 * 86_400) } },
  ],
  [
    'adds nothing to access without an end',
    { typed: { for: '+2d' }, grants: [{ until: undefined, adopted: true }] },
    refused('conflict', 'no end to add to'),
  ],
  [
    'adds nothing to access that has ended',
    { typed: { for: '+2d' }, grants: [{ until: stampIn(0) }] },
    needsGrant('The access ended'),
  ],
  [
    'adds no more than the config allows',
    { typed: { for: '+89d' }, grants: [{ until: stampIn(2 * 86_400) }] },
    refused('bad-input', 'longer than the config allows'),
  ],
  ['may add one second', { grants: [{ until: stampIn(28_799) }] }, done],
  ['must add something', { grants: [{ until: stampIn(28_800) }] }, lastsLonger],
  ['does not shorten access that has no end', { grants: [{ until: undefined }] }, lastsLonger],
  ['gives imported access an end', { grants: [{ until: undefined, adopted: true }] }, done],
  ['has nothing to add to imported access', { ...forever, grants: [{ until: undefined, adopted: true }] }, lastsLonger],
  ['needs the account', { users: [user('other')] }, needsGrant('The account alice-hub no longer exists')],
  [
    'covers all their accounts, and names the sudo of any',
    two,
    { risks: ['sudo'], steps: among('keys alice-hub', 'keys second') },
  ],
  [
    'stops for the queued removal of any of them',
    { ...two, records: [queueEntry('revoke', granted({ user: 'second' }))] },
    needsGrant('Removing that access was approved'),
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
  [
    'needs the same guest',
    { grants: [{ identity: 'BC:24:11:FF:FF:FF' }], users: [] },
    { why: has('Another container') },
  ],
  [
    'knows it by its marks after a new MAC address',
    { guest: { mac: 'BC:24:11:FF:FF:FF' } },
    { step: { keys: { call: { args: { mac: 'BC:24:11:FF:FF:FF' } } } } },
  ],
  ['keeps to the longest time', { typed: { for: '60d' } }, refused('bad-input', 'longer than the config allows')],
  ['warns if GitHub has other keys by now', onGithub(7, 'alice', 'alice-old'), { risks: ['keys-changed'] }],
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
