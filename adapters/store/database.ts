import type { Kysely } from 'kysely';
import type { StoreLocation } from './location.ts';
import { openPostgres } from './postgres.ts';
import type { Tables } from './schema.ts';
import { openSqlite } from './sqlite.ts';

/** Opens either database for reading and writing. Unlike `openStore`, it takes no lock and migrates nothing. */
export function openDatabase(location: StoreLocation): Kysely<Tables> {
  if ('url' in location) return openPostgres(location.url).db;
  return openSqlite(location.file);
}
