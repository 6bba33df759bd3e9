import { ClusterStatusRow } from '../../src/core/pve/answers/cluster.ts';
import { HaStatusRow } from '../../src/core/pve/answers/ha.ts';
import type { AnswerOrError } from './client.ts';
import type { ApiResponse } from './http.ts';
import { deniesQuorum } from './quorum.ts';

/**
 * A load balancer before the API passes each question to another node, and most answers do not say whose they are. One
 * that is cut off answers from a frozen past. So such an address is asked again until the majority has answered.
 */

/** Questions that are sent together take connections of their own, so a balancer of connections spreads them too. */
const PROBES = 6;
const MOST_TRIES = 6;
/** A question without an answer may have taken its whole timeout. */
const MOST_UNANSWERED_TRIES = 3;

type Ask = () => Promise<AnswerOrError>;

export class BalancedAddresses {
  /** By URL, the nodes that have answered there at the same time. A floating address has only one at a time. */
  readonly found = new Map<string, readonly string[]>();
  /** The members that were online when a node with quorum last listed them. */
  #majority: readonly string[] = [];

  /** `askStatus` reads `/cluster/status` at that URL only. An address stays listed while its cluster is not whole. */
  async probe(url: string, askStatus: Ask): Promise<void> {
    const answers = await Promise.all(Array.from({ length: PROBES }, askStatus));
    const lists = answers.map(({ answer }) => nodeRowsOf(answer));
    const nodes = [...new Set(lists.flat().flatMap(({ local, name }) => (local && name ? name : [])))];
    const isWhole = lists.every((rows) => rows.length > 0 && rows.every(({ online }) => online));
    if (nodes.length > 1) this.found.set(url, nodes.sort());
    else if (isWhole) this.found.delete(url);
  }

  /** Resolves the last answer if no better one comes, as when the whole cluster has lost its quorum. */
  async askMajority(path: string, first: AnswerOrError, askAgain: Ask): Promise<AnswerOrError> {
    let asked = first;
    let unanswered = 0;
    for (let tries = 1; tries < MOST_TRIES && this.found.has(asked.url); tries += 1) {
      if (!asked.answer || [502, 503, 504].includes(asked.answer.status)) unanswered += 1;
      else if (!this.#isOfMinority(path, asked.answer)) break;
      if (asked.isHeldBack || unanswered >= MOST_UNANSWERED_TRIES) break;
      // A balancer of connections gives the same node until several are in use. Only the cluster's own lists are so cheap.
      const again = await Promise.all(path.startsWith('/nodes/') ? [askAgain()] : [askAgain(), askAgain()]);
      asked =
        again.find(({ answer }) => answer?.status === 200 && !this.#isOfMinority(path, answer)) ?? again[0] ?? asked;
    }
    const members = path === '/cluster/status' && !deniesQuorum(dataOf(asked.answer)) ? nodeRowsOf(asked.answer) : [];
    if (members.length > 0) this.#majority = members.flatMap(({ name, online }) => (name && online ? name : []));
    return asked;
  }

  #isOfMinority(path: string, answer: ApiResponse): boolean {
    const data = dataOf(answer);
    if (deniesQuorum(data) || isManagerWithoutQuorum(data)) return true;
    const [, askedNode = ''] = /^\/nodes\/([^/]+)/.exec(path) ?? [];
    if (answer.status === 595) return this.#majority.includes(askedNode);
    if (path !== '/cluster/resources' || !Array.isArray(data)) return false;
    return data.some((row) => row?.type === 'node' && row.status === 'offline' && this.#majority.includes(row.node));
  }
}

const dataOf = (answer: ApiResponse | undefined): unknown =>
  answer?.status === 200 ? (answer.body as { data?: unknown } | null | undefined)?.data : undefined;

function isManagerWithoutQuorum(data: unknown): boolean {
  const quorate = (data as { quorum?: { quorate?: unknown } } | null | undefined)?.quorum?.quorate;
  return quorate !== undefined && Number(quorate) === 0;
}

/** Reads an answer of `/cluster/status`, in which the node that answers marks its own row as `local`. */
export function nodeRowsOf(answer: ApiResponse | undefined): readonly ClusterStatusRow[] {
  const rows = dataOf(answer);
  if (!Array.isArray(rows)) return [];
  return rows.flatMap((row) => ClusterStatusRow.safeParse(row).data ?? []).filter(({ type }) => type === 'node');
}

/** Only the status of the cluster and that of HA name the node that has answered. */
export function nodeThatAnswered(path: string, answer: ApiResponse | undefined): string | undefined {
  if (path === '/cluster/status') return nodeRowsOf(answer).find(({ local }) => local)?.name;
  const rows = path === '/cluster/ha/status/current' ? dataOf(answer) : undefined;
  return Array.isArray(rows) ? HaStatusRow.safeParse(rows.find((row) => row?.type === 'quorum')).data?.node : undefined;
}
