import { test } from 'vitest';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { guest, world } from '../../../support/commands/scenario.ts';
import { apiFails, expectProbeAnswer, is, OUR_MARK, type Row } from './probe-answers.ts';

const nightly = (parts: Partial<BackupJob>) =>
  world({ backupJobs: [backupJob('other', [110]), backupJob('nightly', [103, 117], parts)] });
const marked = nightly({ comment: OUR_MARK });
const jobMade = { kind: 'backup-job-made', job: 'nightly', schedule: '', storage: '', keep: '', vmids: [] } as const;
const jobGone = { kind: 'backup-job-gone', job: 'nightly' } as const;
const runs = (schedule: string) => ({ kind: 'backup-job-runs', job: 'nightly', schedule }) as const;
const keeps = (keep: string) => ({ kind: 'backup-job-keeps', job: 'nightly', keep }) as const;
const takes = (want: boolean, ...vmids: number[]) =>
  ({ kind: 'backup-job-takes', job: 'nightly', vmids, want }) as const;
const noJob = world({ backupJobs: [backupJob('other', [110])] });

test.each<Row>([
  ['is done with our mark', jobMade, is('done'), marked],
  ['is the job of another without it', jobMade, is('already')],
  ['is absent without the job', jobMade, is('absent'), noJob],
])('the probe backup-job-made %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is done without the job', jobGone, is('done'), noJob],
  ['is absent while it is there', jobGone, is('absent')],
  ['is absent while it has the approved mark', { ...jobGone, marker: OUR_MARK }, is('absent'), marked],
  ['is unknown where a namesake lacks that', { ...jobGone, marker: OUR_MARK }, is('unknown')],
])('the probe backup-job-gone %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so with that schedule', runs('02:30'), is('already')],
  ['is absent with another', runs('04:00'), is('absent', '02:30')],
  ['is unknown without the job', runs('02:30'), is('unknown'), noJob],
])('the probe backup-job-runs %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so with that rule', keeps('keep-daily=7'), is('already'), nightly({ keep: { daily: 7 } })],
  ['is absent with another', keeps('keep-daily=7'), is('absent'), nightly({ keep: { daily: 8 } })],
  ['is so where the storage decides, as wanted', keeps(''), is('already', 'its storage')],
  ['is unknown without the job', keeps(''), is('unknown'), noJob],
])('the probe backup-job-keeps %s', (_name, ...row) => expectProbeAnswer(...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['needs no list of guests for a job without a pool', takes(true, 103), is('already'), apiFails('/cluster/resources')],
  ['is so with all guests', takes(true, 103, 117), is('already')],
  ['is partial with some', takes(true, 103, 110), is('partial', /takes 103$/)],
  ['is absent with none', takes(true, 110), is('absent', 'none')],
  ['is so where none is wanted', takes(false, 110, 200), is('already')],
  ['is absent where all are still in it', takes(false, 103), is('absent')],
  ['goes by the pool of each guest', takes(true, 103, 110), is('partial', /takes 110$/), nightly({ pool: 'web' }), guest(110, { pool: 'web' })],
  ['is unknown without the job', takes(false, 103), is('unknown'), noJob],
])('the probe backup-job-takes %s', (_name, ...row) => expectProbeAnswer(...row));
