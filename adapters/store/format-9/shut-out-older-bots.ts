import { type Kysely, sql } from 'kysely';
import type { Tables } from '../schema.ts';
import { readSetting, saveSetting } from '../settings.ts';

const STOP_WORDS = 'upgrade this Bascule';

/**
 * Up to 0.14.0, a bot checks the format only when it opens the store, so one may be waiting for the lead right now. It
 * would take an error of PostgreSQL for an outage, and wait on for ever. So it is stopped by what it reads instead.
 */
export async function shutOutOlderBots(db: Kysely<Tables>): Promise<void> {
  // Without the row under the key 1, it gets no epoch, and one that has lost the lead unawares can write nothing more.
  await sql`update leader set one = 9`.execute(db);
  // Its first act after the lock is to parse this setting. It exits with an error that quotes up to 20 characters.
  // 0.14.0 also restores a backup of format 9 as if it were its own, and then the setting has been moved already.
  const gap = await readSetting(db, 'gap');
  if (gap !== undefined && gap !== STOP_WORDS) await saveSetting(db, 'open-gap', gap);
  await saveSetting(db, 'gap', STOP_WORDS);
  // Nor can it enter itself as a member, which would own clusters without leading.
  await db.schema.alterTable('members').renameColumn('clusters_json', 'cluster_names_json').execute();
}
