import type { Kysely, Transaction } from 'kysely';
import { parseJson } from '../../src/core/basics/json.ts';
import type { KeptRecord } from '../../src/core/store/kept-records.ts';
import { storableText, type Tables } from './schema.ts';

/** Stores small records, such as who has SSH access where. The first release named their table `books`. */

const toRecord = (row: Tables['books']): KeptRecord => ({
  shelf: row.shelf,
  key: row.key,
  // Damaged text fits no schema, so its reader names the record, and the others of the shelf stay readable.
  value: (parseJson(row.value_json) ?? row.value_json) as KeptRecord['value'],
  run: row.run,
  at: Number(row.at),
});

/** The records are sorted by key here, so that the order is the same with both databases. */
export async function keptRecords(db: Kysely<Tables>, shelf: string): Promise<readonly KeptRecord[]> {
  const rows = await db.selectFrom('books').selectAll().where('shelf', '=', storableText(shelf)).execute();
  return rows.map(toRecord).sort((a, b) => (a.key < b.key ? -1 : 1));
}

export async function keptRecord(db: Kysely<Tables>, shelf: string, key: string): Promise<KeptRecord | undefined> {
  const row = await db
    .selectFrom('books')
    .selectAll()
    .where('shelf', '=', storableText(shelf))
    .where('key', '=', storableText(key))
    .executeTakeFirst();
  return row && toRecord(row);
}

/** A value of null removes the record. */
export async function writeRecord(tx: Transaction<Tables>, record: KeptRecord): Promise<void> {
  const shelf = storableText(record.shelf);
  const key = storableText(record.key);
  if (record.value === null) {
    await tx.deleteFrom('books').where('shelf', '=', shelf).where('key', '=', key).execute();
    return;
  }
  const row = { shelf, key, value_json: JSON.stringify(record.value), run: storableText(record.run), at: record.at };
  await tx
    .insertInto('books')
    .values(row)
    .onConflict((c) => c.columns(['shelf', 'key']).doUpdateSet(row))
    .execute();
}
