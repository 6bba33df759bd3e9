import type { Observation } from '../../src/core/alerts/news.ts';
import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { Clock } from '../../src/core/clock.ts';
import type { ClusterStatusRow } from '../../src/core/pve/answers/cluster.ts';
import { type ApiRead, apiReads } from '../../src/core/pve/api-reads.ts';
import { BalancedAddresses, nodeRowsOf, nodeThatAnswered } from './balanced-addresses.ts';
import type { AnswerOrError, ProxmoxClient } from './client.ts';
import { readParameterErrors, refusalMessage } from './errors.ts';
import type { ApiResponse } from './http.ts';
import { deniesQuorum, withCurrentQuorum } from './quorum.ts';
import { isAddressOf } from './still-answers.ts';

/** If monitoring waits longer than this for one node, it misses what happens to the others. */
const TIMEOUT_MS = 8_000;
/** The entry node answers these from its memory. If it does not, the next address is asked. */
const QUICK_ENDPOINTS = /^\/cluster\/(status|tasks|ha\/)/;
/** Proxmox itself waits 30 s for another node. */
const SLOW_TIMEOUT_MS = 35_000;
/** Proxmox gives a backup server 120 s to list its snapshots. */
export const BACKUP_LIST_TIMEOUT_MS = 125_000;
/** Questions to nodes leave some of the client's slots free, so that the one about the cluster's status never queues. */
const MAX_NODE_QUESTIONS = 20;

/** Monitoring gets answers from here as they come, with the name of the node that gave them and its current quorum. */
export class RawReader {
  readonly #client: Pick<ProxmoxClient, 'name' | 'raw' | 'urls' | 'nodeNames' | 'prefer'>;
  readonly #clock: Clock;
  readonly #balanced = new BalancedAddresses();
  #freeTurns = MAX_NODE_QUESTIONS;
  readonly #waiting: (() => void)[] = [];
  /** The nodes as the last status of the cluster listed them. */
  #nodes: readonly ClusterStatusRow[] = [];

  constructor(client: Pick<ProxmoxClient, 'name' | 'raw' | 'urls' | 'nodeNames' | 'prefer'>, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Every node serves the whole cluster, so the one that answered last stands in for one that is down or unknown. */
  addressOf(node: string): string | undefined {
    const { nodeNames, urls } = this.#client;
    const { ip, online = true } = this.#nodes.find(({ name }) => name === node) ?? {};
    const isOwn = (url: string) =>
      nodeNames.has(url) ? nodeNames.get(url) === node : isAddressOf(new URL(url).hostname, node, ip);
    return (online ? urls.find(isOwn) : undefined) ?? urls[0];
  }

  async look(endpoint: string, { not = [] }: { readonly not?: readonly string[] } = {}): Promise<Observation> {
    const skip = new Set(
      this.#client.urls.filter((url) => not.includes(this.#client.nodeNames.get(url) ?? hostOf(url))),
    );
    const timeoutMs = timeoutOf(endpoint);
    const isSecondOpinion = skip.size > 0;
    const options = { isSlow: timeoutMs > TIMEOUT_MS, mayPreferUrl: !isSecondOpinion };
    const read = parseEndpoint(endpoint);
    const ask = () => this.#askMajority(read, () => this.#client.raw(read, skip, timeoutMs, options));
    const asked = await (endpoint.startsWith('/nodes/') ? this.#inTurn(ask) : ask());
    const observation = await this.#toObservation(endpoint, asked);
    // While HA's master is cut off, every node is asked in turn. Commands share the client, and must not end up there.
    if (isSecondOpinion && observation.status === 200 && !deniesQuorum(observation.data))
      this.#client.prefer(asked.url);
    return observation;
  }

  async #askMajority({ path }: ApiRead, ask: () => Promise<AnswerOrError>): Promise<AnswerOrError> {
    const first = await ask();
    const [known, now] = [this.#client.nodeNames.get(first.url), nodeThatAnswered(path, first.answer)];
    if (known && now && now !== known && !this.#balanced.found.has(first.url)) await this.#probe(first.url);
    return this.#balanced.askMajority(path, first, ask);
  }

  async #probe(url: string): Promise<void> {
    await this.#balanced.probe(url, () => this.#askOnly(url, apiReads.clusterStatus()));
    const [preferred = url] = this.#client.urls;
    const direct = this.#client.urls.find((other) => !this.#balanced.found.has(other));
    if (preferred === url && this.#balanced.found.has(url) && direct) this.#client.prefer(direct);
  }

  async balancedAddresses(which: 'all' | 'suspected'): Promise<ReadonlyMap<string, readonly string[]>> {
    const urls = this.#client.urls.filter((url) => which === 'all' || this.#balanced.found.has(url));
    await Promise.all(urls.map((url) => this.#probe(url)));
    return new Map(this.#balanced.found);
  }

  async #inTurn(ask: () => Promise<AnswerOrError>): Promise<AnswerOrError> {
    if (this.#freeTurns > 0) this.#freeTurns -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await ask();
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#freeTurns += 1;
    }
  }

  observeAllNodes(endpoint: string): Promise<readonly Observation[]> {
    const read = parseEndpoint(endpoint);
    const ask = async (url: string) =>
      this.#toObservation(endpoint, await this.#askMajority(read, () => this.#askOnly(url, read)));
    return Promise.all(this.#client.urls.map(async (url) => ({ ...(await ask(url)), url })));
  }

  async #toObservation(
    endpoint: string,
    { url, answer, error, certificate, isHeldBack }: AnswerOrError,
  ): Promise<Observation> {
    const { name: cluster } = this.#client;
    const at = toSeconds(this.#clock.now());
    if (!answer)
      return {
        cluster,
        at,
        // The silence of a load balancer is that of no particular node.
        via: (this.#balanced.found.has(url) ? undefined : this.#client.nodeNames.get(url)) ?? hostOf(url),
        endpoint,
        status: 0,
        error: error ?? '',
        certificate,
        isHeldBack,
      };
    const via = await this.#nodeAt(url, endpoint, answer);
    const observation = { cluster, at, via, endpoint, ...contentOf(answer) };
    if (endpoint !== '/cluster/status' || observation.data === undefined) return observation;
    const data = await withCurrentQuorum(observation.data, async (read) => {
      const asked = await this.#askOnly(url, read);
      return asked.answer && contentOf(asked.answer).data;
    });
    return { ...observation, data };
  }

  #askOnly(url: string, read: ApiRead): Promise<AnswerOrError> {
    const others = new Set(this.#client.urls.filter((other) => other !== url));
    return this.#client.raw(read, others, TIMEOUT_MS, { mayPreferUrl: false });
  }

  /**
   * The name is learnt from passing answers, or asked for once. A node that gets another address is known again by
   * `/cluster/status`.
   */
  async #nodeAt(url: string, endpoint: string, answer: ApiResponse): Promise<string> {
    if (endpoint === '/cluster/status') {
      const nodes = nodeRowsOf(answer);
      if (nodes.length > 0) this.#nodes = nodes;
      const name = localNode(answer);
      if (name !== undefined) this.#client.nodeNames.set(url, name);
    }
    const known = this.#client.nodeNames.get(url);
    if (known !== undefined) return known;
    const asked = await this.#askOnly(url, apiReads.clusterStatus());
    const node = localNode(asked.answer);
    if (node !== undefined) this.#client.nodeNames.set(url, node);
    return node ?? hostOf(url);
  }
}

function timeoutOf(endpoint: string): number {
  if (QUICK_ENDPOINTS.test(endpoint)) return TIMEOUT_MS;
  return /\/(content|prunebackups)\?/.test(endpoint) ? BACKUP_LIST_TIMEOUT_MS : SLOW_TIMEOUT_MS;
}

/** This splits `/nodes/ovh1/tasks?limit=50` into path and query. */
function parseEndpoint(endpoint: string) {
  const [path = '', query = ''] = endpoint.split('?', 2);
  return { path, query: Object.fromEntries(new URLSearchParams(query)), says: path };
}

function contentOf(answer: ApiResponse): Pick<Observation, 'status' | 'data' | 'error'> {
  const { status, body } = answer;
  if (status !== 200)
    return { status, error: readParameterErrors(body)?.['vmid'] || refusalMessage(answer) || `HTTP ${status}` };
  if (typeof body === 'object' && body !== null && 'data' in body) return { status, data: body.data };
  return { status, error: 'the answer is not JSON with data: something other than Proxmox VE may be in front of it' };
}

const localNode = (answer: ApiResponse | undefined): string | undefined => nodeThatAnswered('/cluster/status', answer);

const hostOf = (url: string): string => new URL(url).host;
