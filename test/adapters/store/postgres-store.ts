import { expect, onTestFinished } from 'vitest';
import { examineStore } from '../../../adapters/store/doctor.ts';
import { openStore } from '../../../adapters/store/index.ts';
import { type Failed, plainFailure } from '../../../src/core/failure.ts';

export async function useStore(url: string) {
  const store = await openStore({ url });
  onTestFinished(() => store.close());
  return store;
}

/** Returns the cause, which `doctor` and the start must both name. */
export async function problemOf(url: string): Promise<string> {
  const [finding] = await examineStore({ url });
  const { failure } = (await useStore(url).catch((error: unknown) => error)) as Failed;
  expect(finding).toMatchObject({ state: 'wrong', says: failure.why, remedy: failure.next });
  const { why, next } = plainFailure(failure);
  return `${why}. Next: ${next}`;
}
