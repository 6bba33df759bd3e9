import {
  BACKUP_TEST,
  copyOfTest,
  deadlineOf,
  isScheduledTest,
  TEST_SCHEDULE,
} from '../core/backups/restore-tests/verdict.ts';
import { Failed } from '../core/failure.ts';
import { stopTaskStep } from '../core/operations/guest/stop-task.ts';
import { isNodeMaintenance } from '../core/plans/locks.ts';
import { planFingerprint } from '../core/plans/plan.ts';
import { type RequestRecord, RUNNABLE_STATES, RUNNING_STATES } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { isRecovery } from './queue.ts';
import type { RunnerParts } from './runner-hooks.ts';

/**
 * A scheduled backup test delays no node maintenance and no recovery. They are planned as if its copy were gone, and
 * stop the test when they begin. It is also stopped when its time is up.
 */

const outranksTests = (action: string): boolean =>
  /^node\.(drain|update|reboot|shutdown|return)$|^(ct|vm)\.recover$/.test(action);

async function findScheduledTests(store: Store, cluster: string): Promise<readonly RequestRecord[]> {
  return (await store.requests({ cluster, states: RUNNABLE_STATES })).filter(isScheduledTest);
}

/** These pick their guests themselves, and the copy of no test is among those. */
const PICKS_GUESTS = /^(rules\.(fix|enforce)|backup\.(run|cover))$/;

/** The tests that the plan of such an action is made without. */
export async function findIgnoredTests(store: Store, cluster: string, action: string) {
  if (outranksTests(action)) return findScheduledTests(store, cluster);
  return PICKS_GUESTS.test(action) ? store.requests({ cluster, commands: [BACKUP_TEST], states: RUNNING_STATES }) : [];
}

/** Stops the tests that are in the way of a request. Resolves those that it has to wait for, which a recovery never does. */
export async function stopScheduledTests(
  request: RequestRecord,
  parts: RunnerParts,
): Promise<readonly RequestRecord[]> {
  if (!isNodeMaintenance(request.plan) && !isRecovery(request)) return [];
  const tests = await findScheduledTests(parts.store, request.cluster);
  // The node of the copy may be the one that has failed, so nothing waits for its answer.
  for (const test of tests) stopTest(test, request.id, parts).catch(parts.onBroken);
  return isRecovery(request) ? [] : tests.filter(({ state }) => state !== 'approved');
}

export function stopOverdueTests(requests: readonly RequestRecord[], parts: RunnerParts): void {
  const now = parts.clock.now();
  for (const test of requests.filter(isScheduledTest))
    if (test.state === 'running' && now >= (deadlineOf(test.plan)?.at ?? Infinity) && !parts.leaves?.(test.cluster))
      stopTest(test, TEST_SCHEDULE, parts).catch(parts.onBroken);
}

/** A store may hold tests that have ended in doubt, with their copies still there. They are undone like any other. */
export async function reopenTestsInDoubt({ clock, cluster, clusters, store }: RunnerParts): Promise<void> {
  for (const test of await store.requests({ cluster, commands: [BACKUP_TEST], states: ['in-doubt'] })) {
    if (!copyOfTest(test) || !clusters.has(test.cluster) || planFingerprint(test.plan) !== test.fingerprint) continue;
    const entry = { at: clock.now(), id: test.id, kind: 'undo', who: 'bot', body: { why: test.note } };
    await store.changeRequestState(test.id, ['in-doubt'], 'undoing', { left: [] }, [entry]);
  }
}

async function stopTest(test: RequestRecord, by: string, { clock, clusters, log, store }: RunnerParts): Promise<void> {
  const { cluster, id } = test;
  if (!(await store.stopAsked(id)))
    await store.askToStop(id, [{ at: clock.now(), id, kind: 'stop', who: 'bot', body: { state: 'running', by } }]);
  // Unpacking can take an hour. The undo of the test removes what its stopped task leaves.
  const upid = (await store.steps(id)).find(({ name, state }) => name === 'restore' && state === 'intent')?.upid;
  const copy = copyOfTest(test);
  if (!upid || !copy || (await store.auditOf(id)).some(({ kind }) => kind === 'overrule')) return;
  await store.audit([{ at: clock.now(), id, kind: 'overrule', who: 'bot', body: { upid } }]);
  try {
    await clusters.get(cluster)?.writer.send(stopTaskStep(copy.node, upid, copy.vmid).call);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    log.warn({ run: id, upid, why: error.why }, 'the restore of a scheduled test could not be stopped, and is awaited');
  }
}
