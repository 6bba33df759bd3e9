import { copyOfTest, isScheduledTest } from '../core/backups/restore-tests/verdict.ts';
import type { ClusterReader, Guest } from '../core/cluster/cluster.ts';
import { Failed } from '../core/failure.ts';
import { stopTaskStep } from '../core/operations/guest/stop-task.ts';
import { isNodeMaintenance } from '../core/plans/locks.ts';
import { type RequestRecord, RUNNABLE_STATES } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { isRecovery } from './queue.ts';
import type { RunnerParts } from './runner-hooks.ts';

/**
 * A scheduled backup test delays no node maintenance and no recovery. They are planned as if its copy were gone, and
 * stop the test when they begin.
 */

export const outranksTests = (action: string): boolean =>
  /^node\.(drain|update|reboot|shutdown|return)$|^(ct|vm)\.recover$/.test(action);

export async function findScheduledTests(store: Store, cluster: string): Promise<readonly RequestRecord[]> {
  return (await store.requests({ cluster, states: RUNNABLE_STATES })).filter(isScheduledTest);
}

/** Changes a reader that nobody else uses, so that it lists neither the copies of these tests nor their memory. */
export function hideCopies(reader: ClusterReader, tests: readonly RequestRecord[]): ClusterReader {
  const isCopy = ({ vmid }: Guest) => tests.some((test) => copyOfTest(test)?.vmid === vmid);
  const [guests, guestsOf, nodes] = [
    reader.guests.bind(reader),
    reader.guestsOf.bind(reader),
    reader.nodes.bind(reader),
  ];
  reader.guests = async () => (await guests()).filter((guest) => !isCopy(guest));
  reader.guestsOf = async (node) => (await guestsOf(node)).filter((guest) => !isCopy(guest));
  reader.nodes = async () => {
    const copies = (await guests()).filter(isCopy);
    return (await nodes()).map((node) => {
      const taken = copies.find((copy) => copy.node === node.name)?.memoryUsed;
      return taken && node.memoryUsed ? { ...node, memoryUsed: Math.max(0, node.memoryUsed - taken) } : node;
    });
  };
  return reader;
}

/** Stops the tests that are in the way of a request. Resolves the one that it has to wait for, which a recovery never does. */
export async function stopScheduledTests(
  request: RequestRecord,
  parts: RunnerParts,
): Promise<RequestRecord | undefined> {
  if (!isNodeMaintenance(request.plan) && !isRecovery(request)) return undefined;
  const tests = await findScheduledTests(parts.store, request.cluster);
  for (const test of tests) {
    const stopping = stopTest(test, request.id, parts);
    // The node of the copy may be the one that has failed, so nothing waits for its answer.
    stopping.catch(parts.onBroken);
  }
  return isRecovery(request) ? undefined : tests.find(({ state }) => state !== 'approved');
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
