import type { Kysely } from 'kysely';
import { type Tables, text } from './schema.ts';

/** What platforms have delivered, so that a repeat is known. */

export async function firstSeen(db: Kysely<Tables>, delivery: string, at: number): Promise<boolean> {
  const result = await db
    .insertInto('deliveries')
    .values({ id: text(delivery), at })
    .onConflict((c) => c.doNothing())
    .executeTakeFirst();
  return Number(result.numInsertedOrUpdatedRows ?? 0) > 0;
}

/** Resolves how many. */
export async function forget(db: Kysely<Tables>, before: number, most: number): Promise<number> {
  const old = db.selectFrom('deliveries').select('id').where('at', '<', before).limit(most);
  return Number((await db.deleteFrom('deliveries').where('id', 'in', old).executeTakeFirst()).numDeletedRows);
}
