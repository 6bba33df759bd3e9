import { z } from 'zod';
import { schemaForRows } from '../../src/core/basics/compiled-schema.ts';
import { Failed } from '../../src/core/failure.ts';
import type { ApiRead } from '../../src/core/pve/api-reads.ts';
import { inSlices } from '../../src/core/waiting/slices.ts';
import type { ReadOnlyClient } from './client.ts';
import { type ApiAttempt, unreadableAnswerFailure } from './errors.ts';

/** This asks Proxmox and reads the answer with `schema`, or throws Failed. With `url`, only that address is asked. */
export async function fetchAnswer<S extends z.ZodType>(
  client: ReadOnlyClient,
  read: ApiRead,
  schema: S,
  url?: string,
): Promise<z.output<S>> {
  const { data } = await client.get(read, url);
  return parseProxmoxAnswer(schema, data, client.attempt(read));
}

/** This reads an answer or throws Failed. The message says where the answer is odd, and never what it holds. */
export function parseProxmoxAnswer<S extends z.ZodType>(schema: S, data: unknown, attempt: ApiAttempt): z.output<S> {
  const reader = Array.isArray(data) ? schemaForRows(schema, data.length) : schema;
  const result = reader.safeParse(data);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const where = ['data', ...(issue?.path ?? [])].map(String).join('.').slice(0, 100);
  throw new Failed(unreadableAnswerFailure(attempt, `${where}: ${issue?.message ?? 'odd'}`));
}

const ROWS_PER_SLICE = 1000;

/**
 * {@link readAs}, but other commands get their turn within a long list. So a list may have rules for single
 * rows only.
 */
export async function parseProxmoxAnswerInSlices<S extends z.ZodType>(
  schema: S,
  data: unknown,
  attempt: ApiAttempt,
): Promise<z.output<S>> {
  const isLongList = schema instanceof z.ZodArray && Array.isArray(data) && data.length > ROWS_PER_SLICE;
  if (!isLongList) return parseProxmoxAnswer(schema, data, attempt);
  // When a slice is refused, reading the whole list throws, and names the odd row by its number there.
  const readSlice = (slice: readonly unknown[]) =>
    schemaForRows(schema, slice.length).safeParse(slice).data ?? parseProxmoxAnswer(schema, data, attempt);
  return (await inSlices(data, readSlice, ROWS_PER_SLICE)) as z.output<S>;
}
