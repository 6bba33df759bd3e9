import { toMs } from '../../core/basics/time-units.ts';

/** A poll waits this long for one answer. Then it goes on, and the answer is processed when it comes. */
export const POLL_PATIENCE_MS = toMs(2);

/** Keeps a slow question from holding up the polls, and so the news of a lost node. */
export class LateAnswers {
  /** It is undefined while a poll waits for every answer. */
  patienceMs: number | undefined;
  readonly #underWay = new Set<string>();
  readonly #afterLateWork: (work: Promise<unknown>) => void;

  /** `afterLateWork` gets the work that the poll has stopped waiting for. */
  constructor(afterLateWork: (work: Promise<unknown>) => void) {
    this.#afterLateWork = afterLateWork;
  }

  isUnderWay(key: string): boolean {
    return this.#underWay.has(key);
  }

  /** Does the work in order. Once one piece takes too long, the others begin at once, and none is waited for. */
  async inOrder(pieces: readonly (readonly [key: string, work: () => Promise<unknown>])[]): Promise<void> {
    if (pieces.length === 0) return;
    const tooLong = Promise.withResolvers<'late'>();
    const timer = this.patienceMs === undefined ? undefined : setTimeout(tooLong.resolve, this.patienceMs, 'late');
    try {
      for (const [key, work] of pieces) {
        this.#underWay.add(key);
        const done = work().finally(() => this.#underWay.delete(key));
        if ((await Promise.race([done, tooLong.promise])) === 'late') this.#afterLateWork(done);
        else timer?.refresh();
      }
    } finally {
      clearTimeout(timer);
    }
  }
}
