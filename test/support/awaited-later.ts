import { onTestFinished } from 'vitest';

/**
 * For a promise that a test keeps while it waits for something else. If such a promise rejects meanwhile, vitest counts
 * an unhandled rejection: that fails the run even when a second try passes, and the test only tells what it missed.
 * With this, the test itself fails with that error.
 */
export function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  const errors: unknown[] = [];
  promise.catch((error: unknown) => errors.push(error));
  onTestFinished(() => {
    if (errors.length > 0) throw errors[0];
  });
  return promise;
}
