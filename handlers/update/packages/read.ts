import { MINUTE, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { RequestHistory } from '../../../src/core/commands/command.ts';
import type { NodeUpdateReader, NodeUpdates } from '../../../src/core/node-program/node-updates.ts';
import { PENDING_STATES } from '../../../src/core/plans/request.ts';

/** Lists that are younger than this are not fetched again, unless a repository failed. */
const FRESH_FOR = 5 * MINUTE;

/** Reads what waits on a node by what its repositories offer now. `now` is in epoch milliseconds. */
export async function readFreshUpdates(node: string, nodes: NodeUpdateReader, now: number): Promise<NodeUpdates> {
  const known = await nodes.updates(node);
  const age = toSeconds(now) - (known.refreshedAt ?? 0);
  if (known.complete && Math.abs(age) < FRESH_FOR) return known;
  return nodes.refreshUpdates(node);
}

/** Newer lists would change what a node is to install, and it would then refuse the update that people approved. */
export async function isUpdateOpen(cluster: string, records: Pick<RequestHistory, 'requests'>): Promise<boolean> {
  const open = await records.requests({ states: PENDING_STATES });
  return open.some((request) => request.cluster === cluster && request.command === 'node update');
}
