import { unlessFailed } from '../../src/core/failure.ts';
import { ClusterStatusRow } from '../../src/core/pve/answers/cluster.ts';
import { ClusterStatusAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { HaStatusRow } from '../../src/core/pve/answers/ha.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import type { ReadOnlyClient } from './client.ts';
import { parseProxmoxAnswer } from './fetch-answer.ts';

/**
 * This file says whether a node has quorum, for commands and monitoring alike. `/cluster/status` keeps its `quorate`
 * until a node joins or leaves, so it misses `pvecm expected` and a QDevice that comes or goes. The status of HA is
 * always current, also in a cluster that does not use HA.
 */

/** Asks the node that gave the cluster status, and resolves undefined if it does not answer. */
type AskSameNode = (read: ApiRead) => Promise<unknown>;

/** Returns the data of `/cluster/status` with the current `quorate`. If HA does not say, the cached value stands. */
export async function withCurrentQuorum(status: unknown, ask: AskSameNode): Promise<unknown> {
  if (!Array.isArray(status) || !mayBeOutdated(status)) return status;
  const [quorum] = rowsWithType(await ask(apiReads.haStatus()), 'quorum');
  const { quorate, node } = HaStatusRow.safeParse(quorum).data ?? {};
  const local = rowsWithType(status, 'node')
    .map((row) => ClusterStatusRow.safeParse(row).data)
    .find((row) => row?.local);
  // Behind a load balancer, another node may have answered, from the other side of a split.
  const isOfOtherNode = node !== undefined && local?.name !== undefined && node !== local.name;
  if (quorate === undefined || isOfOtherNode) return status;
  return status.map((row) => (row?.type === 'cluster' ? { ...row, quorate: Number(quorate) } : row));
}

/** A majority of the nodes owes its quorum to nothing else, so a healthy cluster costs no second call. */
function mayBeOutdated(status: readonly unknown[]): boolean {
  const read = (type: string) => rowsWithType(status, type).map((row) => ClusterStatusRow.safeParse(row).data);
  const [cluster] = read('cluster');
  if (!cluster) return false;
  const nodes = read('node');
  return !cluster.quorate || nodes.filter((node) => node?.online).length <= nodes.length / 2;
}

const rowsWithType = (data: unknown, type: string): readonly unknown[] =>
  Array.isArray(data) ? data.filter((row) => row?.type === type) : [];

/** Whether this is the status of the cluster or of HA, from a node without quorum. */
export const deniesQuorum = (data: unknown): boolean =>
  rowsWithType(data, 'quorum').some((row) => HaStatusRow.safeParse(row).data?.quorate === false) ||
  rowsWithType(data, 'cluster').some((row) => ClusterStatusRow.safeParse(row).data?.quorate === false);

/** Reads the cluster status at one address, or throws Failed. */
export async function fetchClusterStatus(client: ReadOnlyClient, url: string): Promise<readonly ClusterStatusRow[]> {
  const ask = async (read: ApiRead) => (await client.get(read, url)).data;
  const status = await withCurrentQuorum(await ask(apiReads.clusterStatus()), (read) => unlessFailed(() => ask(read)));
  return parseProxmoxAnswer(ClusterStatusAnswer, status, client.attempt(apiReads.clusterStatus()));
}

/** Without a cluster row it is a stand-alone host, which always has quorum. */
export const showsQuorum = (status: readonly ClusterStatusRow[]): boolean =>
  status.every(({ type, quorate }) => type !== 'cluster' || quorate === true);
