import { z } from 'zod';
import { cachePerObject } from '../../core/basics/cache-per-object.ts';
import { schemaForRows } from '../../core/basics/compiled-schema.ts';
import { runInOneGo, type Stepwise } from '../../core/waiting/give-way.ts';

/**
 * Monitoring reads answers tolerantly: keys may be missing, and a whole answer may be HTML. A row that cannot be read
 * is left out, and nothing here throws. The fields, and the rows that commands read too, are in src/core/pve/answers.
 */

/** Unlike the fields of Proxmox's rows, these two refuse a number: in an answer of the node program it is a fault. */
export const strictText = z.string();
export const strictName = z.string().min(1);

/** Returns the rows of a list that can be read, and none when the answer is no list. */
export function readableRows<S extends z.ZodType>(schema: S, data: unknown): z.output<S>[] {
  if (!Array.isArray(data) || data.length === 0) return [];
  const reader = schemaForRows(schema, data.length);
  const found: z.output<S>[] = [];
  for (const row of data) {
    const parsed = reader.safeParse(row);
    if (parsed.success) found.push(parsed.data);
  }
  return found;
}

/** This many rows take a millisecond or two while their code is cold. */
const ROWS_PER_STEP = 250;

/** Works like {@link readableRows}, but gives way in between. It is for lists with a row for each guest. */
export function* readableRowsInSteps<S extends z.ZodType>(schema: S, data: unknown): Stepwise<z.output<S>[]> {
  if (!Array.isArray(data)) return [];
  const found: z.output<S>[] = [];
  for (let from = 0; from < data.length; from += ROWS_PER_STEP) {
    yield;
    found.push(...readableRows(schema, data.slice(from, from + ROWS_PER_STEP)));
  }
  return found;
}

/** Picks the rows of these types from a mixed list before it is parsed, since refusing a row costs more than reading one. */
export function rowsOfType(data: unknown, ...types: readonly string[]): unknown[] {
  if (!Array.isArray(data)) return [];
  return data.filter((row) => types.includes(row?.type));
}

/** Returns the entries of an object whose values can be read. */
export function readableEntries<S extends z.ZodType>(schema: S, data: unknown): [string, z.output<S>][] {
  if (typeof data !== 'object' || data === null || Array.isArray(data)) return [];
  const keys = Object.keys(data);
  const reader = schemaForRows(schema, keys.length);
  const found: [string, z.output<S>][] = [];
  for (const key of keys) {
    const parsed = reader.safeParse((data as Record<string, unknown>)[key]);
    if (parsed.success) found.push([key, parsed.data]);
  }
  return found;
}

/** Several detectors read the same answer. This reads it only once, so none of them may change the result. */
export function oncePerAnswer<T>(read: (data: unknown) => T): (data: unknown) => T {
  const readCached = cachePerObject<object, T>(read);
  return (data) => {
    if (typeof data === 'object' && data !== null) return readCached(data);
    return read(data);
  };
}

/** Works like {@link oncePerAnswer}, for a long list. The first caller should use `inSteps`, which gives way in between. */
export function oncePerAnswerInSteps<T>(read: (data: unknown) => Stepwise<T>) {
  const cacheFor = oncePerAnswer((): { result?: T } => ({}));
  function* inSteps(data: unknown): Stepwise<T> {
    const cache = cacheFor(data);
    cache.result ??= yield* read(data);
    return cache.result;
  }
  return Object.assign((data: unknown): T => runInOneGo(inSteps(data)), { inSteps });
}

/** Cuts the query off an endpoint such as `/nodes/ovh1/tasks?typefilter=vzdump`. */
export function pathWithoutQuery(endpoint: string): string {
  const queryStart = endpoint.indexOf('?');
  return queryStart < 0 ? endpoint : endpoint.slice(0, queryStart);
}

/** Decodes a part of a path. One that is not validly encoded is returned as it is. */
export function decodePathPart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
