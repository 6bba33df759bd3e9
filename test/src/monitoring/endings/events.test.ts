import { describe, expect, test } from 'vitest';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { damageClearedNews } from '../../../../src/monitoring/detectors/backup-server/news.ts';
import { endHangingBackupAlert } from '../../../../src/monitoring/detectors/backups/long-running.ts';
import { notificationsDetector } from '../../../../src/monitoring/detectors/notifications.ts';
import { checkReplicationJob } from '../../../../src/monitoring/detectors/replication/news.ts';
import { restartedGuestsDetector } from '../../../../src/monitoring/detectors/restarted-guests.ts';
import { answeredAgainNews } from '../../../../src/monitoring/detectors/unanswered/news.ts';
import { type AlertState, alertStateAfter, alertStateOf, NOW, worldWith } from '../alert-state.ts';

test.each<[(string | undefined)[], AlertState]>([
  [['running', 'running'], 'resolved'],
  [['running', 'stopped'], 'stays open'],
  [[undefined, 'unknown'], 'stays open'],
  [['running', undefined], 'no longer seen'],
])('two guests that stayed down after an outage are %j', (states, alertState) => {
  const guests = Object.fromEntries(states.flatMap((status, vmid) => (status ? [[vmid, { vmid, status }]] : [])));
  const memory = { ran: {}, stillDown: { outage: [{ vmid: 0 }, { vmid: 1 }] } };
  const news = restartedGuestsDetector.passTime?.(memory, NOW, worldWith({ guests }));
  expect(alertStateAfter(news)).toBe(alertState);
  for (const end of news ?? []) expect(end).toMatchObject({ kind: 'guest-up', incident: 'outage' });
  expect('outage' in memory.stillDown).toBe(alertState === 'stays open');
});

describe('after a mail', () => {
  const online = { nodes: { ovh2: { online: true } } };
  const fenced = (ago: number) => ({ fenced: { ovh2: NOW - ago } });
  const disk = (ago: number) => ({ disks: { sda: { node: 'ovh2', disk: 'sda', at: NOW - ago } } });

  test.each<[string, object, object, AlertState]>([
    ['a fenced node is online ten minutes later', fenced(600), online, 'resolved'],
    ['it is online sooner', fenced(599), online, 'stays open'],
    ['it is offline', fenced(600), { nodes: { ovh2: { online: false } } }, 'stays open'],
    ['it is not known', fenced(600), {}, 'stays open'],
    ['it has an outage of its own', fenced(600), { ...online, trouble: { ovh2: NOW } }, 'stays open'],
    ['a disk is not named for two days', disk(2 * DAY), {}, 'no longer seen'],
    ['it is not named for less', disk(2 * DAY - 1), {}, 'stays open'],
  ])('%s', (_, open, world, alertState) => {
    const memory = { ...structuredClone(notificationsDetector.initialMemory), ...open };
    const passTime = () => notificationsDetector.passTime?.(memory, NOW, worldWith(world));
    expect([alertStateAfter(passTime()), passTime()]).toEqual([alertState, []]);
  });

  test('each end is that of its node or its disk', () => {
    const memory = { ...structuredClone(notificationsDetector.initialMemory), ...fenced(600), ...disk(2 * DAY) };
    expect(notificationsDetector.passTime?.(memory, NOW, worldWith(online))).toMatchObject([
      { kind: 'node-back', incident: 'node/ovh2', node: 'ovh2', startedAt: NOW - 600 },
      { kind: 'system-mail', incident: 'sda', facts: { disk: 'sda' }, text: expect.stringContaining('does not prove') },
    ]);
  });
});

test.each<[object, AlertState]>([
  [{ long: true, exit: 'OK', end: NOW - 5 }, 'resolved'],
  [{ long: true, exit: 'job errors' }, 'no longer seen'],
  [{ long: true }, 'no longer seen'],
  [{ exit: 'OK' }, 'stays open'],
])('a backup that hung has ended as %j', (task, alertState) => {
  const news = endHangingBackupAlert({ node: 'ovh1', start: NOW - DAY, ...task } as never, NOW);
  expect(alertStateAfter(news)).toBe(alertState);
  for (const { at } of news) expect(at).toBe('end' in task ? NOW - 5 : NOW);
  const text = expect.stringMatching(alertState === 'resolved' ? /ran for (23|24|1 d)/ : /did not succeed/);
  for (const end of news) expect(end).toMatchObject({ kind: 'backup-recent', severity: 'info', text });
});

test.each<[string[], string[], AlertState]>([
  [['vm/1', 'vm/2'], [], 'resolved'],
  [['vm/1'], ['vm/2'], 'no longer seen'],
  [['vm/1', 'ns/a/vm/2'], ['vm/2'], 'resolved'],
  [[], ['ns/a/vm/2', 'vm/2'], 'no longer seen'],
  [[], [], 'no longer seen'],
])('of damaged backups, %j have passed and %j are gone', (passed, gone, alertState) => {
  const run = { work: 'verify', server: 'pbs', datastore: 'store', facts: {} };
  expect(alertStateAfter([damageClearedNews({ incident: 'pbs/v', run, damage: { passed, gone } } as never, NOW)])).toBe(
    alertState,
  );
});

const idleNode = () => ({ queue: { roundSeconds: 0, lastEnd: 0 }, runner: undefined, at: NOW, world: worldWith() });

test.each<[string, object, AlertState]>([
  ['has run', {}, 'resolved'],
  ['is running', { pid: 1, last_sync: NOW - 120 }, 'stays open'],
  ['has only forgotten its failures', { last_sync: NOW - 120, last_try: NOW - 120 }, 'stays open'],
  ['is disabled', { disable: true }, 'no longer seen'],
  ['is being removed', { remove_job: 'full' }, 'no longer seen'],
])('a replication that failed %s', (_, more, alertState) => {
  const times = { last_sync: NOW - 60, last_try: NOW - 60, next_sync: NOW + 60, fail_count: 0 };
  const job = {
    row: { id: '103-0', guest: 103, source: 'ovh1', target: 'ovh2', ...times, ...more },
    open: { at: NOW - 900, lastSync: NOW - 120 },
  };
  const news = checkReplicationJob(job as never, idleNode());
  expect(alertStateAfter(news)).toBe(alertState);
  expect('open' in job).toBe(alertState === 'stays open');
  const text = expect.stringMatching(
    alertState === 'resolved' ? /works again\nA new copy was made/ : /is (disabled|being removed),/,
  );
  const end = { kind: 'replication-recovered', incident: 'replication/103-0', facts: { lastSync: NOW - 60 }, text };
  for (const one of news) expect(one).toMatchObject(end);
});

test('a replication that is disabled before it ever ran has no time of a last run', () => {
  const row = { id: '103-0', target: 'ovh2', last_sync: 0, fail_count: 0, disable: true };
  const [end] = checkReplicationJob({ row, open: { at: NOW } } as never, idleNode());
  expect(end?.facts).toEqual({ state: 'disabled' });
});

test.each<[true | undefined, AlertState]>([
  [undefined, 'resolved'],
  [true, 'no longer seen'],
])('questions had no answer; that one of them was dropped is %s', (isUnproven, alertState) => {
  const alert = { since: NOW - 900, isUnproven, questions: [{ source: 'api', topic: 'disks', node: 'ovh1' }] };
  const end = answeredAgainNews('unanswered/ovh1', alert as never, NOW, worldWith());
  expect([alertStateOf(end), end.kind]).toEqual([alertState, 'monitored-again']);
});
