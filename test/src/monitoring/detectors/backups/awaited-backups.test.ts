import { describe, expect, test } from 'vitest';
import type { DetectorWorld } from '../../../../../src/core/alerts/news.ts';
import { HOUR } from '../../../../../src/core/basics/time-units.ts';
import {
  giveUpOnRemovedGuests,
  giveUpOnRemovedJobs,
  settleAwaitedBackups,
} from '../../../../../src/monitoring/detectors/backups/awaited-backups.ts';
import { assignBackupNewsToAlerts } from '../../../../../src/monitoring/detectors/backups/open-and-end.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { NOW } from '../../sample-resources.ts';
import { good } from '../../vzdump-lines.ts';
import { nightlyJob, ran } from './backup-runs.ts';

test('a backup that waited in vain for the lock is over when the guests of its job are on its storage', () => {
  const { watch, backsUp } = nightlyJob();
  const [failed] = ran(watch, NOW, 'unexpected status', [
    "ERROR: can't acquire lock '/var/run/vzdump.lock' - got timeout",
  ]);
  expect(failed).toMatchObject({ kind: 'backup-failed', incident: 'backup/night', cause: 'vzdump/ovh2' });
  const others = [backsUp(1, 103), backsUp(2, 101), backsUp(3, 102, '--dumpdir /tmp'), backsUp(4, 102, '--storage b')];
  expect(others.flat().map(({ phase }) => phase)).toEqual(['note', 'note', 'note', 'note']);
  expect(backsUp(5, 102)).toMatchObject([{ incident: 'backup/night', phase: 'ends' }]);
});

test('tasks that are seen out of their order neither end a later failure nor open an earlier one', () => {
  const first = nightlyJob();
  first.fails('got timeout');
  expect(first.backsUp(-2, 101)).toMatchObject([{ phase: 'note' }]);
  const second = nightlyJob();
  second.backsUp(2, 101);
  expect(second.fails('got timeout').phase).toBe('note');
});

test('the failed backup of a guest that is destroyed is no longer seen', () => {
  const { watch, has, fails } = nightlyJob();
  fails('got timeout');
  for (const at of [NOW + 100, NOW + 130]) has([102], at);
  expect(watch.waits(NOW + 200)).toMatchObject([{ incident: 'backup/101', phase: 'ends', unseen: true }]);
});

test('a failed backup to one storage is not over by a good one to another', () => {
  const watch = new DetectorDriver();
  const guests = [101, 103].map((vmid) => ({ type: 'lxc', vmid, node: 'ovh2', status: 'running', name: `ct${vmid}` }));
  watch.sees('/cluster/resources', guests, NOW);
  const all = (storage: string) => `INFO: starting new backup job: vzdump --all 1 --storage ${storage} --mode snapshot`;
  const away = "could not activate storage 'offsite': storage 'offsite' is not online";
  expect(gistOf(ran(watch, NOW, away, [all('offsite'), `TASK ERROR: ${away}`]))).toEqual(['backup-failed error opens']);
  const one = (vmid: number, storage: string) => [
    `INFO: starting new backup job: vzdump ${vmid} --storage ${storage}`,
    ...good(vmid),
    'TASK OK',
  ];
  expect(gistOf(ran(watch, NOW + HOUR, 'OK', one(101, 'local')))).toEqual(['backup-succeeded info note']);
  expect(gistOf(ran(watch, NOW + 2 * HOUR, 'OK', one(103, 'local')))).toEqual(['backup-succeeded info note']);
  expect(gistOf(ran(watch, NOW + 3 * HOUR, 'OK', one(101, 'offsite')))).toEqual(['backup-succeeded info note']);
  expect(gistOf(ran(watch, NOW + 4 * HOUR, 'OK', one(103, 'offsite')))).toEqual(['backup-succeeded info ends']);
});

describe('a backup of 103 to nas', () => {
  const world = { guests: { 103: { vmid: 103, node: 'ovh1' } } } as unknown as DetectorWorld;
  const FAILED = { kind: 'backup-failed', severity: 'error' };
  const CANCELLED = { kind: 'backup-aborted', severity: 'warning' };

  test.each([
    ['nightly', ['backup/nightly']],
    ['weekly', []],
  ])('that failed in the nightly job is followed by a run of %s to another storage', (jobId, settled) => {
    const waiting = { 'backup/nightly': [{ node: 'ovh1', vmid: 103, storage: 'nas', since: NOW }] };
    const run = {
      key: `backup/${jobId}`,
      jobId,
      node: 'ovh1',
      start: NOW + HOUR,
      end: NOW + HOUR,
      storage: 'far',
      command: undefined,
      good: [103],
      isClean: true,
    };
    expect(settleAwaitedBackups({ jobs: [], waiting, lost: {}, good: {} }, run, world)).toEqual(settled);
  });

  test.each<[string, object, boolean, number, boolean]>([
    ['that a person started and cancelled', CANCELLED, true, 0, false],
    ['whose job was interrupted', { ...CANCELLED, jobId: 'nightly' }, true, 999, true],
    ['whose job failed and is disabled', { ...FAILED, jobId: 'nightly' }, false, 0, false],
    ['that may have been a job’s', FAILED, true, 24, true],
    ['that failed by hand 19 hours ago', FAILED, false, 19, true],
    ['that failed by hand 20 hours ago', FAILED, false, 20, false],
  ])('%s is followed by one to another storage', (_, failure, enabled, hours, isAwaited) => {
    const jobs = [{ id: 'nightly', enabled, storage: 'nas', all: true, vmids: [], exclude: [] }];
    const memory = { jobs, waiting: {}, lost: {}, good: {} };
    const ends = (run: object, result: string, storage: string, end: number) => {
      const news = { node: 'ovh1', guests: [{ vmid: 103, result }], facts: { storage }, ...run };
      assignBackupNewsToAlerts(memory, news as never, { log: { guests: [] }, end } as never, world);
    };
    ends(failure, 'failed', 'nas', NOW);
    expect(Object.keys(memory.waiting)).toHaveLength(1);
    ends({ severity: 'info' }, 'ok', 'far', NOW + 60);
    giveUpOnRemovedJobs(memory, jobs);
    giveUpOnRemovedGuests(memory, NOW + hours * 3600, world);
    expect(Object.values(memory.waiting).flat().length > 0).toBe(isAwaited);
  });
});
