import type { Kysely } from 'kysely';
import { giveWay } from '../../src/core/give-way.ts';
import * as deliveries from './deliveries.ts';
import * as incidents from './incidents.ts';
import { leftovers } from './leftovers.ts';
import * as requests from './requests.ts';
import type { Tables } from './schema.ts';
import { withoutSync } from './transactions.ts';
import type { WriteGate } from './write-gate.ts';

/** Deletes what is old in small transactions, and gives way between them: SQLite blocks the process while it works. */

export interface Forgetting {
  readonly kind: 'sqlite' | 'postgres';
  readonly db: Kysely<Tables>;
  readonly gate: WriteGate;
}

/** Rows of a transaction. */
const AT_ONCE = { requests: 20, incidents: 50, deliveries: 500 } as const;
/** Transactions of one kind in an hour. What years have left takes many hours, since deadlines wait meanwhile. */
const MOST = 100;

async function bitByBit(size: number, forget: (most: number) => Promise<number>): Promise<void> {
  for (let done = 0; done < MOST && (await forget(size)) === size; done++) await giveWay();
}

export function forgetDeliveries({ kind, db }: Forgetting, before: number): Promise<void> {
  return bitByBit(AT_ONCE.deliveries, (most) => withoutSync(kind, db, (own) => deliveries.forget(own, before, most)));
}

/** With their messages and offers. */
export async function forgetEnded(
  { kind, db, gate }: Forgetting,
  of: 'requests' | 'incidents',
  before: number,
): Promise<void> {
  const forget = of === 'requests' ? requests.forget : incidents.forgetIncidents;
  await bitByBit(AT_ONCE[of], (most) => gate.asLeader((tx) => forget(tx, before, most)));
  for (const table of ['messages', 'offers'] as const) {
    let done = 0;
    for await (const remove of leftovers(db, kind, table, of, before)) {
      await gate.asLeader(remove);
      if (++done === MOST) break;
    }
  }
}
