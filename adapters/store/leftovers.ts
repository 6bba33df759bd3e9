import { type Kysely, sql } from 'kysely';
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

/** A few at a time, so that the first time after years holds nobody up. */
const AT_ONCE = 2000;

/** Those that were made before `before`. */
export async function forgetLeftovers(
  tx: Kysely<Tables>,
  kind: 'sqlite' | 'postgres',
  of: keyof typeof SORTS,
  before: number,
): Promise<void> {
  for (const table of ['messages', 'offers'] as const) {
    const [key, name] = [sql.ref(COLUMNS[table].key), sql.ref(COLUMNS[table].name)];
    const rest = sql`substr(${name}, instr(${name}, '/') + 1)`;
    const id =
      kind === 'postgres' ? sql`split_part(${name}, '/', 2)` : sql`substr(${rest}, 1, instr(${rest} || '/', '/') - 1)`;
    // Written out, or the partial indexes are not used.
    const sorts = SORTS[of][table].map((sort) => sql`${name} like ${sql.lit(`${sort}/%`)}`);
    await sql`delete from ${sql.table(table)} where ${key} in (
      select ${key} from ${sql.table(table)}
      where at < ${before} and (${sql.join(sorts, sql` or `)})
        and not exists (select 1 from ${sql.table(of)} where id = ${id})
      order by at limit ${AT_ONCE})`.execute(tx);
  }
}
