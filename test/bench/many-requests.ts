import { type Kysely, sql } from 'kysely';
import type { Tables } from '../../adapters/store/schema.ts';

const plan = (cluster: string) => ({
  command: 'ct stop',
  version: 1,
  cluster,
  target: { kind: 'guest', id: '101', vmid: 101, name: 'web' },
  title: 'Stop CT 101 web',
  intent: { note: 'A plan takes about a kilobyte. '.repeat(25) },
  ...{ guards: [], observations: [], risks: [], steps: [], reserves: [], locks: [] },
});

/**
 * Fills a store of format 7 or later with requests that are over, `r1` to `r<count>`, one a minute up to `until`. Each has
 * a vote, a button, a step, a card and a reply in its thread.
 */
export async function manyRequests(db: Kysely<Tables>, count: number, until: number, cluster = 'off'): Promise<void> {
  const json = (value: unknown) => sql.lit(JSON.stringify(value));
  const where = { platform: 'slack', channel: 'C1' };
  const [place, posted] = [json(where), json({ ...where, message: '1.1' })];
  const actor = json({ platform: 'slack', id: 'U1', name: 'Oscar' });
  const card = json({ title: 'CT 101 web is stopped', tone: 'good' });
  const at = sql`${sql.lit(until)} - cast(${sql.lit(count)} - n as bigint) * 60000`;
  for (const statement of [
    sql`with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${sql.lit(count)})
      insert into requests (id, state, cluster, command, action, risk, options_json, requester, actor_json, place_json,
        plan_json, fingerprint, created_at, expires_at, ended_at, note, left_json)
      select 'r' || n, case n % 10 when 0 then 'failed' when 1 then 'expired' else 'done' end, ${sql.lit(cluster)},
        'ct stop', 'ct.stop', 'routine', '{}', 'oscar', ${actor}, ${place}, ${json(plan(cluster))}, 'f1', ${at}, ${at},
        ${at}, '', '[]' from numbers`,
    sql`insert into votes (request, person, kind, fingerprint, actor_json, place_json, roles_json, typed, reason, at)
      select id, 'alice', 'approve', 'f1', ${actor}, ${place}, '[]', 0, '', created_at from requests`,
    sql`insert into buttons (ref, request, verb, fingerprint) select id || '-ok', id, 'approve', 'f1' from requests`,
    sql`insert into steps (request, n, name, says, state, note, sent, ours)
      select id, 0, 'stop', 'Stopping CT 101', 'done', '', 1, 1 from requests`,
    ...[sql`'card/' || id`, sql`'thread/' || id || '/0'`].map(
      (key) => sql`insert into messages (key, place_json, card_json, version, delivered, posted_json, sending, at)
        select ${key}, ${place}, ${card}, 1, 1, ${posted}, 1, created_at from requests`,
    ),
  ])
    await statement.execute(db);
}
