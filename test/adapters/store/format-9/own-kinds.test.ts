import { expect, onTestFinished, test } from 'vitest';
import { listStoredIncidents, saveIncident } from '../../../../adapters/store/incidents.ts';
import { keptRecords } from '../../../../adapters/store/kept-records.ts';
import { migrate } from '../../../../adapters/store/migrations.ts';
import { loadMonitoring } from '../../../../adapters/store/monitoring.ts';
import { openSqlite } from '../../../../adapters/store/sqlite.ts';
import { applyExceptions } from '../../../../src/core/alerts/exceptions.ts';
import { type Incident, readActiveSilences, type Silence } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { stateOf } from '../../../../src/core/alerts/problems.ts';
import { openIncident } from '../../../../src/incidents/grouping/grouping.ts';
import { currentPoints, namesOf } from '../../../../src/incidents/grouping/points.ts';
import { nodeLost } from '../sample-records.ts';

const said = (more: Partial<News>): News => ({ ...nodeLost, node: undefined, severity: 'warning', at: 1, ...more });
const failedTest = (vmid: number) =>
  said({ kind: 'backup-verify-failed', incident: `guest/${vmid}/backup-test`, guest: { vmid } });
const mounts = (...vmids: number[]) =>
  said({
    kind: 'system-disk-left-out',
    incident: 'backup-mounts',
    guests: vmids.map((vmid) => ({ vmid })),
    parts: vmids.map((vmid) => `${vmid}/mp0`),
  });
const WEAK = said({ kind: 'ha-move-failing', incident: 'guest/1/failover', guest: { vmid: 1 } });
const VERIFY_JOB = said({ kind: 'backup-verify-failed', incident: 'pbs/main/verify', severity: 'error' });
const alertOf = (first: News, ...others: News[]): Incident => ({
  ...openIncident([], first, 1000),
  news: [first, ...others],
});

async function migrated(alert: Incident, subject?: Partial<Silence>) {
  const db = openSqlite(':memory:');
  onTestFinished(() => db.destroy());
  await migrate(db, 'sqlite', 8);
  await saveIncident(db, alert);
  const waiting = { cluster: 'off', at: 1, memory_json: '{}', untaken_json: JSON.stringify(alert.news) };
  await db.insertInto('watch_memory').values(waiting).execute();
  const value_json = JSON.stringify({ id: 's1', cluster: 'off', reason: '', by: 'oscar', ...subject });
  if (subject)
    await db.insertInto('books').values({ shelf: 'silences', key: 's1', value_json, run: 'r', at: 5000 }).execute();
  await migrate(db);
  const silences = await readActiveSilences({ entries: (shelf) => keptRecords(db, shelf) }, 'off', 6000);
  const exceptions = silences.map((one) => ({ ...one, source: 'silence', since: 5000 }) as const);
  return {
    alert: (await listStoredIncidents(db, {}))[0]!,
    waiting: (await loadMonitoring(db, 'off'))?.untaken,
    carriedOver: silences.flatMap(({ alerts = [] }) => alerts),
    hides: (other: Incident) => applyExceptions(exceptions, other) !== undefined,
  };
}

test.each([
  ['a failed test', failedTest(1), 'backup-test-failed'],
  ['a forgotten mount point', mounts(1), 'mount-not-backed-up'],
  ['a guest that HA may not start', WEAK, 'ha-may-not-start'],
  ['a failed verify job', VERIFY_JOB, 'backup-verify-failed'],
  ['a move that fails', { ...WEAK, incident: 'ha/ct:1/move' }, 'ha-move-failing'],
])('%s gets its kind in the alert, in what people were told, and in news that wait', async (_what, news, kind) => {
  const before = alertOf(news);
  const muted = [{ reason: 'recurring', points: namesOf(currentPoints(before)) }] as const;
  const { alert, waiting } = await migrated({ ...before, muted });
  expect(alert).toMatchObject({ kind, news: [{ kind }], muted: [{ points: namesOf(currentPoints(alert)) }] });
  expect(waiting).toMatchObject([{ kind }]);
});

test('a card with a failed test and a failed verify job keeps the kind of the worse one', async () => {
  const { alert } = await migrated({ ...alertOf(failedTest(1), VERIFY_JOB), severity: 'error' });
  expect([alert, ...alert.news].map(({ kind }) => kind)).toEqual([
    'backup-verify-failed',
    'backup-test-failed',
    'backup-verify-failed',
  ]);
});

const seen = (news: News, declared: 'typed' | 'once') => [{ ...stateOf(news), declared, alert: 'a' }];
const accepting = (news: News) => ({ alerts: [news.incident], accepted: seen(news, 'once') });

test.each<[string, News, Partial<Silence>, boolean]>([
  ['an accepted test', failedTest(1), accepting(failedTest(1)), true],
  ['an accepted mount point', mounts(1), accepting(mounts(1)), true],
  ['an accepted guest of HA', WEAK, accepting(WEAK), true],
  ['a test under a silence of its old kind', failedTest(1), { kind: 'backup-verify-failed' }, true],
  ['a test under that of its guest', failedTest(1), { kind: 'backup-verify-failed', vmid: 1 }, true],
  ['a test under that of another guest', failedTest(1), { kind: 'backup-verify-failed', vmid: 2 }, false],
  ['a test under that of a server', failedTest(1), { kind: 'backup-verify-failed', storage: 'pbs:main' }, false],
  ['a test under that of another cluster', failedTest(1), { kind: 'backup-verify-failed', cluster: 'far' }, false],
  ['mount points under their old kind', mounts(1, 2), { kind: 'system-disk-left-out' }, true],
  [
    'more mount points than were silenced',
    mounts(1, 2),
    { kind: 'system-disk-left-out', accepted: seen(mounts(1), 'typed') },
    false,
  ],
  ['a guest of HA under its old kind', WEAK, { kind: 'ha-move-failing' }, false],
])('%s is as hidden as it was', async (_what, news, subject, isHidden) => {
  const { alert, hides } = await migrated(alertOf(news), subject);
  expect(hides(alert)).toBe(isHidden);
});

test.each<[string, Partial<Silence>, number[]]>([
  ['of all guests', {}, [1, 2]],
  ['of one guest', { vmid: 2 }, [2]],
  ['of a guest without an alert', { vmid: 3 }, []],
  ['of one node', { node: 'ovh1' }, [1]],
  ['of a datastore', { datastore: 'main' }, []],
  ['of a job', { job: 'verify' }, []],
])('a silence %s is carried over only to the tests that it hid', async (_what, subject, vmids) => {
  const alert = alertOf({ ...failedTest(1), node: 'ovh1' }, { ...failedTest(2), node: 'ovh2' });
  const { carriedOver } = await migrated(alert, { kind: 'backup-verify-failed', ...subject });
  expect(carriedOver).toEqual(vmids.map((vmid) => failedTest(vmid).incident));
});

test('a silence by the old kind still hides verify jobs, but no test or mount point that comes later', async () => {
  const ofTests = await migrated(alertOf(failedTest(1)), { kind: 'backup-verify-failed' });
  expect(ofTests.hides(alertOf(VERIFY_JOB))).toBe(true);
  expect(ofTests.hides(alertOf({ ...failedTest(2), kind: 'backup-test-failed' }))).toBe(false);
  const ofMounts = await migrated(alertOf(mounts(1)), { kind: 'system-disk-left-out' });
  expect(ofMounts.hides(alertOf({ ...mounts(1, 2), kind: 'mount-not-backed-up' }))).toBe(false);
});
