import type { Kysely } from 'kysely';
import type { Tables } from '../schema.ts';
import { mergeAccessMemories } from './access-memories.ts';
import { giveAlertsTheirOwnKinds } from './own-kinds.ts';
import { shutOutOlderBots } from './shut-out-older-bots.ts';

/** The steps share one transaction. A row that a step cannot read stays as it is, or the bot would never start. */
export async function migrateToFormat9(db: Kysely<Tables>): Promise<void> {
  await shutOutOlderBots(db);
  await giveAlertsTheirOwnKinds(db);
  await mergeAccessMemories(db);
}
