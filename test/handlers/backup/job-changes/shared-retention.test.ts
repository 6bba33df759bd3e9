import { test } from 'vitest';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { type Given, world } from '../../../support/commands/scenario.ts';

const jobs = (...all: Partial<BackupJob>[]) =>
  world({ backupJobs: all.map((job, index) => backupJob(`job${index}`, [103], { keep: { daily: 7 }, ...job })) });
const mayChangeJobs: Given = ({ world }) => world.permissions['/']!.push('Sys.Modify');
const keeps = (keep: string) => ({ intent: { keep } });
const refused = (next: RegExp) => ({ refused: 'conflict', why: /prune each other’s backups/, next });
const WEEKLY = typed({ keep: '4 weekly' });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes the rule of the other job', keeps('7 daily'), jobs({})],
  ['takes the rule that the other job has from the storage', keeps('the last 2'), jobs({ keep: undefined }), world({ backupRule: { last: 2 } })],
  ['keeps all beside a job that never prunes', keeps('all'), jobs({ neverPrunes: true })],
  ['may name the same rule', keeps('7 daily'), jobs({}), typed({ keep: '7d' })],
  ['is refused with another rule', refused(/retention job:job0 keep:"7 daily, 4 weekly"/), jobs({}), WEEKLY],
  ['is refused beside a job for all guests', refused(/job:job0/), jobs({ all: true, vmids: [] }), WEEKLY],
  ['is refused if it would keep more', refused(/keep:"14 daily"/), jobs({}), typed({ keep: '14 daily' })],
  ['is refused if it would keep less', refused(/^leave keep: out/), jobs({}), typed({ keep: '3 daily' })],
  ['is refused if two other jobs differ', refused(/job:job0 keep:"7 daily, 2 monthly" and .*job:job1/), jobs({}, { keep: { monthly: 2 } })],
  ['has its own rule on another storage', keeps('4 weekly'), jobs({ storage: 'local' }), WEEKLY],
  ['has its own rule for other guests', keeps('4 weekly'), jobs({ vmids: [110] }), WEEKLY],
  ['has its own rule beside a disabled job', keeps('4 weekly'), jobs({ enabled: false }), WEEKLY],
])('a new job %s', (_, expected, ...given) =>
  expectPlan('backup add', expected, mayChangeJobs, typed({ job: 'weekly', vmid: '103', storage: 'backups' }), ...given));

const WEEKLY_JOB = { vmids: [110], keep: { weekly: 4 } };
const joins = { intent: { job: 'job1' } };

// biome-ignore format: this is a table
test.each<Row>([
  ['is refused if that would prune what the first keeps', refused(/job:job1 keep:"7 daily, 4 weekly" and .*job:job0 keep:"7 daily, 4 weekly"/), jobs({}, WEEKLY_JOB)],
  ['works once both have that rule', joins, jobs({ keep: { daily: 7, weekly: 4 } }, { ...WEEKLY_JOB, keep: { daily: 7, weekly: 4 } })],
  ['works if it keeps all that the first does', joins, jobs({}, { ...WEEKLY_JOB, keep: { daily: 14 } })],
  ['works on another storage', joins, jobs({ storage: 'local' }, WEEKLY_JOB)],
  ['works if the first is disabled', joins, jobs({ enabled: false }, WEEKLY_JOB)],
])('adding a guest to a second job %s', (_, expected, ...given) =>
  expectPlan('backup cover', expected, mayChangeJobs, typed({ job: 'job1', vmid: '103' }), ...given));
