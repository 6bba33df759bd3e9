import { z } from 'zod';
import { readerOf } from '../../core/compiled-schema.ts';
import { inOneGo, type Stepwise } from '../../core/give-way.ts';
import { perObject } from '../../core/per-object.ts';

/**
 * Monitoring reads answers tolerantly: keys may be missing, and a whole answer may be HTML. A row that cannot be read
 * is left out, and nothing here throws. The fields, and the rows that commands read too, are in src/core/pve/answers.
 */

/** Unlike the fields of Proxmox's rows, these two refuse a number: in an answer of the node program it is a fault. */
export const text = z.string();
export const name = z.string().min(1);

/** The readable rows of a list; none when it is no list. */
export function rows<S extends z.ZodType>(schema: S, data: unknown): z.output<S>[] {
  if (!Array.isArray(data) || data.length === 0) return [];
  return readable(readerOf(schema, data.length), data, []);
}

/** Rows that take a millisecond or two while their code is cold. */
const STEP = 250;

/** As {@link rows}, for lists with a row for each guest. */
export function* rowsInSteps<S extends z.ZodType>(schema: S, data: unknown): Stepwise<z.output<S>[]> {
  if (!Array.isArray(data)) return [];
  const reader = readerOf(schema, data.length);
  const found: z.output<S>[] = [];
  for (let from = 0; from < data.length; from += STEP) {
    yield;
    readable(reader, data.slice(from, from + STEP), found);
  }
  return found;
}

function readable<S extends z.ZodType>(reader: S, data: readonly unknown[], found: z.output<S>[]): z.output<S>[] {
  for (const row of data) {
    const read = reader.safeParse(row);
    if (read.success) found.push(read.data);
  }
  return found;
}

/** Of a mixed list, the rows that say they are of these types: refusing a row costs more than reading one. */
export function ofType(data: unknown, ...types: readonly string[]): unknown[] {
  return Array.isArray(data) ? data.filter((row) => types.includes(row?.type)) : [];
}

/** The entries of an object whose values can be read. */
export function entries<S extends z.ZodType>(schema: S, data: unknown): [string, z.output<S>][] {
  if (typeof data !== 'object' || data === null || Array.isArray(data)) return [];
  const keys = Object.keys(data);
  const reader = readerOf(schema, keys.length);
  const found: [string, z.output<S>][] = [];
  for (const key of keys) {
    const read = reader.safeParse((data as Record<string, unknown>)[key]);
    if (read.success) found.push([key, read.data]);
  }
  return found;
}

/** Several watchers read the same answer; it is read once, and none may change what it gets. */
export function once<T>(read: (data: unknown) => T): (data: unknown) => T {
  const known = perObject<object, T>(read);
  return (data) => (typeof data === 'object' && data !== null ? known(data) : read(data));
}

/** As {@link once}, for a long list: whoever meets it first reads it `inSteps`. */
export function onceInSteps<T>(read: (data: unknown) => Stepwise<T>) {
  const keptOf = once((): { read?: T } => ({}));
  function* inSteps(data: unknown): Stepwise<T> {
    const kept = keptOf(data);
    kept.read ??= yield* read(data);
    return kept.read;
  }
  return Object.assign((data: unknown): T => inOneGo(inSteps(data)), { inSteps });
}

/** `/nodes/ovh1/tasks?typefilter=vzdump` without its query. */
export function pathOf(endpoint: string): string {
  const query = endpoint.indexOf('?');
  return query < 0 ? endpoint : endpoint.slice(0, query);
}

/** A part of a path as it was before it was encoded; as it is, where it was not. */
export function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
