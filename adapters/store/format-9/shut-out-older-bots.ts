import { type Kysely, sql } from 'kysely';
import type { Tables } from '../schema.ts';

/**
 * Up to 0.14.0, a bot checks the format only when it opens the store, so one may be waiting for the lead right now. It
 * would take an error of PostgreSQL for an outage, and wait on. Without the leader's row under the key 1 it gets no
 * epoch instead, so its first write fails, and it exits. Nor can it enter itself as a member that owns clusters.
 */
export async function shutOutOlderBots(db: Kysely<Tables>): Promise<void> {
  await sql`update leader set one = 9`.execute(db);
  await db.schema.alterTable('members').renameColumn('clusters_json', 'cluster_names_json').execute();
}
