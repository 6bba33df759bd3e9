import { Failed, throwRefusal } from '../../../src/core/failure.ts';
import { cardText, joinLines } from '../../../src/core/text/card-text.ts';

/**
 * Collects what people must do before an overwrite. Each fix may need an approval of its own, or stop the guest, so one
 * refusal names them all.
 */
export class Obstacles {
  readonly #found: Failed[] = [];

  /** Resolves undefined if `find` refuses with a conflict, which is kept for {@link refuse}. */
  async keep<T>(find: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await find();
    } catch (error) {
      this.#found.push(asConflict(error));
      return undefined;
    }
  }

  /** Throws if anything is in the way. The refusals of `lastChecks` stand last. */
  refuse(lastChecks: readonly (() => void)[] = []): void {
    const all = [...this.#found];
    for (const check of lastChecks) {
      try {
        check();
      } catch (error) {
        all.push(asConflict(error));
      }
    }
    const [first, ...later] = all;
    if (!first) return;
    if (later.length === 0) throw first;
    const reasons = all.map(({ failure: { why } }, index) => cardText`${index + 1}. ${why}.`);
    throwRefusal('conflict', {
      why: joinLines([...reasons, 'Fix these in this order, and ask again. Details has the later steps.']),
      next: first.failure.next,
      details: all.flatMap(({ failure: { next, details = [] } }, index) =>
        index === 0 ? details : [cardText`For ${index + 1}: ${next}`, ...details],
      ),
      offers: [
        ...first.offers,
        ...later.flatMap(({ offers }) => offers).map((one) => ({ ...one, isInDetails: true as const })),
      ],
    });
  }
}

function asConflict(error: unknown): Failed {
  if (error instanceof Failed && error.failure.kind === 'conflict') return error;
  throw error;
}
