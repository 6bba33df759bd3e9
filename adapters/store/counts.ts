import { type Kysely, sql } from 'kysely';
import type { Tables } from './schema.ts';

/** How many requests and votes there are. Counted in the transaction that changes them, so that nobody reads them all. */

type Counted = Pick<Tables['requests'], 'cluster' | 'command' | 'state'>;

/** `sign`: 1 for those that came, -1 for those that went. */
export async function countRequests(tx: Kysely<Tables>, requests: readonly Counted[], sign: 1 | -1): Promise<void> {
  const groups = Map.groupBy(requests, ({ cluster, command, state }) => JSON.stringify([cluster, command, state]));
  for (const same of groups.values()) {
    const { cluster, command, state } = same[0]!;
    const count = sign * same.length;
    await tx
      .insertInto('request_counts')
      .values({ cluster, command, state, count })
      .onConflict((c) =>
        c
          .columns(['cluster', 'command', 'state'])
          .doUpdateSet((e) => ({ count: e('request_counts.count', '+', count) })),
      )
      .execute();
  }
}

export async function countVotes(tx: Kysely<Tables>, votes: readonly { kind: string }[], sign: 1 | -1): Promise<void> {
  // Always in one order: two transactions must not wait for each other.
  for (const [kind, same] of Map.groupBy(votes.map((vote) => vote.kind).sort(), String)) {
    const count = sign * same.length;
    await tx
      .insertInto('vote_counts')
      .values({ kind, count })
      .onConflict((c) => c.column('kind').doUpdateSet((e) => ({ count: e('vote_counts.count', '+', count) })))
      .execute();
  }
}

/**
 * From the rows themselves, for whoever takes the lead: an older Bascule, or its backup, wrote without counting. Others
 * may write meanwhile.
 */
export async function countAnew(db: Kysely<Tables>, kind: 'sqlite' | 'postgres'): Promise<void> {
  for (const [counts, rows, columns] of [
    [sql`request_counts`, sql`requests`, sql`command, cluster, state`],
    [sql`vote_counts`, sql`votes`, sql`kind`],
  ])
    await db.transaction().execute(async (tx) => {
      if (kind === 'postgres') await sql`lock table ${counts} in exclusive mode`.execute(tx);
      await sql`delete from ${counts}`.execute(tx);
      await sql`insert into ${counts} (${columns}, count)
        select ${columns}, count(*) from ${rows} group by ${columns}`.execute(tx);
    });
}
