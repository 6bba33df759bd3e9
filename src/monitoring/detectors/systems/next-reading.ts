import type { z } from 'zod';
import type { Observation } from '../../../core/news.ts';
import type { Reading } from './readings.ts';

/** For answers that come from no node's program, where 404 is a failure like any other. */
export function nextReading<T>(
  before: Reading<T> | undefined,
  schema: z.ZodType<T>,
  { status, data, error, at }: Observation,
): Reading<T> {
  const facts = status === 200 ? schema.safeParse(data).data : undefined;
  if (facts !== undefined) return { good: { at, facts } };
  const why = error?.slice(0, 200) ?? 'its answer has a form that Bascule does not know';
  return { ...before, failed: { since: before?.failed?.since ?? at, at, status, why } };
}
