import { expect, test } from 'vitest';
import { DetectorDriver, gistOf, PlainDetectorDriver } from '../../detector-driver.ts';
import { recorded, VAULT } from './recorded-answers.ts';
import { NOW, PBS, task } from './task-lists.ts';

test('a verification of two days that has just failed is told at the first look', () => {
  const watch = new DetectorDriver();
  const long = { ...task('verificationjob', 'backups:v-1', 'failed', NOW - 2 * 86_400), endtime: NOW - 60 };
  const old = task('garbage_collection', 'backups', 'failed', NOW - 2 * 86_400);
  expect(gistOf(watch.sees('/nodes/localhost/tasks', [long, old], NOW, PBS))).toEqual([
    'backup-verify-failed error opens',
  ]);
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
  expect([0, 600, 1200].flatMap((later) => gistOf(watch.sees(endpoint, data, 1_799_100_000 + later, VAULT)))).toEqual(
    alerts,
  );
});
