import { existsSync, readFileSync } from 'node:fs';

/** Other people's documents lie beside the checkout. docs/internals/testing.md says where to get them. */
const BESIDE = new URL('../../../../shared/', import.meta.url);

export const hasDocument = (path: string): boolean => existsSync(new URL(path, BESIDE));

/** Throws where it is missing: a checker without its data would approve everything. */
export function readDocument<T>(path: string): T {
  if (!hasDocument(path))
    throw new Error(`../shared/${path} is missing. docs/internals/testing.md says where to get it.`);
  return JSON.parse(readFileSync(new URL(path, BESIDE), 'utf8')) as T;
}
