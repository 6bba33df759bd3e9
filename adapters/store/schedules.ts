import type { Kysely } from 'kysely';
import { storableText, type Tables } from './schema.ts';

/** The `schedules` table holds when each schedule is due next. */

/** Moves the schedule on to `next`. Returns true for the one caller that may run what was due. */
export async function advanceSchedule(db: Kysely<Tables>, name: string, due: number, next: number): Promise<boolean> {
  const { numUpdatedRows } = await db
    .updateTable('schedules')
    .set({ due: next })
    .where('name', '=', storableText(name))
    .where('due', '=', due)
    .executeTakeFirst();
  if (Number(numUpdatedRows) > 0) return true;
  await db
    .insertInto('schedules')
    .values({ name: storableText(name), due: next })
    .onConflict((c) => c.doNothing())
    .execute();
  return false;
}

export async function scheduleDueAt(db: Kysely<Tables>, name: string): Promise<number | undefined> {
  const row = await db.selectFrom('schedules').select('due').where('name', '=', storableText(name)).executeTakeFirst();
  return row && Number(row.due);
}
