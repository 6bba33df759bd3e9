import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Incident } from '../../../../../src/core/alerts/incident.ts';
import { DAY, HOUR } from '../../../../../src/core/basics/time-units.ts';
import { readUpid } from '../../../../../src/core/pve/upid.ts';
import { incidentEnding } from '../../../../../src/incidents/grouping/ending.ts';
import { groupNews } from '../../../../../src/incidents/grouping/grouping.ts';
import { backupsWithMissingChunks, pbsDetector } from '../../../../../src/monitoring/detectors/backup-server/index.ts';
import { memoryOf } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { gistOf, PlainDetectorDriver } from '../../detector-driver.ts';
import { Timeline } from '../../timeline.ts';

/** Monitoring reads the answers of a real Backup Server. */

const PBS = { via: 'pbs:vault' };
const TASKS = '/nodes/localhost/tasks';
const recorded = (name: string) =>
  JSON.parse(
    readFileSync(new URL(`../../../../fixtures/recordings/backup-server/${name}.json`, import.meta.url), 'utf8'),
  );

function taskOfLog(name: string, status: string) {
  const watch = new PlainDetectorDriver();
  const { endpoint, data } = recorded(name);
  const upid = decodeURIComponent(endpoint.split('/')[4]);
  const at = readUpid(upid)!.start + 1;
  const see = () =>
    [...watch.sees(TASKS, [{ upid, status, endtime: at }], at, PBS), ...watch.sees(endpoint, data, at, PBS)].at(-1)!;
  return { watch, upid, at, see };
}

test.each([
  ['log-gc-missing-chunk', 'WARNINGS: 1', 'error', /DAMAGED.*\n.*ns\/off\/ct\/117.*\n.*non-existent chunk/],
  ['log-prune-cannot-delete', 'WARNINGS: 1', 'warning', /Failed to remove dir.*Permission denied/],
  ['log-pull-local-owner', 'sync failed with some errors.', 'error', /owner check failed.*also ct\/101/],
  ['log-push-skips-foreign-group', 'WARNINGS: 1', 'warning', /ct\/102 skipped - not owned by remote user/i],
  ['log-verify-crashed-backup', 'verification failed - please check the log', 'error', /ct\/102\/2026-12-30T22:13:27Z/],
  ['log-pull-server-killed', 'unknown', 'error', /cut off without a result/],
])('the alert of %s gives the reason', (name, status, severity, text) => {
  expect(taskOfLog(name, status).see()).toMatchObject({ severity, text: expect.stringMatching(text) });
});

test.each([
  ['log-push-during-backup', 'Sync failed with some errors!', /ct\/101 failed - a backup was in use/i],
  ['log-push-meets-upload', 'Sync failed with some errors!', /ct\/102 failed - a backup was in use/i],
  ['log-prune-during-restore', 'WARNINGS: 1', /ct\/101\/2026-12-30T22:22:28Z was in use/],
])('%s is posted only if no run has succeeded a day later', (name, status, text) => {
  const { watch, at, see } = taskOfLog(name, status);
  const { endpoint, data } = recorded(name);
  see();
  watch.sees(TASKS, [], at + DAY, PBS);
  expect(watch.news).toEqual([]);
  expect(watch.sees(TASKS, [], at + DAY + 2 * HOUR, PBS)).toMatchObject([{ phase: 'opens' }]);
  expect(watch.sees(endpoint, data, at + DAY + 2 * HOUR, PBS)[0]?.text).toMatch(text);
});

test('a pull that has run for a week is posted, although the list of tasks leaves it out', () => {
  const watch = new PlainDetectorDriver();
  for (const at of [1_799_274_000, 1_799_274_600])
    for (const { endpoint, data } of ['tasks-sync', 'sync-jobs'].map((list) => recorded(`${list}-running-for-a-week`)))
      watch.sees(endpoint, data, at, PBS);
  expect(gistOf(watch.news)).toEqual(['backup-server-job-late error opens']);
  expect(watch.news[0]?.text).toMatch(/^Sync HANGS: datastore copy from offsite\/main\n.*since Thu 31 Dec 10:18/);
});

test('a pull that succeeds without seeing any group is posted', () => {
  const { watch, upid, at } = taskOfLog('log-pull-sees-no-groups', 'OK');
  const { endpoint, data } = recorded('log-pull-sees-no-groups');
  const [job] = recorded('sync-jobs-running-for-a-week').data;
  const row = { ...job, 'last-run-upid': upid, 'last-run-state': 'OK', 'last-run-endtime': at };
  expect(watch.sees('/admin/sync?sync-direction=all', [row], at, PBS)).toEqual([]);
  expect(watch.sees(endpoint, data, at, PBS)[0]?.text).toMatch(/^Sync copies NOTHING: datastore copy/);
});

test('a sync that fails, works and fails again for the same reason has an open alert', () => {
  const watch = new PlainDetectorDriver();
  const tasks = recorded('tasks-sync-fails-works-fails').data;
  const incidents = new Map<string, Incident>();
  const states = recorded('webhooks-sync-fails-works-fails').map((mail: { timestamp: number }, index: number) => {
    const at = mail.timestamp + 1;
    const news = [
      ...watch.sees('/hooks/pbs/vault', mail, at, PBS),
      ...watch.sees(TASKS, tasks.slice(2 - index), at, PBS),
    ];
    for (const incident of groupNews([...incidents.values()], news, at * 1000).changed)
      incidents.set(incident.id, incident);
    return [...incidents.values()].map((incident) => incidentEnding(incident) ?? 'open');
  });
  expect(states).toEqual([['open'], ['resolved'], ['resolved', 'open']]);
});

test('details that arrive after the end of an alert leave it resolved', () => {
  const { watch, upid, at, see } = taskOfLog('log-pull-unreachable', 'connection refused');
  const details = see();
  const success = { upid: upid.replace(/:6B3(?=\w{5}:syncjob)/, ':6B4'), status: 'OK', endtime: at + 20 * DAY };
  const news = [watch.news[0]!, ...watch.sees(TASKS, [success], at + 20 * DAY, PBS), details];
  expect(groupNews([], news, 0).changed.map(incidentEnding)).toEqual(['resolved']);
});

test.each(['before', 'after'])(
  'a mail of success %s the task hides no missing chunk, and a clean run ends it',
  (order) => {
    const { watch, upid, at, see } = taskOfLog('log-gc-missing-chunk', 'WARNINGS: 1');
    const mail = recorded('webhooks').find(({ title }: { title: string }) => title.startsWith('Garbage'));
    const hear = () => watch.sees('/hooks/pbs/vault', { ...mail, timestamp: at + 1 }, at + 1, PBS);
    if (order === 'before') expect(hear()).toHaveLength(1);
    see();
    if (order === 'after') expect(hear()).toEqual([]);
    const damaged = () => backupsWithMissingChunks(memoryOf(watch.memory.parts, pbsDetector));
    expect(damaged()).toEqual([
      {
        server: 'vault',
        datastore: 'main',
        namespace: 'off',
        name: 'ct/117/2026-12-29T06:13:56Z',
        foundAt: expect.any(Number),
      },
    ]);
    const clean = { upid: upid.replace('6B340A77', '6B341A77'), status: 'OK', endtime: at + 5000 };
    expect(gistOf(watch.sees(TASKS, [clean], at + 5000, PBS))).toEqual(['datastore-gc-finished info ends']);
    expect(damaged()).toEqual([]);
  },
);

test('a damaged backup is not gone for a token that lists only its own', () => {
  const { watch, at, see } = taskOfLog('log-verify-corrupt', 'verification failed - please check the log for details');
  see();
  const listWith = (privilege: string) => {
    watch.sees('/access/permissions', { '/': { [privilege]: true } }, at, PBS);
    const namespaces = watch.sees('/admin/datastore/main/namespace', [{ ns: '' }], at, PBS);
    return [...namespaces, ...watch.sees('/admin/datastore/main/snapshots?ns=off', [], at, PBS)];
  };
  expect(listWith('Datastore.Backup')).toEqual([]);
  expect(listWith('Datastore.Audit')).toMatchObject([{ phase: 'ends', unseen: true }]);
});

test.each([
  ['usage-full-ext4', ['storage-full critical opens']],
  ['sync-jobs-with-remote-audit', ['backup-sync-failed error opens', 'backup-sync-failed error opens']],
  ['prune-jobs', ['datastore-prune-failed warning opens']],
  ['verify-jobs', []],
  ['snapshots-verify-failed', ['backup-verify-failed error opens']],
  ['snapshots-after-crash', []],
])('%s alone raises %j, once', (name, alerts) => {
  const { endpoint, data } = recorded(name);
  const watch = new PlainDetectorDriver();
  expect([0, 600, 1200].flatMap((later) => gistOf(watch.sees(endpoint, data, 1_799_100_000 + later, PBS)))).toEqual(
    alerts,
  );
});

test('damage that a list shows before its task has ended is one alert', () => {
  const { watch, at, see } = taskOfLog('log-verify-corrupt', 'verification failed - please check the log for details');
  const { endpoint, data } = recorded('snapshots-verify-failed');
  expect(watch.sees(endpoint, data, at - 1, PBS)[0]?.text).toContain('1 backup damaged: ns/off/ct/104/');
  expect(see().text).toContain('2 backups damaged: ns/off/ct/117/');
  expect(new Set(watch.news.map(({ incident }) => incident))).toEqual(new Set(['pbs/vault/main/verify/v-1']));
  expect(watch.sees('/admin/datastore/main/snapshots?ns=off', [], at + 1, PBS)).toMatchObject([
    { phase: 'ends', unseen: true },
  ]);
});

test('host backups are unknown, not missing, until they were listed with the rights', () => {
  const watch = new PlainDetectorDriver();
  watch.limits = { ...watch.limits, systems: { ...watch.limits.systems, hasPbs: true } };
  let at = 1_799_100_000;
  function stateAfter(endpoint: string, data: unknown, more = {}) {
    at += 60;
    watch.sees(endpoint, data, at, more);
    watch.waits(at);
    return systemReports(watch.memory.parts).find(({ title }) => /backups/i.test(title))?.state;
  }
  stateAfter('/cluster/status', new Timeline().status('ovh1'));
  stateAfter('/storage', [{ storage: 'local', type: 'dir' }]);
  stateAfter('/access/permissions', {}, PBS);
  expect(stateAfter('pbs:hosts', [])).toBe('partly unknown');
  expect(stateAfter('/access/permissions', { '/': { 'Datastore.Audit': true } }, PBS)).toBe('partly unknown');
  expect(stateAfter('pbs:hosts', [])).toContain('none found of /etc/pve');
});
