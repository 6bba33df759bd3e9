import type { Kysely } from 'kysely';
import type { Incident, IncidentFilter } from '../../src/core/alerts/incident.ts';
import { readStoredAlert, withUntypedNews } from '../../src/core/alerts/stored-news.ts';
import { isReadableAlert, standInForAlert } from '../../src/core/alerts/unreadable-alerts.ts';
import { parseJson } from '../../src/core/basics/json.ts';
import { storableText, type Tables } from './schema.ts';

/** Each incident is stored whole as JSON, beside the columns that it is searched by. */

function toIncident(row: Tables['incidents']): Incident {
  const value = parseJson(row.incident_json);
  if (!isReadableAlert(value)) {
    const state = row.state === 'resolved' ? 'resolved' : 'open';
    return standInForAlert({
      id: row.id,
      cluster: row.cluster,
      state,
      openedAt: row.opened_at,
      changedAt: row.changed_at,
    });
  }
  const { hasTypedCommands, ...stored }: Incident & { hasTypedCommands?: true } = value;
  const incident = readStoredAlert(stored);
  return hasTypedCommands ? incident : withUntypedNews(incident);
}

/** The newest incidents come first. */
export async function listStoredIncidents(
  db: Kysely<Tables>,
  { cluster, kind, states, since, limit }: IncidentFilter,
): Promise<readonly Incident[]> {
  let query = db.selectFrom('incidents').selectAll().orderBy('opened_at', 'desc').orderBy('id');
  if (limit !== undefined) query = query.limit(limit);
  if (cluster !== undefined) query = query.where('cluster', '=', storableText(cluster));
  if (kind !== undefined) query = query.where('incident_json', 'like', `%"kind":${JSON.stringify(kind)}%`);
  if (states !== undefined) query = query.where('state', 'in', states);
  if (since !== undefined) query = query.where('changed_at', '>=', since);
  return (await query.execute()).map(toIncident);
}

export async function readStoredIncident(db: Kysely<Tables>, id: string): Promise<Incident | undefined> {
  const row = await db.selectFrom('incidents').selectAll().where('id', '=', storableText(id)).executeTakeFirst();
  return row && toIncident(row);
}

export async function saveIncident(db: Kysely<Tables>, incident: Incident): Promise<void> {
  const row = {
    id: storableText(incident.id),
    cluster: storableText(incident.cluster),
    state: incident.state,
    opened_at: incident.openedAt,
    changed_at: incident.changedAt,
    incident_json: JSON.stringify({ ...incident, hasTypedCommands: true }),
  };
  await db
    .insertInto('incidents')
    .values(row)
    .onConflict((c) => c.column('id').doUpdateSet(row))
    .execute();
}

/** Deletes resolved incidents that have not changed since `before`, and resolves to their number. */
export async function forgetIncidents(db: Kysely<Tables>, before: number, limit: number): Promise<number> {
  const expired = db
    .selectFrom('incidents')
    .select('id')
    .where('state', '=', 'resolved')
    .where('changed_at', '<', before);
  const { numDeletedRows } = await db
    .deleteFrom('incidents')
    .where('id', 'in', expired.limit(limit))
    .executeTakeFirst();
  return Number(numDeletedRows);
}
