import type { Kysely } from 'kysely';
import { storableText, type Tables } from './schema.ts';

/** The `deliveries` table holds the ids of what the chat platforms have delivered, so that a repeat is recognised. */

export async function recordDelivery(db: Kysely<Tables>, delivery: string, at: number): Promise<boolean> {
  const result = await db
    .insertInto('deliveries')
    .values({ id: storableText(delivery), at })
    .onConflict((c) => c.doNothing())
    .executeTakeFirst();
  return Number(result.numInsertedOrUpdatedRows ?? 0) > 0;
}

/** Resolves to the number of deleted rows. */
export async function deleteOldDeliveries(db: Kysely<Tables>, before: number, limit: number): Promise<number> {
  const expired = db.selectFrom('deliveries').select('id').where('at', '<', before).limit(limit);
  const { numDeletedRows } = await db.deleteFrom('deliveries').where('id', 'in', expired).executeTakeFirst();
  return Number(numDeletedRows);
}
