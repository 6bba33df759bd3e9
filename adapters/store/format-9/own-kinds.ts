import type { Kysely } from 'kysely';
import type { AcceptedState } from '../../../src/core/alerts/exception-record.ts';
import { type Incident, isReadableSilence, SILENCE_RECORDS, type Silence } from '../../../src/core/alerts/incident.ts';
import { guestsWithProblem, openMembers } from '../../../src/core/alerts/members.ts';
import type { News, NewsKind } from '../../../src/core/alerts/news.ts';
import { stateOf } from '../../../src/core/alerts/problems.ts';
import { isReadableAlert } from '../../../src/core/alerts/unreadable-alerts.ts';
import { parseJson } from '../../../src/core/basics/json.ts';
import type { Tables } from '../schema.ts';

/** In format 8, three alerts had the kinds of others, and only their keys told them apart. */

const BORROWERS: readonly { key: RegExp; was: readonly string[]; bad: NewsKind; ok: NewsKind }[] = [
  {
    key: /^guest\/\d+\/backup-test$/,
    was: ['backup-verify-failed', 'backup-verify-finished'],
    bad: 'backup-test-failed',
    ok: 'backup-test-passed',
  },
  {
    key: /^backup-mounts$/,
    was: ['system-disk-left-out', 'system-disk-included'],
    bad: 'mount-not-backed-up',
    ok: 'mount-backed-up',
  },
  { key: /^guest\/\d+\/failover$/, was: ['ha-move-failing'], bad: 'ha-may-not-start', ok: 'ha-can-start' },
];

function ownKind<K extends string>(key: string, kind: K, isEnd = false): K | NewsKind {
  const borrower = BORROWERS.find((one) => one.key.test(key) && one.was.includes(kind));
  if (!borrower) return kind;
  return isEnd ? borrower.ok : borrower.bad;
}

const withOwnKind = (news: News): News => ({ ...news, kind: ownKind(news.incident, news.kind, news.phase === 'ends') });

export async function giveAlertsTheirOwnKinds(db: Kysely<Tables>): Promise<void> {
  const open = await renameInAlerts(db);
  await renameInSilences(db, open);
  for (const { cluster, untaken_json } of await db
    .selectFrom('watch_memory')
    .select(['cluster', 'untaken_json'])
    .execute()) {
    const changed = { untaken_json: renameInWaitingNews(untaken_json) };
    await db.updateTable('watch_memory').set(changed).where('cluster', '=', cluster).execute();
  }
  for (const { id, body_json } of await db.selectFrom('letters').select(['id', 'body_json']).execute())
    await db
      .updateTable('letters')
      .set({ body_json: renameInWaitingNews(body_json) })
      .where('id', '=', id)
      .execute();
}

function renameInWaitingNews(json: string): string {
  const value = parseJson(json);
  const isNews = (part: Partial<News> | null): part is News => typeof part?.incident === 'string' && 'kind' in part;
  return value === undefined ? json : JSON.stringify(value, (_name, part) => (isNews(part) ? withOwnKind(part) : part));
}

/** Returns the open alerts that it has changed, as they are now. */
async function renameInAlerts(db: Kysely<Tables>): Promise<Incident[]> {
  const mayHaveBorrowed = db
    .selectFrom('incidents')
    .select(['id', 'incident_json'])
    .where((e) => e.or(BORROWERS.flatMap(({ was }) => was).map((kind) => e('incident_json', 'like', `%${kind}%`))));
  const open: Incident[] = [];
  for (const { id, incident_json } of await mayHaveBorrowed.execute()) {
    const stored = parseJson(incident_json);
    if (!isReadableAlert(stored)) continue;
    const alert = renameInAlert(stored);
    await db
      .updateTable('incidents')
      .set({ incident_json: JSON.stringify(alert) })
      .where('id', '=', id)
      .execute();
    if (alert.state === 'open') open.push(alert);
  }
  return open;
}

/** A card may hold both a failed test and a failed verify job. It has the kind of the worse one. */
function renameInAlert(alert: Incident): Incident {
  const ofKind = alert.news.filter(({ kind, phase }) => kind === alert.kind && phase !== 'ends');
  const worst = ofKind.find(({ severity }) => severity === alert.severity) ?? ofKind[0];
  return {
    ...alert,
    kind: ownKind(worst?.incident ?? alert.key, alert.kind),
    news: alert.news.map(withOwnKind),
    muted: alert.muted?.map((mute) => ({
      ...mute,
      points: mute.points.map(renameInPoint),
      by: mute.by && renameInPoint(mute.by),
    })),
    escalations: alert.escalations?.map((one) => ({ ...one, points: one.points?.map(renameInPoint) })),
  };
}

/** What people were told is remembered as `KEY new KIND`, perhaps with a vmid. Under another name it would be told again. */
const renameInPoint = (point: string): string =>
  point.replace(/^(\S+) new (\S+)/, (_all, key: string, kind: string) => `${key} new ${ownKind(key, kind)}`);

type StoredSilence = Omit<Silence, 'until'>;

async function renameInSilences(db: Kysely<Tables>, open: readonly Incident[]): Promise<void> {
  for (const row of await db.selectFrom('books').selectAll().where('shelf', '=', SILENCE_RECORDS).execute()) {
    const stored = parseJson(row.value_json);
    if (!isReadableSilence(stored)) continue;
    const { accepted, ...rest } = stored as StoredSilence;
    const silence = {
      ...rest,
      accepted: accepted?.map((state) => ({ ...state, kind: ownKind(state.key, state.kind) })),
    };
    const record = db.updateTable('books').where('shelf', '=', row.shelf).where('key', '=', row.key);
    await record.set({ value_json: JSON.stringify(silence) }).execute();

    const carried = carryOver(silence, open);
    if (!carried) continue;
    // The records of one silence share its id, and end together.
    const added = { ...row, key: `${row.key}/carried-over`, value_json: JSON.stringify(carried) };
    await db
      .insertInto('books')
      .values(added)
      .onConflict((c) => c.doNothing())
      .execute();
  }
}

/** A silence by the old kind no longer covers these alerts. This one names those that it hides now, and no others. */
function carryOver({ kind, ...silence }: StoredSilence, open: readonly Incident[]): StoredSilence | undefined {
  // No silence by kind has ever covered a guest that HA may not start.
  if (kind !== 'backup-verify-failed' && kind !== 'system-disk-left-out') return undefined;
  if (silence.storage ?? silence.datastore ?? silence.job) return undefined;
  const isCovered = (news: News) =>
    ownKind(news.incident, kind) !== kind &&
    (silence.node === undefined || silence.node === news.node) &&
    (silence.vmid === undefined || guestsWithProblem(news).some(({ vmid }) => vmid === silence.vmid));
  const accepted = open
    .filter(({ cluster }) => cluster === silence.cluster)
    .flatMap((alert) =>
      openMembers(alert)
        .filter(isCovered)
        .flatMap((news): readonly AcceptedState[] => {
          // If the problem has grown since the silence was set, it was posted, and stays so.
          const seen = silence.accepted?.filter(({ key }) => key === news.incident) ?? [];
          return seen.length > 0 ? seen : [{ ...stateOf(news), declared: 'typed', alert: alert.id }];
        }),
    );
  return accepted.length > 0
    ? { ...silence, alerts: [...new Set(accepted.map(({ key }) => key))], accepted }
    : undefined;
}
