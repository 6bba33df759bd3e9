import type { Kysely } from 'kysely';
import { giveWay } from '../../src/core/waiting/give-way.ts';
import * as deliveries from './deliveries.ts';
import * as incidents from './incidents.ts';
import { findOrphanedRows } from './orphaned-rows.ts';
import * as requests from './requests.ts';
import type { Tables } from './schema.ts';
import { withoutSync } from './transactions.ts';
import type { WriteGate } from './write-gate.ts';

/** Deletes what is old in small transactions, and gives way between them: SQLite blocks the process while it works. */

export interface RetentionContext {
  readonly kind: 'sqlite' | 'postgres';
  readonly db: Kysely<Tables>;
  readonly gate: WriteGate;
}

const ROWS_PER_TRANSACTION = { requests: 20, incidents: 50, deliveries: 500 } as const;
/**
 * Each hourly cleanup makes at most this many transactions of one kind, because deadlines wait while it runs. A backlog
 * of years therefore takes many hours.
 */
const MAX_TRANSACTIONS = 100;

async function deleteInBatches(size: number, forget: (limit: number) => Promise<number>): Promise<void> {
  for (let transactions = 0; transactions < MAX_TRANSACTIONS; transactions++) {
    const deleted = await forget(size);
    if (deleted !== size) return;
    await giveWay();
  }
}

export function forgetDeliveries({ kind, db }: RetentionContext, before: number): Promise<void> {
  return deleteInBatches(ROWS_PER_TRANSACTION.deliveries, (limit) =>
    withoutSync(kind, db, (connection) => deliveries.deleteOldDeliveries(connection, before, limit)),
  );
}

/** Deletes the requests or incidents that ended before `before`, with their messages and offers. */
export async function forgetEnded(
  { kind, db, gate }: RetentionContext,
  owner: 'requests' | 'incidents',
  before: number,
): Promise<void> {
  const forget = owner === 'requests' ? requests.deleteEndedRequests : incidents.forgetIncidents;
  await deleteInBatches(ROWS_PER_TRANSACTION[owner], (limit) => gate.asLeader((tx) => forget(tx, before, limit)));
  for (const table of ['messages', 'offers'] as const) {
    let transactions = 0;
    for await (const deleteOrphans of findOrphanedRows(db, kind, table, owner, before)) {
      await gate.asLeader(deleteOrphans);
      if (++transactions === MAX_TRANSACTIONS) break;
    }
  }
}
