import { Failed, type Failure } from '../../../src/core/failure.ts';
import { asOptional } from '../../../src/core/waiting/bystanders.ts';

/** These functions handle the expected failures of a question to the cluster. Any other error is thrown on. */

/** The answer, or the reason why there is none. */
export type Attempt<T> = { readonly value: T } | { readonly failed: string; readonly reason?: Failure['reason'] };

/**
 * One part of an answer may be missing without taking the rest with it; the card then says why. So a node that the
 * command is not about gets only two seconds for it.
 */
export async function attempt<T>(read: () => Promise<T>): Promise<Attempt<T>> {
  try {
    return { value: await asOptional(read) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { failed: error.why, reason: error.failure.reason };
  }
}

/** Returns undefined where the answer is a refusal. No answer at all proves nothing, so that failure is thrown on. */
export async function unlessRefused<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (error.failure.kind !== 'unavailable' || error.failure.sent === 'refused') return undefined;
    throw error;
  }
}

/** Returns undefined where the attempt failed. That means "unknown", so it must not become an empty list on a card. */
export function answerOf<T>(result: Attempt<T>): T | undefined {
  return 'value' in result ? result.value : undefined;
}

export function describeAttempt<T>(result: Attempt<T>, format: (value: T) => string): string {
  if ('failed' in result) return `cannot be read: ${result.failed}`;
  return format(result.value);
}
