import type { Respondent } from '../../src/core/waiting/deadline.ts';
import { isTimeoutAnswer, isTimeoutError } from './error-kinds.ts';
import type { ApiResponse } from './http.ts';

/** A node that has answered nothing for this long, although it was asked, hangs. */
const HANGS_AFTER_MS = 2_000;
/** A storage that is well may need many seconds for a long list. */
const STORAGE_HANGS_AFTER_MS = 20_000;

/** Which node must answer a question, and whether a storage must too. */
export type Subject = Pick<Respondent, 'node' | 'storage'>;

export function subjectOfPath(path: string): Subject {
  const [, top, name, area, id] = path.split('/');
  if (top !== 'nodes' || name === undefined) return {};
  const node = decodeURIComponent(name);
  if (area === 'storage' && id !== undefined) return { node, storage: { id: decodeURIComponent(id) } };
  return area === 'storage' || area === 'vzdump' ? { node, storage: {} } : { node };
}

/** Remembers which nodes and storages leave questions unanswered. Any answer clears them. */
export class HangingNodes {
  /** By node, or by node and storage, when the first question since its last answer was sent. */
  readonly #unansweredSince = new Map<string, number>();

  has(node: string): boolean {
    return this.#isUnansweredFor(node, HANGS_AFTER_MS);
  }

  hasStorage(node: string, id: string): boolean {
    return this.#isUnansweredFor(`${node}/${id}`, STORAGE_HANGS_AFTER_MS);
  }

  #isUnansweredFor(key: string, ms: number): boolean {
    const since = this.#unansweredSince.get(key);
    return since !== undefined && performance.now() - since >= ms;
  }

  /** The node's own address is silent while the others answer. */
  add(node: string): void {
    this.#unansweredSince.set(node, Number.NEGATIVE_INFINITY);
  }

  /** Returns the answer that it is given. */
  watch({ node, storage }: Subject, answer: Promise<ApiResponse>): Promise<ApiResponse> {
    if (node === undefined) return answer;
    // A storage may be slow on a node that is well.
    const key = storage ? storage.id && `${node}/${storage.id}` : node;
    if (key && !this.#unansweredSince.has(key)) this.#unansweredSince.set(key, performance.now());
    void answer.then(isTimeoutAnswer, isTimeoutError).then((hasTimedOut) => {
      if (hasTimedOut) return;
      this.#unansweredSince.delete(node);
      if (key) this.#unansweredSince.delete(key);
    });
    return answer;
  }
}
