import { test } from 'vitest';
import { backupsEndCheck } from '../../../../handlers/checks/backups-end.ts';
import { bindMountsCheck } from '../../../../handlers/checks/bind-mounts.ts';
import { failoverPrunesCheck } from '../../../../handlers/checks/failover-prunes.ts';
import { prunedBackupsCheck } from '../../../../handlers/checks/pruned-backups.ts';
import { removedJobCheck } from '../../../../handlers/checks/removed-job.ts';
import { sharedNumberCheck } from '../../../../handlers/checks/shared-number.ts';
import { usedNumberCheck } from '../../../../handlers/checks/used-number.ts';
import type { Backup, BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { createCtStep } from '../../../../src/core/operations/guest/create-ct.ts';
import type { PlanDangerCode } from '../../../../src/core/plans/danger-codes.ts';
import { backupJob, job, NOW, prunable } from '../../../support/commands/fake-cluster-reader.ts';
import {
  backUp,
  create,
  destroy,
  ha,
  haRule,
  joinJob,
  move,
  ROOT_DISK,
  recover,
  removeJob,
  replication,
  resizeDisk,
  restore,
  rollback,
  setRetention,
  setSchedule,
  snapshot,
} from '../sample-changes.ts';
import { action, expectFindings, fact, NOTHING, note, type Row, refused, risk } from '../findings.ts';
import {
  aboutCluster,
  answering,
  around,
  disks,
  guest,
  hidden,
  manyGuests,
  off,
  planWith,
  preferring,
  ruled,
  storage,
  unanswered,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';

const jobs = (...backupJobs: BackupJob[]) => world({ backupJobs });
const forAll = (id: string, parts: Partial<BackupJob> = {}) => backupJob(id, [], { all: true, ...parts });
const bound = forAll('bound', { node: 'ovh1' });
const rule = (priorities: Record<string, number>, strict = true) => haRule({ home: preferring(priorities, strict) });
const ends = (...words: string[]) => [risk('backups-end', 103, ...words)];
const moveMany = (count: number) => Array.from({ length: count }, (_, index) => move({ vmid: 1000 + index }));
const endForMany = (count: number, words: string) =>
  moveMany(count).map((_, index) => risk('backups-end', 1000 + index, words));

// biome-ignore format: this is a table
test.each<Row>([
  ['warns where the only job is bound to the old node', move(), ends('On ovh2, CT 103 robotoff has no backup job: job bound only takes guests on ovh1.')],
  ['warns of that for a recovery', recover(), ends('On ovh3')],
  ['says nothing where the job follows the guest', move(), NOTHING, jobs(forAll('all'))],
  ['says nothing where the new node has a job of its own', move(), NOTHING, jobs(bound, forAll('other', { node: 'ovh2' }))],
  ['does not count a disabled job there', move(), ends('no backup job'), jobs(bound, forAll('other', { enabled: false }))],
  ['says nothing of a guest that had no job', move(), NOTHING, jobs({ ...bound, exclude: [103] })],
  ['names the storage that is lost where another job goes on', move(), ends('no backup to backups:'), jobs(bound, forAll('near', { storage: 'local' }))],
  ['warns where the new node lacks the storage', move(), ends('job all cannot use backups there'), jobs(forAll('all')), storage('backups', { active: false }, 'ovh2')],
  ['says nothing where the old node lacked it too', move(), NOTHING, storage('backups', { active: false })],
  ['does not take unread jobs for none', move(), [risk('backup-jobs-unknown', null, 'timeout')], unanswered('backupJobs')],
  ['names all nodes that HA may choose', move({ target: undefined }), ends('If HA takes it to ovh2 or ovh3 or ovh4')],
  ['warns of every other node for a guest that is new to HA', ha({ how: 'add' }), ends('If HA takes it to ovh2 or ovh3 or ovh4')],
  ['warns only of the nodes of its new rule', [ha({ how: 'add' }), rule({ ovh1: 2, ovh3: 1 })], ends('to ovh3, CT')],
  ['warns only of the node that a rule gains', rule({ ovh1: 3, ovh2: 2, ovh4: 1 }), ends('to ovh4, CT'), ruled(103, { ovh1: 2, ovh2: 1 })],
  ['warns of the nodes that come with the end of a rule', haRule({ vmids: [] }), ends('to ovh3 or ovh4, CT'), ruled(103, { ovh1: 2, ovh2: 1 })],
  ['says nothing where the guest leaves HA with that', [ha({ how: 'remove' }), haRule({ vmids: [] })], NOTHING, ruled(103, { ovh1: 1 })],
  ['says nothing of a change that adds no node', ha({ state: 'stopped' }), NOTHING, underHa(103)],
  ['names twelve guests', moveMany(12), endForMany(12, 'CT 1011 g1011 have'), manyGuests(12)],
  ['counts the thirteenth', moveMany(13), endForMany(13, 'CT 1011 g1011 and 1 more have'), manyGuests(13)],
  ['goes by the rule of this guest where HA chooses', move({ target: undefined }), ends('On ovh2,'), ruled(110, { ovh4: 1 }), ruled(103, { ovh2: 1 })],
  ['says nothing of a guest in another rule', haRule({ name: 'other', home: preferring({ ovh2: 1 }), vmids: [117] }), NOTHING, ruled(103, { ovh1: 1 })],
  ['names guests in the order of their numbers', [move({ vmid: 110 }), move()], [110, 103].map((vmid) => risk('backups-end', vmid, 'CT 103 robotoff, CT 110 metabase'))],
  ['warns of the nodes of a first rule that a guest new to HA gets', [rule({ ovh1: 2, ovh4: 1 }), ha({ how: 'add' })], ends('to ovh4, CT'), jobs(bound, backupJob('other', [117]))],
  ['says nothing of a guest that is not listed', move({ vmid: 999 }), NOTHING],
  ['says nothing of the guests under HA when another one moves', move({ vmid: 117 }), NOTHING, underHa(103), jobs(backupJob('bound', [103], { node: 'ovh1' }))],
  ['names the nodes of several guests in order', [move({ target: 'ovh3' }), move({ vmid: 110 })], [103, 110].map((vmid) => risk('backups-end', vmid, 'On ovh2 or ovh3,'))],
])('the check backups-end %s', (_name, changes, finds, ...given) =>
  expectFindings(backupsEndCheck, changes, finds, jobs(bound), ...given),
);

test('the check backups-end names a hidden guest apart from the others', () =>
  expectFindings(
    backupsEndCheck,
    [move(), move({ vmid: 110 })],
    [...ends('CT 103 robotoff has'), risk('backups-end', 110, 'On ovh2, a guest that you may not see has')],
    jobs(bound),
    hidden(110),
  ));

test('the check backups-end warns a guest that a rule drops, and not one that stays in it', () =>
  expectFindings(
    backupsEndCheck,
    haRule({ home: preferring({ ovh1: 1 }), vmids: [110] }),
    ends('to ovh2 or ovh3 or ovh4'),
    jobs(bound),
    ruled(110, { ovh1: 1 }),
    ruled(103, { ovh1: 1 }),
  ));

test('the check backups-end does not count a disabled rule as one that held it', () =>
  expectFindings(
    backupsEndCheck,
    rule({ ovh1: 2, ovh2: 1 }),
    NOTHING,
    jobs(bound),
    underHa(103),
    world({
      setup: {
        kind: 'rules',
        rules: [{ ...preferring({ ovh1: 1 }), name: 'old', guests: ['ct:103'], failback: true, disabled: true }],
      },
    }),
  ));

test('the check backups-end names each job that ends, and each storage', () =>
  expectFindings(
    backupsEndCheck,
    move(),
    ends('no backup to backups or local: job bound', ', and job second'),
    jobs(bound),
    jobs(bound, forAll('second', { node: 'ovh1', storage: 'local' }), forAll('far', { storage: 'far' })),
    storage('far', { content: ['backup'] }),
  ));

test('the check backups-end names a sure move apart from one that HA chooses', () =>
  expectFindings(
    backupsEndCheck,
    [move(), move({ vmid: 110, target: undefined })],
    [...ends('On ovh2, CT 103 robotoff has'), risk('backups-end', 110, 'takes it to ovh2 or ovh3 or ovh4, CT 110')],
    jobs(bound),
  ));

const nightly = backupJob('nightly', [103, 117]);
const REMOVAL = [103, 117].map((vmid) => action('backup.remove', 'disruptive', vmid));
const jobless = (vmid: number, names: string) => risk('backups-end', vmid, `left for ${names}.`);
const NONE_LEFT = [...[103, 117].map((vmid) => jobless(vmid, '103 robotoff and 117 wiki')), ...REMOVAL];

// biome-ignore format: this is a table
test.each<Row>([
  ['names the guests that had no other job', removeJob(), NONE_LEFT],
  ['does not count a disabled job', removeJob(), NONE_LEFT, jobs(nightly, forAll('all', { enabled: false }))],
  ['does not count one whose storage is away', removeJob(), NONE_LEFT, jobs(nightly, forAll('all', { storage: 'gone' }))],
  ['does not trust one on a node that is off', removeJob(), [risk('backups-unknown', 117, 'up 117 wiki is'), fact('Still in job all'), ...REMOVAL], jobs(nightly, forAll('all')), off('ovh2')],
  ['does not name a hidden guest', removeJob(), [...[103, 117].map((vmid) => jobless(vmid, '103 robotoff and others that you may not see')), ...REMOVAL], hidden(117)],
  ['names a template', removeJob(), [jobless(190, '190 g190'), action('backup.remove', 'disruptive', 190)], guest(190, { template: true }), jobs(backupJob('nightly', [190]))],
  ['removes two jobs at once', [removeJob(), removeJob({ job: 'weekly' })], NONE_LEFT, jobs(backupJob('nightly', [103]), backupJob('weekly', [117]))],
  ['has no doubt about a guest without a job on a node that is off', removeJob(), NONE_LEFT, off('ovh2')],
])('the check removed-job %s', (_name, ...row) => expectFindings(removedJobCheck, ...row));

test('the check removed-job says which job keeps a guest', () =>
  expectFindings(
    removedJobCheck,
    removeJob(),
    [jobless(103, '103 robotoff'), fact('Still in job weekly: 117 wiki'), ...REMOVAL],
    jobs(nightly, backupJob('weekly', [117]), backupJob('other', [110])),
  ));

/** The backups are given by their age in days. Each run of a job adds one, and then prunes. */
const aged = (vmid: number, days: number, parts: Partial<Backup> = {}) => prunable(vmid, days * 24, 'lxc', parts);
const kept = (vmid: number, ...days: number[]) => world({ backups: days.map((age) => aged(vmid, age)) });
const keepsOne = { keep: { last: 1 } };
const strictOnOvh2 = jobs(forAll('strict', { node: 'ovh2', ...keepsOne }));
const PRUNES = [risk('failover-prunes', 103, 'to ovh2', 'job strict', 'deletes 2 backups of it on backups')];

// biome-ignore format: this is a table
test.each<Row>([
  ['warns where a guest that is new to HA may meet a job that keeps one', ha({ how: 'add' }), PRUNES],
  ['warns where a rule gains that node', rule({ ovh1: 2, ovh2: 1 }), PRUNES, ruled(103, { ovh1: 1 }, true)],
  ['warns where a rule is no longer strict', rule({ ovh1: 1 }, false), PRUNES, ruled(103, { ovh1: 1 }, true)],
  ['says nothing where a strict rule keeps it from there', rule({ ovh1: 2, ovh3: 1 }), NOTHING],
  ['says nothing of a rule that stays as it is', rule({ ovh1: 2, ovh2: 1 }), NOTHING, ruled(103, { ovh1: 2, ovh2: 1 }, true)],
  ['says nothing of a guest that leaves HA', [ha({ how: 'remove' }), haRule({ home: preferring({ ovh1: 1 }), vmids: [110] })], NOTHING, ruled(103, { ovh1: 1 }, true)],
  ['says nothing of another guest', ha({ how: 'add', vmid: 110 }), NOTHING],
  ['says nothing without backups', ha({ how: 'add' }), NOTHING, kept(103)],
  ['says nothing where a young backup only rotates out', ha({ how: 'add' }), NOTHING, kept(103, 0.4), jobs(forAll('mild', { node: 'ovh2', keep: { last: 7 } }))],
  ['counts no backups of a hidden guest', ha({ how: 'add' }), [risk('failover-prunes', 103, 'deletes backups of it')], hidden(103)],
  ['does not take an unread storage for an empty one', ha({ how: 'add' }), [risk('failover-prunes', 103, 'may delete', 'backups cannot be read')], unanswered('storedBackups')],
  ['leaves unread jobs to another check', ha({ how: 'add' }), NOTHING, unanswered('backupJobs')],
  ['warns where its rule is removed', haRule({ vmids: [] }), PRUNES, ruled(103, { ovh1: 1 }, true)],
  ['warns where it is one of two that are new to HA', [ha({ how: 'add', vmid: 110 }), ha({ how: 'add' })], PRUNES],
])('the check failover-prunes %s', (_name, changes, finds, ...given) =>
  expectFindings(failoverPrunesCheck, changes, finds, strictOnOvh2, kept(103, 400, 401), ...given),
);

const approval = (vmid: number) => action('backup.retention', 'destructive', vmid);
const deletes = (vmid: number, ...words: (string | RegExp)[]) => [
  risk('deletes-backups', vmid, ...words),
  approval(vmid),
];
const pruning = jobs(backupJob('nightly', [103], keepsOne));
const keepingAll = jobs(backupJob('nightly', [103]));
const forNewGuests = jobs(forAll('all', keepsOne));
const unreadable = unanswered('storedBackups');
const onlyDamagedStay = (vmid: number) =>
  world({ backups: [aged(vmid, 400), aged(vmid, 300, { verified: 'failed' })] });
const approvedWith = (...codes: PlanDangerCode[]) =>
  around({
    previous: planWith({
      steps: [createCtStep('ovh1', 150, 'new', {})],
      risks: codes.map((code) => ({ code, vmid: 150, says: '' })),
    }),
  });
const ownBackup = { vmid: 150, backup: aged(150, 400).volid };
const newJob = (keep: string) => joinJob({ job: 'new', newJob: { schedule: '02:30', storage: 'backups', keep } });
const onServer = world({ serverPruneJobs: [], backups: [] });
const days = (from: number, count: number) => Array.from({ length: count }, (_, day) => from + day);
const keeping = (last: number) => jobs(backupJob('nightly', [103], { keep: { last } }));
const SERVER_JOB = {
  id: 'p',
  enabled: true,
  namespace: '',
  reachesStorage: true,
  schedule: 'daily',
  keep: { last: 5 },
};
const MANY = [1000, 1001, 1002, 1003];
const joinMany = MANY.map((vmid) => joinJob({ vmid }));
const manyKept = (ages: number[]) => world({ backups: MANY.flatMap((vmid) => ages.map((age) => aged(vmid, age))) });
const manyLose = (words: RegExp) => MANY.map((vmid) => risk('deletes-backups', vmid, words));
const itemOf = (age: number) => `backups@${NOW / 1000 - age * 86_400}`;
const approvedLoss = (vmid: number, age: number) =>
  around({ previous: planWith({ risks: [{ code: 'deletes-backups', vmid, says: '', items: [itemOf(age)] }] }) });

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of what a job deletes of a guest that joins it', joinJob(), deletes(110, 'will delete 2 backups of CT 110'), kept(110, 400, 401)],
  ['does not count a disabled job', joinJob(), NOTHING, kept(110, 400), jobs(backupJob('nightly', [], { ...keepsOne, enabled: false }))],
  ['does not count a protected backup', joinJob(), NOTHING, world({ backups: [aged(110, 400, { protected: true })] })],
  ['counts a job that the plan creates', newJob('keep-last=1'), deletes(110, 'job new'), kept(110, 400)],
  ['counts the job of the pool that a guest joins', joinJob({ job: 'none', pool: 'web' }), deletes(110, 'job pooled'), kept(110, 400), jobs(backupJob('pooled', [], { pool: 'web', ...keepsOne }))],
  ['shows nothing of the backups of a hidden guest', joinJob(), deletes(110, /^\D*may not see\. \[/), kept(110, 400), hidden(110)],
  ['asks for an admin where the storage cannot be read', joinJob(), [risk('may-delete-backups', 110, 'timeout'), approval(110)], unreadable],
  ['does not count hidden guests for a second job that prunes', joinJob(), NOTHING, kept(110), hidden(110), jobs(backupJob('nightly', [], keepsOne), forAll('all', keepsOne))],
  ['leaves unread jobs to another check', move(), NOTHING, unanswered('backupJobs')],
  ['warns of what a new rule deletes', setRetention(), [...deletes(103, 'will delete 2 backups'), approval(103)], keepingAll, kept(103, 400, 401)],
  ['asks about each guest of the job, also where none loses a backup', setRetention(), [approval(103)], keepingAll],
  ['sets no rule whose effect cannot be read', setRetention(), refused('unavailable', 'backups cannot be read'), keepingAll, unreadable],
  ['passes on which right is missing for that', setRetention(), refused('no-privilege', 'its own advice'), keepingAll, unanswered('storedBackups', undefined, 'no-privilege')],
  ['never deletes the last intact backup', setRetention(), refused('conflict', 'last intact backup of CT 103'), keepingAll, onlyDamagedStay(103)],
  ['asks about each guest of a job with a new schedule', setSchedule(), [action('backup.schedule', 'disruptive', 103)]],
  ['says that a rule needs the right to prune on a Backup Server', setRetention(), [fact(), fact('Datastore.Prune'), approval(103)], onServer],
  ['says so for a new job too', newJob('keep-last=1'), [fact(), fact('Datastore.Prune')], onServer],
  ['does not for a job that keeps all', newJob('keep-all=1'), [fact()], onServer],
  ['warns of the job of the node that a guest moves to', move(), deletes(103, 'job strict'), strictOnOvh2, kept(103, 400)],
  ['says nothing of a Backup Server for a move that loses nothing', move(), NOTHING, strictOnOvh2, onServer],
  ['says nothing of a job that the guest has already', move(), NOTHING, kept(103, 400)],
  ['lets a recovery go on at the cost of the last intact backup', recover(), deletes(103), jobs(forAll('strict', { node: 'ovh3', keep: { last: 2 } })), onlyDamagedStay(103)],
  ['lets a recovery go on without an admin where the storage cannot be read', recover({ target: 'ovh2' }), [risk('may-delete-backups', 103)], strictOnOvh2, unreadable],
  ['warns of the backups of an earlier guest with the number', create(), deletes(150, 'of the earlier guest 150'), forNewGuests, kept(150, 400)],
  ['goes by the pool of a new guest', create({ given: { pool: 'web' } }), deletes(150), jobs(backupJob('pooled', [], { pool: 'web', ...keepsOne })), kept(150, 400)],
  ['says nothing of a guest that the plan destroys again', [create(), destroy({ vmid: 150 })], NOTHING, forNewGuests, kept(150, 400)],
  ['lets one backup of a guest that comes back expire as usual', restore(ownBackup), [fact('Expire as usual')], forNewGuests, kept(150, 400)],
  ['warns where two of them go at once', restore(ownBackup), deletes(150, '2 backups of CT 150'), forNewGuests, kept(150, 400, 401)],
  ['says how many may be of another cluster', create(), deletes(150, 'Of these, 1 may be'), forNewGuests, world({ backups: [aged(150, 400, { owner: 'unknown' }), aged(150, 401)] })],
  ['lets a guest be made without an admin where the storage cannot be read', create(), [risk('may-delete-backups', 150)], forNewGuests, unreadable],
  ['trusts what was read for its approval', create(), NOTHING, forNewGuests, unreadable, approvedWith('sudo')],
  ['does not where nothing was read then', create(), [risk('may-delete-backups', 150)], forNewGuests, unreadable, approvedWith('sudo', 'may-delete-backups')],
  ['does not for another number', create({ vmid: 151 }), [risk('may-delete-backups', 151)], forNewGuests, unreadable, approvedWith()],
  ['lists ten backups one by one', joinJob(), deletes(110, /next run: (?:[^,]+\(2 GiB\), ){9}[^,]+\(2 GiB\)\./), kept(110, ...days(400, 10))],
  ['tells eleven as a stretch', joinJob(), deletes(110, 'all 11 from', '(22 GiB)'), kept(110, ...days(400, 11))],
  ['says when each goes, and nothing of other clusters', joinJob(), deletes(110, /on backups\. With its next run: [^:]+ Over the following runs: /), keeping(2), kept(110, 400, 401)],
  ['says that none goes with the next run', joinJob(), deletes(110, /on backups\. Not with its next run/), keeping(2), kept(110, 400)],
  ['only mentions a young backup that rotates out', joinJob(), [risk('deletes-backups', 110, 'will eventually delete 1 backup')], keeping(7), kept(110, 0.4)],
  ['counts only the job that is joined', joinJob({ job: 'mild' }), NOTHING, kept(110, 400), jobs(backupJob('nightly', [103], keepsOne), backupJob('mild', []))],
  ['counts each of two jobs that are joined', [joinJob({ job: 'mild' }), joinJob()], deletes(110), kept(110, 400), jobs(backupJob('nightly', [103], keepsOne), backupJob('mild', []))],
  ['changes the rule of the job that is meant', setRetention(), [approval(103)], jobs(backupJob('other', [117], { storage: 'local' }), backupJob('nightly', [103]))],
  ['needs one for a guest that joins', joinJob(), deletes(110, `[${itemOf(401)},${itemOf(400)}]`), keeping(3), kept(110, 401, 400), approvedLoss(110, 401)],
  ['says what a Backup Server does where a move loses backups', move(), [risk('deletes-backups', 103), fact(), approval(103)], strictOnOvh2, onServer, kept(103, 400)],
  ['says nothing of it for a recovery that loses none', recover({ target: 'ovh2' }), NOTHING, strictOnOvh2, onServer],
  ['says nothing of a Backup Server for a recovery that loses nothing', recover({ target: 'ovh2' }), NOTHING, strictOnOvh2, onServer],
  ['says nothing of a guest that is not listed', joinJob({ vmid: 999 }), NOTHING, kept(999, 400)],
  ['says nothing of the rule of a job that is not listed', setRetention({ job: 'none' }), NOTHING, kept(103, 400)],
  ['does not count a job that the guest does not join', joinJob({ job: 'other' }), NOTHING, kept(110, 400), jobs(backupJob('nightly', [], keepsOne), backupJob('other', []))],
  ['goes by the last of two moves', [move(), move({ target: 'ovh3' })], NOTHING, strictOnOvh2, kept(103, 400)],
  ['warns although another guest is destroyed', [joinJob(), destroy()], deletes(110), kept(110, 400)],
  ['asks for an admin for an unread guest although another one is new', [joinJob(), create()], [risk('may-delete-backups', 110), approval(110)], unreadable],
  ['does not let a backup expire as usual because another guest comes back', [joinJob(), restore(ownBackup)], deletes(110), kept(110, 400)],
])('the check pruned-backups %s', (_name, changes, finds, ...given) =>
  expectFindings(prunedBackupsCheck, changes, finds, pruning, ...given),
);

test('the check pruned-backups names a second job that prunes them', () =>
  expectFindings(
    prunedBackupsCheck,
    [joinJob(), joinJob({ vmid: 117 })],
    [risk('other-job-prunes:all', null, 'for 2 guests')],
    pruning,
    kept(110),
    jobs(backupJob('nightly', [], keepsOne), forAll('all', keepsOne)),
  ));

test('the check pruned-backups warns where that one is of another cluster', () =>
  expectFindings(
    prunedBackupsCheck,
    restore(ownBackup),
    deletes(150, '1 belongs to a guest of another cluster'),
    pruning,
    forNewGuests,
    world({ backups: [aged(150, 400, { owner: 'another-cluster' })] }),
  ));

test('the check pruned-backups ends a stretch at a backup that stays, and has none of three', () =>
  expectFindings(
    prunedBackupsCheck,
    joinJob(),
    deletes(110, /run: all 4 from [^,]+, all 5 from [^,]+, (?:[^,]+\(2 GiB\),? ?){3}\./),
    pruning,
    world({ backups: days(400, 14).map((age) => aged(110, age, { protected: age === 403 || age === 409 })) }),
  ));

test('the check pruned-backups sums up where the lists of several guests are too long', () =>
  expectFindings(
    prunedBackupsCheck,
    joinMany,
    [
      ...manyLose(/will delete 40 backups of 4 guests, 40 of them with its next run\. The oldest is from .*2025/),
      ...MANY.map((vmid) => fact(`Deleted of CT ${vmid}`, 'With its next run')),
      ...MANY.map(approval),
    ],
    pruning,
    manyGuests(4),
    manyKept(days(400, 10)),
  ));

test('the check pruned-backups sums up young backups in milder words', () =>
  expectFindings(
    prunedBackupsCheck,
    joinMany,
    [
      ...manyLose(/will eventually delete 20 backups of 4 guests, none of them/),
      ...MANY.map(() => fact('Not with its next run')),
    ],
    pruning,
    manyGuests(4),
    keeping(7),
    manyKept(days(0.4, 5)),
  ));

test('the check pruned-backups names no hidden guest beside another', () =>
  expectFindings(
    prunedBackupsCheck,
    [joinJob(), joinJob({ vmid: 117 })],
    [risk('deletes-backups', 110, /^(?!.*may not see)/), risk('deletes-backups', 117), approval(110), approval(117)],
    pruning,
    hidden(117),
    world({ backups: [aged(110, 400), aged(117, 400)] }),
  ));

test('the check pruned-backups warns of what more frequent runs delete sooner', () =>
  expectFindings(
    prunedBackupsCheck,
    setSchedule(),
    [...deletes(103, 'job nightly (keeps the last 2)'), action('backup.schedule', 'disruptive', 103)],
    pruning,
    kept(103, 1),
    jobs(backupJob('nightly', [103], { keep: { last: 2 }, schedule: 'yearly' })),
  ));

test('the check pruned-backups needs no new approval for a backup that its job has made since', () =>
  expectFindings(
    prunedBackupsCheck,
    setRetention({ keep: 'keep-last=3' }),
    [...deletes(103, `[${itemOf(401)}]`), approval(103)],
    pruning,
    keepingAll,
    kept(103, 401, 400),
    approvedLoss(103, 401),
  ));

test('the check pruned-backups does not go by what was approved for another guest', () =>
  expectFindings(
    prunedBackupsCheck,
    setRetention({ keep: 'keep-last=3' }),
    [...deletes(103, `[${itemOf(401)},${itemOf(400)}]`), approval(103)],
    pruning,
    keepingAll,
    kept(103, 401, 400),
    approvedLoss(117, 401),
  ));

test('the check pruned-backups lets a recovery with further steps go on at that cost too', () =>
  expectFindings(
    prunedBackupsCheck,
    [recover(), joinJob({ vmid: 103, job: 'strict' })],
    deletes(103),
    pruning,
    jobs(forAll('strict', { node: 'ovh3', keep: { last: 2 } })),
    onlyDamagedStay(103),
  ));

test('the check pruned-backups judges a new guest and another each by itself', () =>
  expectFindings(
    prunedBackupsCheck,
    [create(), joinJob(), destroy()],
    [
      risk('may-delete-backups', 150, 'the earlier guest 150'),
      risk('may-delete-backups', 110, 'CT 110'),
      approval(110),
    ],
    pruning,
    jobs(backupJob('nightly', [150], keepsOne)),
    unreadable,
  ));

test('the check pruned-backups lets no backup of another expire as usual beside a guest that comes back', () =>
  expectFindings(
    prunedBackupsCheck,
    [restore(ownBackup), joinJob()],
    [risk('deletes-backups', 110), fact('Expire as usual'), approval(110)],
    pruning,
    jobs(backupJob('nightly', [150], keepsOne)),
    world({ backups: [aged(150, 400), aged(110, 400)] }),
  ));

test('the check pruned-backups names one guest whose list is too long, and spreads that list', () =>
  expectFindings(
    prunedBackupsCheck,
    joinJob(),
    [
      risk('deletes-backups', 110, 'will delete 30 backups of CT 110'),
      ...Array.from({ length: 5 }, () => fact(/run: (?:[^,]+, ){5}[^,]+$/)),
      approval(110),
    ],
    pruning,
    world({ backups: days(400, 60).map((age) => aged(110, age, { protected: age % 2 === 0 })) }),
  ));

test('the check pruned-backups names a prune job of the Backup Server as such', () =>
  expectFindings(
    prunedBackupsCheck,
    joinJob(),
    [risk('deletes-backups', 110, 'Backup job nightly', "with the Backup Server's job p"), fact(), approval(110)],
    pruning,
    kept(110, 400),
    world({ serverPruneJobs: [SERVER_JOB] }),
  ));

test('the check pruned-backups speaks of the right to prune only for the storage of that job', () =>
  expectFindings(
    prunedBackupsCheck,
    setRetention(),
    [fact(), fact('Datastore.Prune'), approval(103)],
    pruning,
    onServer,
    jobs(backupJob('other', [], { storage: 'local' }), backupJob('nightly', [103])),
  ));

test('the check pruned-backups trusts its approval although another guest had that danger', () =>
  expectFindings(
    prunedBackupsCheck,
    create(),
    NOTHING,
    pruning,
    forNewGuests,
    unreadable,
    around({
      previous: planWith({
        steps: [createCtStep('ovh1', 150, 'new', {})],
        risks: [{ code: 'may-delete-backups', vmid: 151, says: '' }],
      }),
    }),
  ));

const inherits = (...words: string[]) => [risk('used-number', 150, ...words)];
const leftDisk = (n: number) => ({
  volid: `local-zfs:subvol-150-disk-${n}`,
  content: 'rootdir',
  vmid: 150,
  size: 1,
  at: 0,
  protected: false,
});
const ofOtherCluster = world({ vmidsOfOtherClusters: [150] });

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of a number without traces', create(), NOTHING],
  ['counts its backups, and dates the last', create(), inherits('2 backups on backups, the last of', '14', '2026'), kept(150, 400, 1)],
  ['counts its disks', create(), inherits('2 disks on local-zfs of ovh1'), world({ contents: { 'ovh1/local-zfs': [leftDisk(0), leftDisk(1)] } })],
  ['names its places in backup jobs', create(), inherits('its place in backup job a; backup job b leaves it out'), jobs(backupJob('a', [150]), forAll('b', { exclude: [150] }))],
  ['says nothing to a guest that gets its own number back', restore(ownBackup), NOTHING, kept(150, 400)],
  ['leaves the backups of another cluster to another check', create(), NOTHING, kept(150, 1), ofOtherCluster],
  ['speaks where there are other traces too', create(), inherits('1 backup', 'job a'), kept(150, 1), ofOtherCluster, jobs(backupJob('a', [150]))],
  ['says what it could not read', create(), [fact('Not readable: HA.', 'number 150')], unanswered('haServices')],
])('the check used-number %s', (_name, ...row) => expectFindings(usedNumberCheck, ...row));

test('the check used-number names its replication and its entry in HA', () =>
  expectFindings(
    usedNumberCheck,
    create(),
    inherits('replication job 150-0; HA manages ct:150'),
    world({ jobs: [job('150-0', 'ovh1', 'ovh2')], services: [{ sid: 'ct:150', node: 'ovh1' }] }),
  ));

test('the check used-number looks on the target of its replication too', () =>
  expectFindings(
    usedNumberCheck,
    [create(), replication({ vmid: 150, how: 'add', target: 'ovh2' })],
    inherits('1 disk on local-zfs of ovh2'),
    world({ contents: { 'ovh2/local-zfs': [leftDisk(0)] } }),
  ));

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of a number that another cluster uses', create(), [risk('shared-number', 150, 'shares storage backups')], ofOtherCluster],
  ['says nothing of another number', create({ vmid: 151 }), NOTHING, ofOtherCluster],
  ['says that another cluster does not answer', create(), [note('Not checked')], answering({ sharedVmids: async () => ({ storageByVmid: new Map(), hasGap: true }) })],
])('the check shared-number %s', (_name, ...row) => expectFindings(sharedNumberCheck, ...row));

const withBindMount = (vmid: number) => disks(vmid, { rootfs: ROOT_DISK, mp0: '/tank/photos,mp=/photos' });
const LEFT_OUT = [
  [snapshot(), 'Not included in Proxmox snapshots'],
  [rollback(), 'Not rolled back'],
  [backUp(), 'Not backed up'],
  [joinJob({ vmid: 103 }), 'Not backed up'],
  [replication(), 'Not replicated'],
  [move(), 'Not moved'],
  [recover(), 'Not moved'],
  [resizeDisk(), 'Not included in these sizes'],
  [destroy(), 'Not deleted'],
] as const;

// biome-ignore format: this is a table
test.each<Row>([
  ...LEFT_OUT.map(([change, words]): Row => [`says "${words}" for ${change.kind}`, change, [note(words, 'mp0 /photos')]]),
  ['says nothing of a guest without one', move({ vmid: 110 }), NOTHING],
  ['says nothing of a hidden guest', move(), NOTHING, hidden(103)],
  ['names the guests where there are two', [move(), move({ vmid: 110 })], [note('of 103 robotoff', '110 metabase')], withBindMount(110)],
  ['names the guest where the plan is not about it', move(), [note('of 103 robotoff')], aboutCluster],
])('the check bind-mounts %s', (_name, changes, finds, ...given) =>
  expectFindings(bindMountsCheck, changes, finds, withBindMount(103), ...given),
);
