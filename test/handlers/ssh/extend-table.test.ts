import { describe, test } from 'vitest';
import { parseStamp } from '../../../src/core/plans/placeholders.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { granted, key, keyOf, queueEntry, seen, user } from '../../support/commands/fake-access.ts';
import { card } from '../../support/commands/fake-cluster-reader.ts';
import { among, has, refused, without } from '../../support/commands/outcomes.ts';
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

const NO_LIMIT = { longest: Number.POSITIVE_INFINITY };
const queued = (more: Partial<Grant> = {}): Scenario => ({
  records: [queueEntry('grant', granted({ id: 'r-5', ...more }))],
});
const onGithub = (id: number, ...seeds: string[]): Scenario => ({
  there: { github: { 'alice-hub': seen('Alice-Hub', id, seeds) } },
});

describe('a queued grant', () => {
  const done = { steps: ['account', 'keys', 'jump', 'book', 'queue'] };
  const nothingWaits = refused('not-found', 'Nothing of alice');
  const dropped = (why: string) => ({
    steps: ['queue'],
    target: { kind: 'person', id: 'alice' },
    guards: [],
    observations: [],
    preview: { lines: [has(why)] },
    result: { title: has('NOT granted'), lines: [has(why)] },
  });
  const earlier = { ...queued({ jump: undefined }), users: [account()], grants: [{ jump: jumpVia('ovh4') }] };
  test.each<Row>([
    [
      'is carried out for the time that is left',
      {},
      {
        ...done,
        risks: ['queued'],
        observations: [{ value: '300 min' }],
        target: { identity: granted().identity },
        reserves: ['grant/off/103/alice-hub'],
        locks: ['guest/off/103', 'link/alice'],
        dryRuns: ['ct.user.ensure sudo=false', 'jump.keys.set'],
        intent: { node: 'ovh1', account: 'new', jump: 'ovh1', keys: [`${keyOf('alice').fingerprint} ed25519`] },
        preview: { lines: [has('until Sun 2026-11-15 19:02 CET'), has('for the same time')] },
        result: { lines: [has('19:02 CET')] },
      },
    ],
    [
      'may have no end',
      { ...queued({ until: undefined }), config: NO_LIMIT },
      { ...done, observations: [], intent: without('until') },
    ],
    ['is dropped if the config has come to demand an end', queued({ until: undefined }), dropped('no end')],
    ['is carried out in its last second', queued({ until: stampIn(1) }), done],
    ['is dropped at its end', queued({ until: stampIn(0) }), dropped('ran out')],
    ['is dropped with its guest', { guest: 'gone' }, dropped('container is gone')],
    ['is dropped if a VM has the number', ALLOWED_VM, dropped('container is gone')],
    ['is dropped if another container has the number', queued({ identity: 'other' }), dropped('has its number')],
    ['is kept for a guest that the bot cannot see', { guest: 'hidden' }, refused('unavailable', 'cannot see')],
    ['is kept while the guest is stopped', { guest: { status: 'stopped' } }, refused('conflict', 'stopped')],
    ['is dropped if the person has left', { there: { people: [] } }, dropped('no longer linked')],
    [
      'is dropped if they have no login',
      { there: { people: [{ id: 'alice', name: 'Alice' }] } },
      dropped('no longer linked'),
    ],
    ['is dropped without any of its keys', onGithub(7, 'new'), dropped('of the keys')],
    [
      'keeps only the keys that are still on GitHub',
      queued({
        lines: [keyOf('bob').line, keyOf('alice').line],
        fingerprints: [keyOf('bob').fingerprint, keyOf('alice').fingerprint],
      }),
      { intent: { keys: [has(keyOf('alice').fingerprint)] } },
    ],
    ['without sudo does not mind that sudo is forbidden', { config: { sudo: false } }, done],
    ['of another cluster is left alone', queued({ cluster: 'other' }), nothingWaits],
    ['of another guest is left alone', queued({ vmid: 117 }), nothingWaits],
    ['of another person is left alone', queued({ person: 'bob' }), nothingWaits],
    ['is not a queued removal', { records: [queueEntry('revoke', granted())] }, nothingWaits],
    [
      'keeps the id of an earlier grant',
      HAS_ACCESS,
      {
        risks: ['queued'],
        dryRuns: among('ct.keys.set'),
        step: { account: { call: { args: without('adopt') } }, book: { call: { value: { id: 'r-1' } } } },
      },
    ],
    [
      'does not take the id of a grant for an earlier guest',
      { grants: [{ identity: 'other' }] },
      { step: { book: { call: { value: { id: 'r-5' } } } } },
    ],
    [
      'may use an imported account',
      { grants: [{ adopted: true }], users: [account({ ours: false })] },
      { step: { account: { call: { args: { adopt: true } } } } },
    ],
    [
      'without a jump host ends the earlier way in',
      earlier,
      { steps: ['account', 'keys', 'old jump', 'book', 'queue'], intent: { noJump: has('none') } },
    ],
    [
      'leaves that way while its host is offline',
      { ...earlier, offline: 'ovh4' },
      { steps: ['account', 'keys', 'book', 'queue'] },
    ],
    [
      'starts no sshd, which nobody has approved',
      { login: { listens: [] } },
      { kind: 'conflict', next: '{root}ssh grant person:alice vmid:103' },
    ],
    [
      'installs no sudo either',
      { ...queued({ sudo: true }), login: { missing: ['sudo'] } },
      refused('conflict', 'nobody has approved', 'sudo:yes'),
    ],
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh grant', scenario, expected, { schedule: 'queued-grants', ...queued() }),
  );
});

describe('ssh extend', () => {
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
    [
      'has nothing to add to imported access',
      { ...forever, grants: [{ until: undefined, adopted: true }] },
      lastsLonger,
    ],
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
  ])('%s', (_name, scenario, expected) =>
    expectSshPlan('ssh extend', scenario, expected, { ...HAS_ACCESS, ...onGithub(7, 'alice'), typed: { for: '8h' } }),
  );
});
