import { expect, test } from 'vitest';
import { queuedGrants } from '../../../handlers/schedules/queued-grants.ts';
import { planQueuedGrant } from '../../../handlers/ssh/grants/plan-queued-grant.ts';
import { dequeueAccessStep } from '../../../handlers/ssh/grants/queue.ts';
import { recordsWithCurrentIds } from '../../../src/access/github-links.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { backupStep } from '../../../src/core/operations/backups.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { sample } from '../../src/requests/samples.ts';
import { CT } from '../../src/runs/scripted.ts';
import { granted, queueEntry } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { account, contextOf, type Scenario } from '../ssh/scenario.ts';

/** A change of Alice's access waits for CT 103, which runs now. A row names the one other request in the store. */

type Kind = 'grant' | 'revoke';
const BOT = { platform: 'bot', id: 'queued-grants', name: 'queued-grants' } as const;

function request(command: string, person: string, vmid?: number, more: Partial<RequestRecord> = {}): RequestRecord {
  const { cluster = 'off' } = more;
  const grant = granted({ cluster, vmid: vmid ?? 104 });
  const steps = [dequeueAccessStep(grant, { kind: 'grant', grant }, 'queue')];
  const options = { person, ...(vmid && { vmid: String(vmid) }) };
  const plan = { cluster, intent: { person }, steps, locks: [guestLock(cluster, grant.vmid)] };
  return sample({ command, options, ...more }, plan);
}

function contextWith(kind: Kind, other: RequestRecord, scenario: Scenario = {}) {
  const context = contextOf({ ...scenario, records: [queueEntry(kind, granted())] });
  const requests: Store['requests'] = async ({ states, commands, dueBy = Number.POSITIVE_INFINITY }) =>
    [other].filter(
      ({ state, command, approvedAt = 0 }) =>
        states?.includes(state) && (commands?.includes(command) ?? true) && approvedAt <= dueBy,
    );
  const currentId = (id: string) => id.replace('slack:U1', 'alice');
  const { removalsOf } = recordsWithCurrentIds({ requests } as Store, { currentId });
  const ofSchedule: ScheduleContext['requests'] = (states) => requests({ states, dueBy: NOW });
  return { ...context, kept: { ...context.kept, removalsOf }, requests: ofSchedule };
}

async function askedIn(context: object, postNotice: (notice: Notice) => unknown = () => undefined) {
  const asked: unknown[] = [];
  const nothing = async () => undefined;
  await queuedGrants.run({
    ...context,
    ...{ cluster: 'off', recall: nothing, remember: nothing, postNotice },
    async requestCommand(...command: unknown[]) {
      asked.push(command);
      return { request: sample() };
    },
  } as unknown as ScheduleContext);
  return asked;
}

const backup = sample({ state: 'running' }, { locks: [guestLock('off', 103)], steps: [backupStep(CT, 'nas', 'zstd')] });

// biome-ignore format: one case on each line
test.each<[Kind, 'waits for' | 'passes', string, RequestRecord]>([
  ['grant', 'waits for', 'her removal', request('person remove', 'alice')],
  ['grant', 'waits for', 'her removal, asked on another cluster', request('person remove', 'alice', undefined, { cluster: 'lab' })],
  ['grant', 'waits for', 'her removal under an earlier id', request('person remove', 'slack:U1')],
  ['grant', 'waits for', 'her approved removal', request('person remove', 'alice', undefined, { state: 'approved' })],
  ['grant', 'waits for', 'the revocation of that access', request('ssh revoke', 'alice', 103)],
  ['grant', 'waits for', 'the revocation of all her access', request('ssh revoke', 'alice')],
  ['grant', 'passes', 'a revocation on another guest', request('ssh revoke', 'alice', 104)],
  ['grant', 'passes', 'a revocation on another cluster', request('ssh revoke', 'alice', undefined, { cluster: 'lab' })],
  ['grant', 'passes', 'the removal of somebody else', request('person remove', 'bob')],
  ['grant', 'passes', 'a revocation for somebody else', request('ssh revoke', 'bob', 103)],
  ['grant', 'passes', 'a denied removal', request('person remove', 'alice', undefined, { state: 'denied' })],
  ['grant', 'waits for', 'a removal that is approved for later', request('ssh revoke', 'alice', 103, { state: 'approved', approvedAt: NOW + 1 })],
  ['grant', 'passes', 'a schedule’s clean-up', request('ssh revoke', 'alice', 103, { actor: BOT })],
  ['grant', 'passes', 'her unanswered request for the same access', request('ssh grant', 'alice', 103)],
  ['revoke', 'passes', 'her unanswered removal', request('ssh revoke', 'alice', 103)],
  ['revoke', 'waits for', 'the schedule’s request for it', request('ssh revoke', 'alice', 103, { actor: BOT })],
  ['revoke', 'passes', 'the schedule’s request for another guest', request('ssh revoke', 'alice', 104, { actor: BOT })],
  ['revoke', 'passes', 'the schedule’s request for somebody else', request('ssh revoke', 'bob', 103, { actor: BOT })],
  ['revoke', 'passes', 'the schedule’s request of another kind', request('ssh sync', 'alice', 103, { actor: BOT })],
  ['revoke', 'waits for', 'a run on its guest', request('ssh grant', 'bob', 103, { state: 'running' })],
  ['revoke', 'passes', 'a run on another guest', request('ssh grant', 'bob', 104, { state: 'running' })],
  ['revoke', 'passes', 'a backup of its guest', backup],
  ['grant', 'waits for', 'a backup of its guest', backup],
])('a queued %s %s %s', async (kind, verdict, _, other) => {
  const asked = await askedIn(contextWith(kind, other));
  expect(asked).toEqual(verdict === 'passes' ? [[`ssh ${kind}`, { person: 'alice', vmid: '103' }]] : []);
});

// biome-ignore format: one case on each line
test.each<[Kind, string, boolean, Scenario, number?]>([
  ['grant', 'its guest is still stopped', false, { guest: { status: 'stopped' } }],
  ['revoke', 'only the jump host can be reached', true, { guest: { status: 'stopped' } }],
  ['revoke', 'its guest is gone', true, { guest: 'gone' }],
  ['grant', 'records were lost after its approval', false, {}, NOW],
  ['grant', 'records were lost before its approval', true, {}, 1],
  ['revoke', 'records were lost after its approval', true, {}, NOW],
])('a queued %s is asked for if %s: %s', async (kind, _, isAsked, scenario, provenUntil = undefined) => {
  const context = { ...contextWith(kind, sample(), scenario), storeDoubt: { provenUntil } };
  expect(await askedIn(context)).toHaveLength(isAsked ? 1 : 0);
});

test('a grant that a removal holds back has one notice, from the start of its guest until the removal ends', async () => {
  const notices: Notice[] = [];
  const look = (state: RequestRecord['state'], scenario?: Scenario) =>
    askedIn(contextWith('grant', request('ssh revoke', 'alice', 103, { state }), scenario), (one) => notices.push(one));
  await look('waiting', { guest: { status: 'stopped' } });
  await look('waiting', { guest: 'gone' });
  expect(notices).toEqual([]);
  await look('waiting');
  await look('approved');
  expect(await look('withdrawn')).toHaveLength(1);
  const [first] = notices;
  expect(first?.card.title).toMatch(/^Still waiting: SSH access, alice, CT 103/);
  expect(first?.card.lines?.[0]).toBe('The container runs now, but request r1 would remove this access.');
  // The same card under the same key is not posted again.
  expect(notices).toEqual([first, first]);
});

test('a removal that is asked for after the schedule’s request stops the grant at its last check', async () => {
  const context = contextWith('grant', request('person remove', 'alice'));
  await expect(planQueuedGrant({ person: 'alice', vmid: '103' }, context)).rejects.toMatchObject({
    why: 'Request r1 would remove this access',
  });
});

const NEW_MAC = { mac: 'BC:24:11:99:99:99' };

// biome-ignore format: one case on each line
test.each<[Parameters<typeof queueEntry>[0], 'waits for the start of' | 'is dropped for', string, object]>([
  ['revoke', 'waits for the start of', 'a guest that may only have got another MAC address', NEW_MAC],
  ['keys', 'waits for the start of', 'such a guest too', NEW_MAC],
  ['grant', 'is dropped for', 'such a guest', NEW_MAC],
  ['grant', 'waits for the start of', 'a guest whose node is off', { ...NEW_MAC, status: 'unknown' }],
  ['revoke', 'is dropped for', 'a VM that has got the number of its container', { ...NEW_MAC, type: 'qemu' }],
])('a queued %s %s %s', async (kind, verdict, _, guest) => {
  const records = [queueEntry(kind, granted({ jump: undefined }))];
  const { reader, kept } = contextOf({ guest: { status: 'stopped', ...guest }, records });
  const usual = contextWith('grant', sample());
  const asked = await askedIn({ ...usual, reader, kept: { ...usual.kept, entries: kept.entries } });
  expect(asked).toHaveLength(verdict === 'is dropped for' ? 1 : 0);
});

test('the marks of an earlier grant do not make a guest with another MAC address that of a queued grant', async () => {
  // After a loss of records, only a grant that is dropped is asked for.
  const context = {
    ...contextWith('grant', sample(), { guest: NEW_MAC, users: [account()] }),
    storeDoubt: { provenUntil: NOW },
  };
  expect(await askedIn(context)).toHaveLength(1);
});
