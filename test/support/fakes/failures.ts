import { Failed, type PlainFailure, plainFailure } from '../../../src/core/failure.ts';

/** How a piece of work fails; throws when it does not, or not as expected failures do. */
export async function failureOf(work: Promise<unknown> | (() => unknown)): Promise<PlainFailure> {
  try {
    await (typeof work === 'function' ? work() : work);
  } catch (error) {
    return expected(error);
  }
  throw new Error('it did not fail');
}

/** The same for work that is done at once. */
export function failureNow(work: () => unknown): PlainFailure {
  try {
    work();
  } catch (error) {
    return expected(error);
  }
  throw new Error('it did not fail');
}

function expected(error: unknown): PlainFailure {
  if (error instanceof Failed) return plainFailure(error.failure);
  throw error;
}
