import { z } from 'zod';
import { readerOf } from '../../core/compiled-schema.ts';
import { inOneGo, type Stepwise } from '../../core/give-way.ts';
import { perObject } from '../../core/per-object.ts';

/**
 * Tolerant readers for what Proxmox answers: numbers come as text, keys are missing, whole answers are HTML.
 * A row that cannot be read is left out; nothing here throws.
 */

const NUMBER = /^-?\d+(\.\d+)?(e\d+)?$/i;

/** A number, also as text. */
export const num = z.union([z.number(), z.string().trim().regex(NUMBER).transform(Number).refine(Number.isFinite)]);

/** 1, "1" and true; 0, "0", "" and false. Anything else is unreadable, not false (PVE 9.2). */
export const flag = z.literal([1, '1', true, 0, '0', '', false]).transform((said) => Number(said) === 1);

export const text = z.string();
export const name = z.string().min(1);

/** Absent, or unreadable, is undefined; the rest of the row still counts. */
export function maybe<S extends z.ZodType>(schema: S) {
  return schema.optional().catch(undefined);
}

/** Absent, or unreadable, is `value`. With `catch` alone an error would be made for each row that lacks it. */
export function orElse<T extends string | number | boolean>(schema: z.ZodType<T>, value: NoInfer<T>) {
  return maybe(schema).transform((read) => read ?? value);
}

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
