import { type Kysely, sql } from 'kysely';
import type { Tables } from './schema.ts';

/** Requests and votes are counted in the transaction that changes them, so that nobody has to read all rows. */

type Counted = Pick<Tables['requests'], 'cluster' | 'command' | 'state'>;

/** `sign` is 1 for requests that were added, and -1 for those that were removed. */
export async function adjustRequestCounts(
  tx: Kysely<Tables>,
  requests: readonly Counted[],
  sign: 1 | -1,
): Promise<void> {
  const groups = Map.groupBy(requests, ({ cluster, command, state }) => JSON.stringify([cluster, command, state]));
  for (const group of groups.values()) {
    const { cluster, command, state } = group[0]!; // Map.groupBy makes no empty groups.
    const count = sign * group.length;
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

export async function adjustVoteCounts(
  tx: Kysely<Tables>,
  votes: readonly { kind: string }[],
  sign: 1 | -1,
): Promise<void> {
  // The rows are always locked in the same order, so that two transactions cannot deadlock.
  for (const [kind, group] of Map.groupBy(votes.map((vote) => vote.kind).sort(), String)) {
    const count = sign * group.length;
    await tx
      .insertInto('vote_counts')
      .values({ kind, count })
      .onConflict((c) => c.column('kind').doUpdateSet((e) => ({ count: e('vote_counts.count', '+', count) })))
      .execute();
  }
}

/**
 * Counts the rows themselves when a process takes the lead, because an older Bascule, or its backup, wrote without
 * counting. Others may write meanwhile.
 */
export async function recountRequestsAndVotes(db: Kysely<Tables>, kind: 'sqlite' | 'postgres'): Promise<void> {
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
