import { expect, test } from 'vitest';
import { GRANT_QUEUE_SCHEDULE } from '../../../handlers/ssh/grants/queue.ts';
import type { RequestedAccess } from '../../../src/core/store/kept-records.ts';
import { granted, key, queueEntry } from '../../support/commands/fake-access.ts';
import { has, refused, without } from '../../support/commands/outcomes.ts';
import {
  account,
  EVERYWHERE,
  expectSshPlan,
  GRANTED_KEY,
  HAS_ACCESS,
  queuedRemoval,
  type Row,
  STOPPED,
  stampIn,
  steps,
  WHOLE,
} from './scenario.ts';

function asked(more: object = {}, access: Partial<RequestedAccess> = {}) {
  const request = {
    id: 'r-5',
    command: 'ssh grant',
    action: 'ssh.grant',
    requester: 'oscar',
    state: 'waiting',
    plan: {},
  };
  const one = { person: 'alice', cluster: 'off', vmid: 103, request: { ...request, ...more }, ...access };
  return { requested: [one as RequestedAccess] };
}

const OSCAR = { asker: { id: 'oscar', name: 'Oscar' } };
const REQUESTER = { asker: { isRequester: true } } as const;
const ENDED = { grants: [{ until: stampIn(0) }] };
const CLEANS_UP = { schedule: 'access-reconcile', typed: { person: 'alice' } };
const FROM_QUEUE = { schedule: GRANT_QUEUE_SCHEDULE };
const NOT_ENDED = refused('conflict', 'Nothing of it is left');
const CLOSES = steps('jump', 'keys', 'book');
const CANCELS_NOTHING = { steps: WHOLE, fact: without('Also cancels') };
const SHARED = { users: [account({ keys: [GRANTED_KEY, key('bob')] })] };
const SEEN_SHARED = { sightings: { all: async () => new Map([[103, { at: 0, ...SHARED }]]), forget: async () => {} } };
const OWN = { risks: [] };
const OF_OTHERS = { risks: ['others-access'] };

// The policies ask for an approval by the danger `others-access`, and let a schedule act by `ended` and `queued`.
// biome-ignore format: this is a table
test.each<Row>([
  ['of another person’s access is marked as that', OSCAR, OF_OTHERS],
  ['of another person’s ended access is not', { ...OSCAR, ...ENDED }, OWN],
  ['of ended access is marked if a request for more is cancelled too', { ...OSCAR, ...ENDED, ...asked() }, OF_OTHERS],
  ['deletes another person’s account whatever keys it holds, and names them', { ...OSCAR, ...SHARED }, { steps: WHOLE, intent: { deletesOtherKeys: true }, warns: expect.arrayContaining([has('is removed with the account: ')]) }],
  ['only locks one’s own', SHARED, { steps: steps('jump', 'keys', 'book', 'lock') }],
  ['only locks it in a plan from before the upgrade', { ...OSCAR, ...SHARED, previous: { intent: { wording: 2 }, steps: [] } }, { steps: steps('jump', 'keys', 'book', 'lock') }],
  ['only locks it for a removal that was queued without that decision', { ...FROM_QUEUE, ...SHARED, ...queuedRemoval() }, { steps: steps('jump', 'keys', 'book', 'queue', 'lock') }],
  ['deletes it in a stopped guest later, if it can name the keys', { ...OSCAR, ...STOPPED, nodes: SEEN_SHARED }, { intent: { deletesOtherKeys: true }, step: { 'queue 103 alice-hub': { call: { value: { account: 'ours' } } } } }],
  ['does not decide that about keys that nobody has seen', { ...OSCAR, ...STOPPED }, { risks: ['others-access', 'stopped'], step: { 'queue 103 alice-hub': { call: { value: expect.not.objectContaining({ account: 'ours' }) } } } }],
  ['of a requester’s own access needs nobody else', { ...REQUESTER, ...asked() }, OWN],
  ['does if the requester removes the account', { ...REQUESTER, typed: { account: 'remove' } }, OF_OTHERS],
  ['does if that cancels a colleague’s new guest', { ...REQUESTER, ...asked({ action: 'ct.create' }) }, OF_OTHERS],
  ['does not if that guest is the requester’s own', { ...REQUESTER, ...asked({ action: 'ct.create', requester: 'alice' }) }, OWN],
  ['by the clean-up removes access that has ended', { ...CLEANS_UP, ...ENDED }, { steps: CLOSES, risks: ['ended'] }],
  ['by the clean-up leaves access in its last second', { ...CLEANS_UP, grants: [{ until: stampIn(1) }] }, NOT_ENDED],
  ['by the clean-up leaves a second account whose grant is current', { ...CLEANS_UP, grants: [...ENDED.grants, { user: 'second' }] }, { steps: CLOSES }],
  ['by the clean-up drops no queued grant', { ...CLEANS_UP, ...ENDED, records: [queueEntry('grant', granted({ user: 'second' }))] }, { steps: CLOSES }],
  ['by the clean-up cancels no request', { ...CLEANS_UP, ...ENDED, ...asked() }, { steps: steps('keys'), fact: without('Also cancels') }],
  ['by the queue does what was approved', { ...FROM_QUEUE, ...queuedRemoval() }, { risks: ['queued'] }],
  ['by the queue does nothing else', FROM_QUEUE, refused('conflict', 'No approved removal')],
  ['by the queue leaves a second account to a person', { ...FROM_QUEUE, ...queuedRemoval(), grants: [{}, { user: 'second' }] }, refused('conflict', 'No approved removal')],
  ['by the queue waits while the guest is stopped', { ...FROM_QUEUE, ...STOPPED, ...queuedRemoval({ jump: undefined }) }, { kind: 'unavailable' }],
  ['cancels an open request for that access', { grants: [], users: [], ...asked() }, { cancels: ['r-5'] }],
  ['leaves a request that only links to GitHub', { typed: EVERYWHERE, ...asked({}, { vmid: undefined }) }, CANCELS_NOTHING],
  ['says that a request with an unknown result may have given access', asked({ state: 'in-doubt' }), { intent: { left: [has('r-5')] } }],
  ['leaves what waits for a guest that the asker may not see', { typed: EVERYWHERE, guest: 'hidden', grants: [], records: [queueEntry('grant', granted())], ...asked() }, refused('not-found', 'no access that you may see')],
])('ssh revoke %s', (_, ...row) => expectSshPlan('ssh revoke', ...row, HAS_ACCESS));
