import type { z } from 'zod';
import type { Log } from '../log.ts';
import { scheduleSetting } from './json-setting.ts';
import type { Store } from './store.ts';

/** Reads what a schedule remembers about a cluster. A memory that does not fit its schema is logged, and counts as absent. */

export interface MemoryPlace {
  readonly cluster: string;
  readonly schedule: string;
}

/** This is for commands and reports, which only read. */
export async function readScheduleMemory<T>(
  { store, log }: { readonly store: Pick<Store, 'setting'>; readonly log: Pick<Log, 'warn'> },
  place: MemoryPlace,
  schema: z.ZodType<T>,
): Promise<T | undefined> {
  const { memory, why } = parseMemory(
    await store.setting(scheduleSetting(place.cluster, place.schedule, 'kept')),
    schema,
  );
  if (why !== undefined) log.warn({ ...place, why }, 'the memory of a schedule cannot be read');
  return memory;
}

/** The schedule will overwrite a memory that it cannot read, so that is copied to another setting first. */
export async function readOwnMemory<T>(
  { store, log }: { readonly store: Pick<Store, 'setting' | 'saveSetting'>; readonly log: Pick<Log, 'warn'> },
  place: MemoryPlace,
  schema: z.ZodType<T>,
): Promise<T | undefined> {
  const stored = (await store.setting(scheduleSetting(place.cluster, place.schedule, 'kept'))) ?? '';
  const { memory, why } = parseMemory(stored, schema);
  const copy = scheduleSetting(place.cluster, place.schedule, 'unreadable');
  if (why !== undefined && (await store.setting(copy)) !== stored) {
    log.warn({ ...place, why, copy }, 'the memory of a schedule cannot be read: it is set aside, and begins anew');
    await store.saveSetting(copy, stored);
  }
  return memory;
}

/** A schedule forgets by storing `null`. */
function parseMemory<T>(stored: string | undefined, schema: z.ZodType<T>): { memory?: T; why?: string } {
  if (!stored || stored === 'null') return {};
  let value: unknown;
  try {
    value = JSON.parse(stored);
  } catch {
    return { why: 'it is no JSON' };
  }
  const { data, error } = schema.safeParse(value);
  if (!error) return { memory: data };
  return {
    why: error.issues
      .slice(0, 3)
      .map(({ path, message }) => `${path.join('.')}: ${message}`)
      .join('; '),
  };
}
