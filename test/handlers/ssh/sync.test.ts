import { test } from 'vitest';
import { GRANT_QUEUE_SCHEDULE } from '../../../handlers/ssh/grants/queue.ts';
import { granted, key, keyOf, queueEntry } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { helloWithoutVms } from '../../support/commands/fake-nodes.ts';
import { has, refused, silent, without } from '../../support/commands/outcomes.ts';
import {
  account,
  EVERYWHERE,
  expectSshPlan,
  GRANTED_KEY,
  HAS_ACCESS,
  onGithub,
  queuedRemoval,
  type Row,
  STOPPED,
  steps,
} from './scenario.ts';

/** Alice has replaced her granted key on GitHub by a new one. */
const USUAL = { ...HAS_ACCESS, ...onGithub(7, 'new'), typed: EVERYWHERE };

const records = (...seeds: string[]) => ({
  step: { 'book 103 alice-hub': { call: { value: { fingerprints: seeds.map((seed) => keyOf(seed).fingerprint) } } } },
});
const NEW_MAC = { mac: 'BC:24:11:99:99:99' };
const ONLY_REMOVES = { ...records(), risks: ['only-removals'] };
const QUEUES_REMOVAL = { ...records(), steps: steps('jump', 'book', 'queue'), risks: ['only-removals', 'stopped'] };
const OTHER_UID = { guest: { pveIdentity: { uid: 'b' } }, grants: [{ pveIdentity: { uid: 'a' } }] };
const opening = (...privileged: string[]) => ({
  hello: async (node: string) => ({ ...(await helloWithoutVms(node)), privileged }),
});
const REQUESTER = { asker: { isRequester: true } } as const;
const REMOVALS = { typed: { only: 'removals' } };
const ENDLESS_SUDO = { grants: [{ sudo: true, until: undefined }] };

// biome-ignore format: this is a table
test.each<Row>([
  ['replaces the old key everywhere', {}, { ...records('new'), steps: steps('keys', 'jump', 'book'), risks: [], intent: without('isUnverified') }],
  ['adds nothing with only:removals', REMOVALS, ONLY_REMOVES],
  ['has nothing to remove where a key was only added', { ...REMOVALS, ...onGithub(7, 'alice', 'new') }, refused('conflict', 'none was removed')],
  ['keeps to the guest that was named', { typed: { vmid: '117' } }, refused('not-found', 'no access to CT 117')],
  ['warns that new keys get sudo without an end', ENDLESS_SUDO, { risks: ['sudo', 'no-expiry'] }],
  ['does not warn of that where it only removes', { ...ENDLESS_SUDO, ...REMOVALS }, ONLY_REMOVES],
  ['tells approvers to check the new keys of a requester', REQUESTER, { preview: { dangers: [{ code: 'wrong-person' }] } }],
  ['does not where a requester only removes', { ...REQUESTER, ...REMOVALS }, { intent: without('isUnverified') }],
  ['does not name a guest that the asker may not see', { guest: 'hidden' }, { kind: 'conflict', why: 'There is more that you may not see: ask an admin to run this' }],
  ['writes nothing into another guest with the same number', { guest: NEW_MAC, users: [] }, refused('conflict', 'its number was given again')],
  ['knows its guest by the marks after a new MAC address', { guest: NEW_MAC }, { steps: steps('keys', 'jump', 'book'), step: { 'keys 103 alice-hub': { call: { args: NEW_MAC } } } }],
  ['queues the removal where such a guest is stopped', { guest: { ...STOPPED.guest, ...NEW_MAC } }, QUEUES_REMOVAL],
  ['adds nothing where such a guest cannot be read', { guest: NEW_MAC, nodes: { users: silent } }, QUEUES_REMOVAL],
  ['takes a VM with that number for no granted container', { guest: { type: 'qemu' } }, refused('conflict', 'CT 103 robotoff is gone')],
  ['only removes keys from a guest whose uid has changed', OTHER_UID, ONLY_REMOVES],
  ['only removes keys from a privileged container that the node keeps closed', { guest: { unprivileged: false }, nodes: opening() }, ONLY_REMOVES],
  ['adds keys to one that the node has opened', { guest: { unprivileged: false }, nodes: opening('103') }, records('new')],
  ['adds keys to an unprivileged container on such a node', { nodes: opening() }, records('new')],
  ['does not bring back access whose removal the store may have lost', { users: [account({ keys: [] })], gapUntil: NOW }, refused('conflict', 'may have lost the record')],
  ['adds nothing where it cannot rule that out', { gapUntil: NOW, nodes: { users: silent } }, QUEUES_REMOVAL],
  ['queues the removal for a stopped guest, and adds nothing', STOPPED, QUEUES_REMOVAL],
  ['does so too where the bot has no SSH access to its node', { guest: { node: 'ovh2' }, there: { ...USUAL.there, nodes: ['ovh1'] } }, QUEUES_REMOVAL],
  ['plans nothing for a stopped guest where a key was only added', { ...STOPPED, ...onGithub(7, 'alice', 'new') }, refused('conflict', 'need another sync')],
  ['does not replace a queued revocation', { ...STOPPED, ...queuedRemoval() }, { steps: steps('jump', 'book') }],
  ['leaves the old key recorded beside a queued grant', { ...STOPPED, records: [queueEntry('grant', granted())] }, { steps: steps('jump') }],
])('ssh sync %s', (_, ...row) => expectSshPlan('ssh sync', ...row, USUAL));

const MARKED = key('old', 'bascule:r-1');
const QUEUED = {
  ...HAS_ACCESS,
  schedule: GRANT_QUEUE_SCHEDULE,
  records: [queueEntry('keys', granted())],
  users: [account({ keys: [GRANTED_KEY, MARKED] })],
};
const ONLY_DEQUEUES = { steps: ['queue'], intent: { moot: has('none of these keys') } };

// biome-ignore format: this is a table
test.each<Row>([
  ['takes out the key that is no longer recorded', {}, { steps: ['keys', 'queue'], intent: { diff: [has(keyOf('old').fingerprint)] } }],
  ['leaves the keys that somebody added by hand', { users: [account({ keys: [GRANTED_KEY, key('old')] })] }, ONLY_DEQUEUES],
  ['writes nothing into another guest with the same number', { guest: NEW_MAC, users: [] }, ONLY_DEQUEUES],
  ['takes it out after a new MAC address', { guest: NEW_MAC }, { steps: ['keys', 'queue'], step: { keys: { call: { args: NEW_MAC } } } }],
  ['writes no keys of access that has ended', { grants: [{ until: granted().from }] }, ONLY_DEQUEUES],
  ['is not taken from another cluster', { records: [queueEntry('keys', granted({ cluster: 'lab' }))] }, refused('not-found', 'Nothing of alice waits')],
  ['is not taken from a queued grant', { records: [queueEntry('grant', granted())] }, refused('not-found', 'Nothing of alice waits')],
])('a queued removal of keys %s', (_, ...row) => expectSshPlan('ssh sync', ...row, QUEUED));
