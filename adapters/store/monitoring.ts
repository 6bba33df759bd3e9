import type { Kysely } from 'kysely';
import type { QueuedWebhook, StoredMonitoring } from '../../src/core/alerts/news.ts';
import { isReadableNews } from '../../src/core/alerts/unreadable-alerts.ts';
import { parseJson } from '../../src/core/basics/json.ts';
import { toMs } from '../../src/core/basics/time-units.ts';
import { packJson, unpackJson } from './packed-json.ts';
import { storableText, type Tables } from './schema.ts';

/**
 * This file stores the queued webhooks, and one row for each cluster with what monitoring remembers and the news that
 * is not posted yet.
 */

export async function loadMonitoring(db: Kysely<Tables>, cluster: string): Promise<StoredMonitoring | undefined> {
  const row = await db
    .selectFrom('watch_memory')
    .selectAll()
    .where('cluster', '=', storableText(cluster))
    .executeTakeFirst();
  if (!row) return undefined;
  // Monitoring reports a memory without a version as unreadable, and starts without it.
  const memory = await unpackJson(row.memory_json).catch(() => ({}));
  const untaken = parseJson(row.untaken_json);
  // The memory takes these news for told. Without it, the detectors find their problems again.
  if (!Array.isArray(untaken) || !untaken.every(isReadableNews)) return { at: Number(row.at), memory: {}, untaken: [] };
  return { at: Number(row.at), memory, untaken };
}

/**
 * Packing takes many turns of the event loop in a large cluster, so the row is made before the transaction that others
 * wait for.
 */
export async function toMonitoringRow(cluster: string, { at, memory, untaken }: StoredMonitoring) {
  return {
    cluster: storableText(cluster),
    at,
    memory_json: await packJson(memory),
    untaken_json: JSON.stringify(untaken),
  };
}

export async function saveMonitoring(db: Kysely<Tables>, row: Tables['watch_memory']) {
  await db
    .insertInto('watch_memory')
    .values(row)
    .onConflict((c) =>
      c.column('cluster').doUpdateSet((e) => ({
        at: row.at,
        memory_json: e.ref('excluded.memory_json'),
        untaken_json: row.untaken_json,
      })),
    )
    .execute();
}

export async function markNewsTaken(db: Kysely<Tables>, cluster: string): Promise<void> {
  await db
    .updateTable('watch_memory')
    .set({ untaken_json: '[]' })
    .where('cluster', '=', storableText(cluster))
    .execute();
}

export async function queueWebhook(
  db: Kysely<Tables>,
  { key, observation }: QueuedWebhook,
  limit: number,
): Promise<'kept' | 'known' | 'full'> {
  const waiting = await db
    .selectFrom('hints')
    .select((e) => e.fn.countAll().as('count'))
    .executeTakeFirst();
  if (Number(waiting?.count ?? 0) >= limit) return 'full';
  const { numInsertedOrUpdatedRows } = await db
    .insertInto('hints')
    .values({
      key: storableText(key),
      at: Math.round(toMs(observation.at)),
      observation_json: JSON.stringify(observation),
    })
    .onConflict((c) => c.doNothing())
    .executeTakeFirst();
  return Number(numInsertedOrUpdatedRows ?? 0) > 0 ? 'kept' : 'known';
}

export async function nextWebhook(db: Kysely<Tables>): Promise<QueuedWebhook | undefined> {
  const row = await db.selectFrom('hints').selectAll().orderBy('at').orderBy('key').limit(1).executeTakeFirst();
  return row && { key: row.key, observation: JSON.parse(row.observation_json) };
}

export async function forgetWebhook(db: Kysely<Tables>, key: string): Promise<void> {
  await db.deleteFrom('hints').where('key', '=', storableText(key)).execute();
}
