import { Failed, type Failure } from '../../../src/core/failure.ts';

/** How a piece of work fails; throws when it does not, or not as expected failures do. */
export async function failureOf(work: Promise<unknown> | (() => unknown)): Promise<Failure> {
  try {
    await (typeof work === 'function' ? work() : work);
  } catch (error) {
    return expected(error);
  }
  throw new Error('it did not fail');
}

/** The same for work that is done at once. */
export function failureNow(work: () => unknown): Failure {
  try {
    work();
  } catch (error) {
    return expected(error);
  }
  throw new Error('it did not fail');
}

function expected(error: unknown): Failure {
  if (error instanceof Failed) return error.failure;
  throw error;
}
