import type { Kysely } from 'kysely';
import type { StoredOffer } from '../../src/core/store.ts';
import { storableText, type Tables } from './schema.ts';

/** The `offers` table holds the command behind each button of a notice. */

export async function saveOffers(db: Kysely<Tables>, offers: readonly StoredOffer[]): Promise<void> {
  if (offers.length === 0) return;
  const rows = offers.map(({ ref, notice, cluster, command, options, at }) => ({
    ref: storableText(ref),
    notice: storableText(notice),
    cluster: storableText(cluster),
    command: storableText(command),
    options_json: JSON.stringify(options),
    at,
  }));
  await db
    .insertInto('offers')
    .values(rows)
    .onConflict((c) => c.doNothing())
    .execute();
}

export async function readOffer(db: Kysely<Tables>, ref: string): Promise<StoredOffer | undefined> {
  const row = await db.selectFrom('offers').selectAll().where('ref', '=', storableText(ref)).executeTakeFirst();
  if (!row) return undefined;
  const { options_json, at, ...rest } = row;
  return { ...rest, options: JSON.parse(options_json), at: Number(at) };
}
