import { z } from 'zod';
import { perObject } from './per-object.ts';

/** Compiling a schema takes about as long as reading so many rows with it. */
const WORTH = 1000;

const useOf = perObject((_: z.ZodType): { rows: number; compiled?: z.ZodType } => ({ rows: 0 }));

/** The same schema for so many more rows: a quicker one, once it has read enough. Make it once, at the top of its file. */
export function readerOf<S extends z.ZodType>(schema: S, rows: number): S {
  const use = useOf(schema);
  use.rows += rows;
  if (use.rows >= WORTH) use.compiled ??= z.compile(schema);
  return (use.compiled ?? schema) as S;
}
