import { type Kysely, sql } from 'kysely';
import { giveWay } from '../../src/core/give-way.ts';
import type { Tables } from './schema.ts';

/**
 * Messages and offers of requests and incidents that are forgotten. They are named `<sort>/<id>` or `<sort>/<id>/…`.
 * Other sorts stay: a notice is edited for years, and would be posted again.
 */
const SORTS = {
  requests: { messages: ['card', 'thread', 'denied', 'reminder', 'glass', 'review'], offers: ['answer'] },
  incidents: { messages: ['incident'], offers: ['incident'] },
} as const;

const COLUMNS = { messages: { key: 'key', name: 'key' }, offers: { key: 'ref', name: 'notice' } } as const;

/** Rows that are looked at in one turn, whether they go or stay. */
const PAGE = 200;

/** Goes through those made before `before`, oldest first. For each page that has leftovers, yields what deletes them. */
export async function* leftovers(
  db: Kysely<Tables>,
  kind: 'sqlite' | 'postgres',
  table: keyof typeof COLUMNS,
  of: keyof typeof SORTS,
  before: number,
): AsyncGenerator<(tx: Kysely<Tables>) => Promise<unknown>> {
  const [key, name] = [sql.ref(COLUMNS[table].key), sql.ref(COLUMNS[table].name)];
  const rest = sql`substr(${name}, instr(${name}, '/') + 1)`;
  const id =
    kind === 'postgres' ? sql`split_part(${name}, '/', 2)` : sql`substr(${rest}, 1, instr(${rest} || '/', '/') - 1)`;
  // Written out, or the partial indexes are not used.
  const sorts = SORTS[of][table].map((sort) => sql`${name} like ${sql.lit(`${sort}/%`)}`);
  let last = { at: 0, key: '' };
  for (;;) {
    const { rows } = await sql<typeof last & { needed: 1 | null }>`
      select at, ${key} as key, (select 1 from ${sql.table(of)} where id = ${id}) as needed from ${sql.table(table)}
      where at >= ${last.at} and at < ${before} and (at > ${last.at} or ${key} > ${last.key})
        and (${sql.join(sorts, sql` or `)})
      order by at, ${key} limit ${PAGE}`.execute(db);
    const gone = rows.flatMap((row) => (row.needed ? [] : [row.key]));
    if (gone.length > 0)
      yield (tx) => sql`delete from ${sql.table(table)} where ${key} in (${sql.join(gone)})`.execute(tx);
    if (rows.length < PAGE) return;
    last = rows.at(-1)!;
    await giveWay();
  }
}
