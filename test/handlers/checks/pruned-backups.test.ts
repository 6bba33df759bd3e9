import { describe, expect, test } from 'vitest';
import { prunedBackupsCheck } from '../../../handlers/checks/pruned-backups.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Backup, BackupJob } from '../../../src/core/cluster/cluster.ts';
import { createCtStep } from '../../../src/core/operations/guest/create-ct.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import { dangerKeys, type Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { backupJob, fourNodes, job, NOW, prunable } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import {
  around,
  type Given,
  guest,
  hidden,
  manyGuests,
  planWith,
  unanswered,
  world,
} from '../../support/commands/scenario.ts';
import { aged, forAll, jobs, keepsOne, kept, strictOnOvh2 } from './backup-scenarios.ts';
import { action, expectFindings, fact, NOTHING, type Row, refused, risk } from './findings.ts';
import {
  backUp,
  create,
  destroy,
  joinJob,
  move,
  recover,
  restore,
  setRetention,
  setSchedule,
} from './sample-changes.ts';

/** 110 metabase on ovh1 has no job, and backups of so many days ago. */
function withBackups(days: readonly number[], ...jobs: readonly BackupJob[]) {
  const world = fourNodes();
  world.permissions['/']!.push('Sys.Modify', 'Pool.Allocate');
  world.backups = days.map((ago) => prunable(110, ago * 24));
  world.backupJobs = [...jobs];
  return world;
}

const nightly = (more: Partial<BackupJob> = {}) => backupJob('nightly', [103], { keep: { last: 2 }, ...more });
const said = ({ risks }: Plan) => risks.map(({ says }) => says).join('\n');
const losers = ({ guests = [] }: Plan) =>
  guests.filter(({ actions }) => actions.some(({ action }) => action === 'backup.retention')).map(({ vmid }) => vmid);
const cover = (world: ReturnType<typeof fourNodes>, id = 'nightly') =>
  planOf('backup cover', { vmid: '110', job: id }, world);

describe('joining a backup job', () => {
  test('lists what its first run deletes and what the later ones do, for that guest alone', async () => {
    const plan = await planOf('backup cover', { vmid: '110,117' }, withBackups([365, 30, 1], nightly()));
    expect(said(plan)).toBe(
      [
        'Backup job nightly (keeps the last 2) will delete 3 backups of CT 110 metabase on backups. ' +
          'With its next run: Sat 15 Nov 2025 (2 GiB), Fri 16 Oct 2026 (2 GiB). Over the following runs: Sat 14 Nov 2026 (2 GiB).',
        'To keep one, protect it in Proxmox first.',
      ].join(' '),
    );
    expect(losers(plan)).toEqual([110]);
  });

  test('counts the rule of the storage, and every job of a pool that the guest joins', async () => {
    const byStorage = { ...withBackups([9], nightly({ keep: undefined })), backupRule: { daily: 7 } };
    expect(said(await cover(byStorage))).toContain('(keeps 7 daily) will delete 1 backup');
    const pooled = withBackups(
      [9],
      nightly({ pool: 'web', keep: 'all' }),
      backupJob('short', [], { pool: 'web', keep: { last: 1 } }),
    );
    expect(said(await cover(pooled))).toContain('job short (keeps the last 1) will delete 1 backup');
  });

  test('stays routine where nothing goes that would stay otherwise', async () => {
    const guarded = withBackups([], nightly());
    guarded.backups = [prunable(110, 99, 'lxc', { protected: true }), prunable(110, 99, 'qemu')];
    const worlds = [
      guarded,
      withBackups([30, 9], nightly({ keep: 'all' })),
      withBackups([30, 9], nightly({ neverPrunes: true })),
      withBackups([30, 9], nightly({ storage: 'local' })),
      withBackups(
        [2, 1],
        nightly({ keep: { last: 30 }, schedule: 'sun 01:00' }),
        backupJob('own', [110], { keep: { last: 2 } }),
      ),
    ];
    for (const world of worlds) expect(losers(await cover(world))).toEqual([]);
  });

  test('is not taken for harmless where the storage does not answer', async () => {
    const plan = await cover({ ...withBackups([], nightly()), broken: { storedBackups: 'timeout' } });
    expect([said(plan), losers(plan)]).toEqual([expect.stringMatching(/may delete.*timeout/), [110]]);
  });

  test('names young backups that only rotate out, and stays routine', async () => {
    const plan = await cover(withBackups([1, 0.01], nightly({ keep: { daily: 3 } })));
    expect(said(plan)).toContain(
      'will eventually delete 2 backups of CT 110 metabase on backups, as it does its own. Not with its next run, but with later ones: Sat 14 Nov 2026 (2 GiB), Sun 15 Nov 2026 (2 GiB).',
    );
    expect([plan.risks[0]?.items?.length, losers(plan)]).toEqual([2, []]);
  });

  test('is no rotation with a backup that is older, goes at once, or is of an earlier guest', async () => {
    const inherited = withBackups([1], nightly());
    inherited.archived = { [inherited.backups[0]!.volid]: { mac: 'BC:24:11:00:09:99' } };
    const worlds = [
      withBackups([3, 0.01], nightly({ keep: { last: 3 } })),
      withBackups([40], nightly({ keep: { daily: 7, monthly: 12 } })),
      withBackups([1], nightly({ keep: { last: 12 }, schedule: 'hourly' })),
      withBackups([0.01], nightly({ keep: { last: 1 } })),
      inherited,
    ];
    for (const world of worlds) expect(losers(await cover(world))).toEqual([110]);
  });

  const everyDay = (days: number) => [...Array(days).keys()].map((day) => day + 1);

  test('tells many backups in stretches, which end at one that stays', async () => {
    const world = withBackups(everyDay(40), nightly());
    world.backups[9] = { ...world.backups[9]!, protected: true };
    expect(said(await cover(world))).toMatch(
      /With its next run: all 30 from Tue 6 Oct 2026 [\d:]+ to Wed 4 Nov 2026 [\d:]+ \(60 GiB\), all 8 from Fri 6 Nov/,
    );
  });

  test('goes on in further facts where one would be cut', async () => {
    const world = withBackups(everyDay(80), nightly());
    world.backups = world.backups.map((backup, index) => ({ ...backup, protected: index % 2 === 1 }));
    const lists = (await cover(world)).observations.filter(({ label }) => label.startsWith('Deleted of'));
    expect(lists.flatMap(({ value }) => value.match(/2026/g))).toHaveLength(40);
    expect(lists.filter(({ value }) => value.length > 500)).toEqual([]);
  });
});

describe('a new rule', () => {
  const shorter = (world: ReturnType<typeof fourNodes>, around = {}) =>
    planOf('backup retention', { job: 'own', keep: 'last 3' }, world, around);
  const own = backupJob('own', [110], { keep: { last: 9 } });

  test('names a second job that prunes the same guests on the same storage', async () => {
    const plan = await shorter(withBackups([1], own, backupJob('weekly', [110], { keep: { last: 1 } })));
    expect(said(plan)).toBe(
      'Backup job weekly (keeps the last 1) also prunes on backups, for 1 guest of this plan. A backup stays only if both jobs keep it.',
    );
  });

  test('needs no new approval because its job has run meanwhile', async () => {
    const previous = await shorter(withBackups([4, 3, 2, 1], own));
    const again = await shorter(withBackups([4, 3, 2, 1, -0.6], own), { previous, now: NOW + 86_400_000 });
    expect(again.risks.flatMap(dangerKeys)).toEqual(previous.risks.flatMap(dangerKeys));
    expect(again.intent).toEqual(previous.intent);
  });
});

describe('a move', () => {
  const bound = (node: string, more: Partial<BackupJob> = {}) =>
    backupJob(`of-${node}`, [], { all: true, node, keep: { last: 3 }, ...more });
  const move = (world: ReturnType<typeof fourNodes>) => planOf('ct migrate', { vmid: '110', target: 'ovh4' }, world);

  test('moving a guest prunes old backups only if the job of its new node keeps fewer', async () => {
    const like = withBackups(
      [15, 8, 1],
      bound('ovh1', { schedule: 'sun 01:00' }),
      bound('ovh4', { schedule: 'mon 03:00' }),
    );
    expect(said(await move(like))).toBe('');
    expect(losers(await move(withBackups([3, 2, 1], bound('ovh1'), bound('ovh4', { keep: { last: 1 } }))))).toEqual([
      110,
    ]);
  });

  test('goes by itself to a node where no backup is deleted, and rather to one where a job takes the guest', async () => {
    const chosen = async (...jobs: readonly BackupJob[]) => {
      const world = withBackups([30, 20], ...jobs);
      const plans = [planOf('ct migrate', { vmid: '110' }, world), planOf('node drain', { node: 'ovh1' }, world)];
      const moves = (await Promise.all(plans)).flatMap((plan) =>
        changesOfPlan(plan).filter((one) => one.kind === 'move'),
      );
      return moves.filter(({ vmid }) => vmid === 110).map(({ target }) => target);
    };
    const short = { keep: { last: 1 } };
    expect(await chosen(bound('ovh2', short), bound('ovh4', short))).toEqual(['ovh3', 'ovh3']);
    expect(await chosen(bound('ovh1'), bound('ovh2'))).toEqual(['ovh2', 'ovh2']);
    expect(await chosen(bound('ovh1'), bound('ovh4'))).toEqual(['ovh4', 'ovh4']);
  });

  test.each([
    ['ovh2', 'ovh4'],
    ['ovh4', 'ovh2'],
  ])('after a failure avoids the job of %s where %s has an equal copy', async (pruning, other) => {
    const world = withBackups([30, 20], bound(pruning, { keep: { last: 1 } }));
    world.nodes = world.nodes.map((node) => ({ ...node, online: node.name !== 'ovh1' }));
    world.jobs = [job('110-0', 'ovh1', 'ovh2'), job('110-1', 'ovh1', 'ovh4')];
    const config = { hostname: 'metabase', rootfs: 'local-zfs:subvol-110-disk-0,size=8G' };
    const nodes = fakeNodes(['ovh2', 'ovh4'], {
      lostGuest: async () => ({ quorate: true, member: false, config }),
      zfsSnapshots: async () => zfsOf([zfsSnapshot('__replicate_110-0_1__', 1, { volume: 'subvol-110-disk-0' })], 110),
      dryRun: async () => ({ would: [] }),
    });
    const plan = await planOf('ct recover', { vmid: '110' }, world, { nodes, outage: { fencedAt: NOW / 1000 - 600 } });
    expect(changesOfPlan(plan).find((change) => change.kind === 'recover')?.target).toBe(other);
  });

  test('to a node without the storage of its job says that its backups end', async () => {
    const world = withBackups([], backupJob('own', [110]));
    world.storages['ovh4'] = world.storages['ovh4']!.filter(({ id }) => id !== 'backups');
    expect(said(await move(world))).toBe(
      'On ovh4, CT 110 metabase has no backup job: job own cannot use backups there.',
    );
  });
});

describe('the number of a destroyed guest', () => {
  test('is not called free while it has backups', async () => {
    const world = withBackups([3]);
    const plan = await planOf('ct destroy', { vmid: '110' }, world);
    const without = await planOf('ct destroy', { vmid: '110' }, withBackups([]));
    expect([plan.intent['backupsStay'], without.intent['backupsStay']]).toEqual([true, undefined]);
  });

  test('is passed over for its backups on any node, its disks, and its place in a job', async () => {
    const world = withBackups([], backupJob('all', [], { all: true, exclude: [102] }), backupJob('list', [104]));
    world.backups = [{ ...prunable(100, 48, 'qemu', { storage: 'local' }), node: 'ovh4' }];
    const disk = {
      volid: 'local-zfs:subvol-101-disk-0',
      content: 'rootdir',
      vmid: 101,
      size: 1,
      at: 0,
      protected: false,
    };
    world.contents = { 'ovh2/local-zfs': [disk] };
    const create = (more = {}) => planOf('ct create', { hostname: 'shop', node: 'ovh1', ...more }, world);
    expect((await create()).target.vmid).toBe(105);
    expect(said(await create({ vmid: '102' }))).toContain('backup job all leaves it out');
  });
});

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
const noted = (...all: string[]) => world({ backups: all.map((notes, day) => aged(150, 400 + day, { notes })) });
const ofTwin = (age: number, parts: Partial<Backup> = {}) =>
  aged(150, age, { owner: 'another-cluster', twin: { maker: 'there', data: 'current' }, ...parts });
const moved = (...others: Backup[]) => world({ backups: [ofTwin(400, { notes: 'gone-150 bascule:k3x9' }), ...others] });
const newJob = (keep: string) => joinJob({ job: 'new', newJob: { schedule: '02:30', storage: 'backups', keep } });
const onServer = world({ serverPruneJobs: [], backups: [] });
const days = (from: number, count: number) => Array.from({ length: count }, (_, day) => from + day);
const keeping = (last: number, parts: Partial<BackupJob> = {}) =>
  jobs(backupJob('nightly', [103], { keep: { last }, ...parts }));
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
  ['lets the backup of a move push out one more', restore(ownBackup), [fact('Expire as usual')], forNewGuests, moved(ofTwin(401))],
  ['warns where more go after a move', restore(ownBackup), deletes(150, /3 backups of CT 150[^.]*\. With/), forNewGuests, moved(ofTwin(401), ofTwin(402))],
  ['warns of a twin’s backup that is newer than the restored one', restore(ownBackup), deletes(150, '1 belongs to a guest of another'), forNewGuests, moved(ofTwin(399))],
  ['warns of the backup of a twin that is meant to run', restore(ownBackup), deletes(150, '1 belongs to a guest of another'), forNewGuests, moved(ofTwin(401, { twin: { maker: 'there', data: 'current', apartFrom: ['off'] } }))],
  ['doubts only the backups that lack the name of a guest that comes back', restore(ownBackup), deletes(150, '1 may belong to another guest: “mail”.'), forNewGuests, noted('gone-150', 'mail')],
  ['doubts all if the backup of that guest cannot be opened', restore(ownBackup), deletes(150, '2 may belong to another guest'), forNewGuests, noted('gone-150', 'mail'), unanswered('backupGuest')],
  ['doubts all under the number of another guest', restore({ vmid: 151, backup: ownBackup.backup }), deletes(151, '1 may belong to another guest'), forNewGuests, world({ backups: [aged(150, 400), aged(151, 400, { notes: 'gone-150' })] })],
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

const RESCHEDULED = action('backup.schedule', 'disruptive', 103);
const itemsOf = (...days: number[]) => days.map((age) => `backups@${NOW / 1000 - age * 86_400}`);
const approved = (code: PlanDangerCode, ...days: number[]) =>
  around({ previous: planWith({ risks: [{ code, vmid: 103, says: '', items: itemsOf(...days) }] }) });
const toApprove = (...days: number[]) => risk('deletes-backups', 103, `[${itemsOf(...days).join()}]`);
const keepFour = setRetention({ keep: 'keep-last=4' });
const threeOld = kept(103, 402, 401, 400);
const pooled = (parts: Partial<BackupJob> = {}) =>
  jobs(backupJob('pooled', [], { pool: 'web', ...keepsOne, ...parts }));
const comesBack = (given: Record<string, string>) => restore({ backup: aged(150, 400).volid, given });

// biome-ignore format: this is a table
test.each<Row>([
  ['goes by the newest of the backups that were approved', keepFour, [toApprove(402, 401), approval(103), approval(103)], threeOld, approved('deletes-backups', 402, 401)],
  ['goes by the approved backups for a new schedule', setSchedule(), [toApprove(2), approval(103), RESCHEDULED], keeping(3, { schedule: 'yearly' }), kept(103, 2, 1), approved('deletes-backups', 2)],
  ['does not go by the items of another danger', keepFour, [toApprove(402, 401, 400), approval(103), approval(103)], threeOld, approved('sudo', 402)],
  ['takes a young backup that a new rule rotates out for a loss', setRetention({ keep: 'keep-last=7' }), [toApprove(0.5), approval(103), approval(103)], kept(103, 0.5)],
  ['only warns of a new schedule where the storage cannot be read', setSchedule(), [risk('may-delete-backups', 103), approval(103), RESCHEDULED], keeping(3, { schedule: 'yearly' }), unreadable],
  ['finds the pool in the second of two changes', [joinJob({ job: 'a' }), joinJob({ job: 'b', pool: 'web' })], [risk('deletes-backups', 110), approval(110)], pooled(), kept(110, 400)],
  ['goes by the pool that a moved guest is in', move(), [risk('deletes-backups', 103), approval(103)], pooled({ node: 'ovh2' }), guest(103, { pool: 'web' }), kept(103, 400)],
  ['says nothing of a Backup Server for a move beside another change', [move(), joinJob({ job: 'none' })], NOTHING, strictOnOvh2, onServer],
  ['says what a Backup Server does where a move may lose backups', move(), [risk('may-delete-backups', 103), fact(), approval(103)], strictOnOvh2, onServer, unreadable],
  ['does not speak of the right to prune for a rule that keeps all', setRetention({ keep: 'keep-all=1' }), [fact('prunes nothing'), approval(103)], onServer],
])('the check pruned-backups %s', (_name, changes, finds, ...given) =>
  expectFindings(prunedBackupsCheck, changes, finds, jobs(backupJob('nightly', [103])), ...given),
);

test('the check pruned-backups goes by the approved backups where the plan does more than set the rule', () =>
  expectFindings(
    prunedBackupsCheck,
    [keepFour, move({ vmid: 117, target: 'ovh4' })],
    [toApprove(402), approval(103), approval(103)],
    jobs(backupJob('nightly', [103])),
    threeOld,
    approved('deletes-backups', 402),
  ));

test('the check pruned-backups asks for an admin only for the one of two guests that loses an old backup', () =>
  expectFindings(
    prunedBackupsCheck,
    [joinJob(), joinJob({ vmid: 117 })],
    [
      risk('deletes-backups', 117, 'will delete 1 backup of CT 117'),
      risk('deletes-backups', 110, 'will eventually delete 1 backup of CT 110'),
      approval(117),
    ],
    jobs(backupJob('nightly', [103])),
    keeping(7),
    world({ backups: [aged(110, 0.4), aged(117, 400)] }),
  ));

test('the check pruned-backups does not trust what was read for the approval of a guest that exists', () =>
  expectFindings(
    prunedBackupsCheck,
    joinJob(),
    [risk('may-delete-backups', 110), approval(110)],
    jobs(backupJob('nightly', [103])),
    keeping(1),
    unreadable,
    around({ previous: planWith({ steps: [startStep({ node: 'ovh1', type: 'lxc', vmid: 110, name: '' })] }) }),
  ));

test.each<Row>(
  ['hostname', 'name'].map(
    (key): Row => [
      `calls a guest that comes back by its ${key}`,
      comesBack({ [key]: 'shop' }),
      [risk('deletes-backups', 150, 'CT 150 shop'), approval(150)],
      jobs(forAll('all', keepsOne)),
      kept(150, 400, 401),
    ],
  ),
)('the check pruned-backups %s', (_name, changes, finds, ...given) =>
  expectFindings(prunedBackupsCheck, changes, finds, jobs(backupJob('nightly', [103])), ...given),
);

test('the short form of a loss of backups counts those of its own guest', async () => {
  const cluster = fourNodes();
  cluster.permissions['/']!.push('Sys.Modify');
  cluster.backups = [aged(110, 400), aged(110, 401), aged(117, 400)];
  cluster.backupJobs = [backupJob('nightly', [103], keepsOne)];
  const { risks } = await planOf('backup cover', { vmid: '110,117' }, cluster);
  expect(risks.map(({ brief }) => brief)).toEqual([
    expect.stringMatching(/will delete 2 backups of CT 110 metabase on backups\.$/),
    expect.stringMatching(/will delete 1 backup of CT 117 wiki on backups\.$/),
  ]);
});

const SKIPPED = { skipped: ['mysql'] };
const lists = (...marks: Partial<Backup>[]) => world({ backups: marks.map((one, index) => aged(110, 9 + index, one)) });
const damagedPool = around({ damagedPools: { ovh1: ['tank'] } });

// biome-ignore format: this is a table
test.each<[string, Row[2], ...Given[]]>([
  ['warns of the last complete backup', [risk('damaged-backup', 110, 'last complete backup of CT 110')], lists(SKIPPED, {})],
  ['adds nothing where a complete one is protected', NOTHING, lists(SKIPPED, {}, { protected: true })],
  ['adds nothing where none was complete', NOTHING, lists(SKIPPED, SKIPPED)],
  ['adds nothing where the newest is complete', NOTHING, lists({}, SKIPPED)],
  ['names a damaged pool', [risk('damaged-pool', 110, 'tank on ovh1')], lists({}), damagedPool],
  ['says no more of a hidden guest', NOTHING, lists(SKIPPED, {}), damagedPool, hidden(110)],
])('a plan that prunes %s', (_name, finds, ...given) =>
  expectFindings(prunedBackupsCheck, joinJob(), [risk('deletes-backups', 110), ...finds, approval(110)], jobs(backupJob('nightly', [103], keepsOne)), ...given),
);

const runKeeps = (count: number) =>
  backUp({ vmid: 110, prunes: { job: 'nightly', given: { 'prune-backups': `keep-last=${count}` } } });
const FAILED = { verified: 'failed' } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['refuses where the last sound backup would go', runKeeps(3), refused('conflict', 'last intact backup of CT 110'), lists(FAILED, FAILED, {})],
  ['deletes nothing where the rule keeps them all', runKeeps(4), NOTHING, lists(FAILED, FAILED, {})],
  ['names only the backups beyond the rule', runKeeps(3), [risk('deletes-backups', 110, /\[backups@\d+\]$/), approval(110)], lists({}, FAILED, {})],
])('a single run of a job %s', (_name, ...row) => expectFindings(prunedBackupsCheck, ...row));

test.each([
  ['are all its own', {}, []],
  ['include one of another cluster', { owner: 'another-cluster' }, [110]],
] as const)('who must approve that young backups make way for new ones, if they %s', async (_, marks, needsAdmin) => {
  const cluster = withBackups([], nightly({ keep: { last: 7 } }));
  cluster.backups = [aged(110, 0.4, marks), aged(110, 1.4)];
  expect(losers(await cover(cluster))).toEqual(needsAdmin);
});
