import type { Clock } from '../../src/core/clock.ts';
import type { ProbeAnswer, StepTrace } from '../../src/core/cluster/cluster.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { definitionOf } from '../../src/core/operations/index.ts';
import type { ProbedCluster } from '../../src/core/operations/operation.ts';
import type { Probe } from '../../src/core/plans/plan.ts';
import type { ReadOnlyClient } from './client.ts';
import { fetchAnswer } from './fetch-answer.ts';
import { ProxmoxReader } from './reader.ts';
import { fetchTaskState, listGuestTasks, readTaskEnd } from './tasks.ts';

/**
 * A probe finds out what became of a call, and checks only once. Right after a lost answer nothing may be visible yet,
 * for any length of time (docs/internals/proxmox-behaviour.md). So `absent` is no proof, and the caller repeats or gives up.
 * A probe never throws for what Proxmox or the network does: it answers `unknown` then.
 */
export async function probeCluster(
  client: ReadOnlyClient,
  clock: Clock,
  wanted: Probe,
  trace: StepTrace,
): Promise<ProbeAnswer> {
  const { probe } = definitionOf(wanted);
  if (!probe)
    return fail('internal', {
      what: 'nothing was looked at',
      why: `the API cannot tell what a probe of ${wanted.kind} asks for`,
      next: 'please report this',
      sent: 'no',
    });
  try {
    return await probe(probedCluster(client, clock), wanted, { ...trace, now: clock.now() });
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { state: 'unknown', evidence: `${error.failure.what}: ${error.why}` };
  }
}

export const probedCluster = (client: ReadOnlyClient, clock: Clock): ProbedCluster => ({
  tokenId: client.tokenId,
  read: (read, schema) => fetchAnswer(client, read, schema),
  freshReader: () => new ProxmoxReader(client, clock),
  guestTasks: (...wanted) => listGuestTasks(client, ...wanted),
  taskState: (upid, node) => fetchTaskState(client, upid, node),
  taskEnd: (upid, exit) => readTaskEnd(client, upid, exit),
  wait: (ms) => clock.wait(ms, client.closing),
});
