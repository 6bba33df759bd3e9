import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readRecording, replay } from '../../../../../src/cli/replay.ts';
import type { Incident } from '../../../../../src/core/alerts/incident.ts';
import { DAY, HOUR } from '../../../../../src/core/basics/time-units.ts';
import { incidentEnding } from '../../../../../src/incidents/grouping/ending.ts';
import { groupNews } from '../../../../../src/incidents/grouping/grouping.ts';
import { readDetectorMemory } from '../../../../../src/monitoring/stored-memory/index.ts';
import { DetectorDriver, gistOf, PlainDetectorDriver } from '../../detector-driver.ts';
import { recorded, TASKS, taskOfLog, VAULT } from './recorded-answers.ts';
import { withJob } from './scheduled-job.ts';
import { answeringServer, NOW, PBS, task } from './task-lists.ts';

test('a job that works again ends its card', () => {
  const watch = new DetectorDriver();
  const rows = [task('syncjob', 'a:b:c::s', 'timeout')];
  watch.sees('/nodes/localhost/tasks', rows, NOW, PBS);
  const next = task('syncjob', 'a:b:c::s', 'OK', NOW + 86_400);
  expect(gistOf(watch.sees('/nodes/localhost/tasks', [next, ...rows], NOW + 87_000, PBS))).toEqual([
    'backup-sync-finished info ends',
  ]);
});

test.each([
  ['verify', ['opens Verification FAILED: datastore backups']],
  ['verifynew', ['opens Verification FAILED: datastore backups']],
  ['sync', ['opens Sync FAILED: datastore backups with offsite']],
  ['order', ['opens Garbage collection FAILED: datastore backups']],
  ['order2', []],
])('no other run ends the alert of the recording %s', (name, alerts) => {
  const text = readFileSync(
    new URL(`../../../../fixtures/recordings/backup-server-tasks/${name}.json`, import.meta.url),
    'utf8',
  );
  const news = [...replay(readRecording(text, name))].filter(({ phase }) => phase !== 'note');
  expect(news.map(({ phase, text }) => `${phase} ${text.split('\n')[0]!}`)).toEqual(alerts);
});

test('a verification that was aborted and found nothing is over when its job runs through', () => {
  const pbs = answeringServer();
  pbs.ran(task('verificationjob', 'backups:v-1', 'verification failed - job aborted'));
  expect(pbs.ran(task('verificationjob', 'backups:v-2', 'OK', NOW))).toEqual([]);
  expect(pbs.ran(task('verificationjob', 'backups:v-1', 'OK', NOW + DAY))).toEqual([
    'ends Verification OK: datastore backups',
  ]);
});

test('two prune jobs of one namespace are told apart by their logs', () => {
  const pbs = answeringServer();
  pbs.ran(task('prunejob', 'backups', 'EIO'));
  pbs.logs("prune job 'daily'");
  expect([...pbs.ran(task('prunejob', 'backups', 'OK', NOW)), ...pbs.logs("prune job 'weekly'")]).toEqual([]);
  pbs.ran(task('prunejob', 'backups', 'OK', NOW + DAY));
  expect(pbs.logs("prune job 'daily'")).toEqual(['ends Prune OK: datastore backups']);
});

test('a datastore of the same name on another server ends nothing', () => {
  const pbs = answeringServer();
  pbs.ran(task('garbage_collection', 'backups', 'EIO'));
  const other = answeringServer(pbs.watch, 'Offsite');
  expect(other.ran(task('garbage_collection', 'backups', 'OK', NOW))).toEqual([]);
  expect(other.answers('/status/datastore-usage', [])).toEqual([]);
});

test('a failure that is listed after a later success opens nothing', () => {
  const pbs = answeringServer();
  const tasks = [task('syncjob', 'a:b:c::s', 'OK'), task('syncjob', 'a:b:c::s', 'timeout', NOW - 2 * DAY)];
  expect([...pbs.ran(...tasks), ...pbs.ran(...tasks)]).toEqual([]);
});

test('an alert of an earlier release ends by its own job', () => {
  const pbs = answeringServer();
  const heard = [{ key: 'pbs/c/sync/s', at: NOW - DAY, good: false }];
  pbs.watch.memory.parts['pbs'] = { told: {}, newest: {}, open: ['pbs/c/sync'], heard };
  pbs.watch.memory = readDetectorMemory(pbs.watch.memory, 'off');
  expect(pbs.ran(task('syncjob', 'a:b:c::other', 'OK'))).toEqual([]);
  pbs.ran(task('syncjob', 'a:b:c::s', 'OK'));
  expect(pbs.watch.news.at(-1)).toMatchObject({ incident: 'pbs/c/sync', phase: 'ends' });
});

test.each([false, true])(
  'a push that meets a backup in use is posted only if the next run fails too (labels: %s)',
  async (hasLabels) => {
    const { poll, run, outcomes, key } = await withJob('push');
    const after = async (failedGroups: string[]) => {
      run({ failedGroups, hasLabels });
      return [...(await poll()), ...outcomes()];
    };
    expect([await after(['ct/101']), await after([]), await after(['ct/101'])]).toEqual([
      ['excused'],
      ['good'],
      ['excused'],
    ]);
    expect(await after(['ct/101'])).toEqual([`opens ${key}`, 'bad: its last run failed']);
  },
);

test.each([
  ['log-push-during-backup', 'Sync failed with some errors!', /ct\/101 failed - a backup was in use/i],
  ['log-push-meets-upload', 'Sync failed with some errors!', /ct\/102 failed - a backup was in use/i],
  ['log-prune-during-restore', 'WARNINGS: 1', /ct\/101\/2026-12-30T22:22:28Z was in use/],
])('%s is posted only if no run has succeeded a day later', (name, status, text) => {
  const { watch, at, see } = taskOfLog(name, status);
  const { endpoint, data } = recorded(name);
  see();
  watch.sees(TASKS, [], at + DAY, VAULT);
  expect(watch.news).toEqual([]);
  expect(watch.sees(TASKS, [], at + DAY + 2 * HOUR, VAULT)).toMatchObject([{ phase: 'opens' }]);
  expect(watch.sees(endpoint, data, at + DAY + 2 * HOUR, VAULT)[0]?.text).toMatch(text);
});

test('a sync that fails, works and fails again for the same reason has an open alert', () => {
  const watch = new PlainDetectorDriver();
  const tasks = recorded('tasks-sync-fails-works-fails').data;
  const incidents = new Map<string, Incident>();
  const states = recorded('webhooks-sync-fails-works-fails').map((mail: { timestamp: number }, index: number) => {
    const at = mail.timestamp + 1;
    const news = [
      ...watch.sees('/hooks/pbs/vault', mail, at, VAULT),
      ...watch.sees(TASKS, tasks.slice(2 - index), at, VAULT),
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
  const news = [watch.news[0]!, ...watch.sees(TASKS, [success], at + 20 * DAY, VAULT), details];
  expect(groupNews([], news, 0).changed.map(incidentEnding)).toEqual(['resolved']);
});
