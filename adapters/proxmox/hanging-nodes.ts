import type { Respondent } from '../../src/core/waiting/deadline.ts';
import { isTimeoutAnswer, isTimeoutError } from './error-kinds.ts';
import type { ApiResponse } from './http.ts';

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

/** Remembers which nodes leave questions unanswered. Any answer clears them. */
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
