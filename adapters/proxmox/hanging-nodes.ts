import { asOptional, awaitAnswer } from '../../src/core/bystanders.ts';
import type { Respondent } from '../../src/core/deadline.ts';
import { Failed } from '../../src/core/failure.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import type { ReadOnlyClient } from './client.ts';
import type { ApiResponse } from './http.ts';
import { isTimeoutAnswer, isTimeoutError } from './retry.ts';

/** A node that has answered nothing for this long, although it was asked, hangs. */
const HANGS_AFTER_MS = 2_000;

/** Which node must answer a question, and whether a storage must too. */
export type Subject = Pick<Respondent, 'node' | 'storage'>;

export function subjectOfPath(path: string): Subject {
  const [, top, name, area, id] = path.split('/');
  if (top !== 'nodes' || name === undefined) return {};
  const node = decodeURIComponent(name);
  if (area === 'storage' && id !== undefined) return { node, storage: { id: decodeURIComponent(id) } };
  return area === 'storage' || area === 'vzdump' ? { node, storage: {} } : { node };
}

/** Describes to the deadline of a command whom a question goes to. */
export function respondentOf(client: ReadOnlyClient, { node, storage }: Subject): Respondent {
  if (node === undefined) return { cluster: client.name };
  return {
    cluster: client.name,
    node,
    storage,
    ping: () => client.get(apiReads.nodeVersion(node)),
    isKnownToHang: client.hangingNodes.has(node),
    isKeptBack: () => client.slots.keepsBack(node),
  };
}

/** Asks a node at its own address something that the command can do without. It is undefined without an answer. */
export async function askBystander<T>(
  client: ReadOnlyClient,
  node: string,
  ask: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await asOptional(() => awaitAnswer(respondentOf(client, { node }), ask));
  } catch (error) {
    if (error instanceof Failed) return undefined;
    throw error;
  }
}

/** Remembers which nodes leave questions unanswered. Any answer clears a node. */
export class HangingNodes {
  /** By node, when the first question since its last answer was sent. */
  readonly #unansweredSince = new Map<string, number>();

  has(node: string): boolean {
    const since = this.#unansweredSince.get(node);
    return since !== undefined && performance.now() - since >= HANGS_AFTER_MS;
  }

  /** The node's own address is silent while the others answer. */
  add(node: string): void {
    this.#unansweredSince.set(node, Number.NEGATIVE_INFINITY);
  }

  /** Returns the answer that it is given. */
  watch({ node, storage }: Subject, answer: Promise<ApiResponse>): Promise<ApiResponse> {
    if (node === undefined) return answer;
    // A storage may be slow on a node that is well.
    if (!storage && !this.#unansweredSince.has(node)) this.#unansweredSince.set(node, performance.now());
    void answer.then(isTimeoutAnswer, isTimeoutError).then((hasTimedOut) => {
      if (!hasTimedOut) this.#unansweredSince.delete(node);
    });
    return answer;
  }
}
