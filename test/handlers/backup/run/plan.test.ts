import { describe, expect, test } from 'vitest';
import { DAY, toMs } from '../../../../src/core/basics/time-units.ts';
import { makeJointPlan } from '../../../../src/core/changes/joint-plan.ts';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { MonitoredView } from '../../../../src/core/commands/command-contexts.ts';
import { type Plan, planFingerprint } from '../../../../src/core/plans/plan.ts';
import {
  commandNamed,
  noAlerts,
  parse,
  planContext,
  planOf,
  refusalOf,
} from '../../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import {
  backup,
  backupJob,
  type FakeWorld,
  fourNodes,
  GIB,
  NOW,
  prunable,
} from '../../../support/commands/fake-cluster-reader.ts';
import {
  asIs,
  expectRefusedWithAdvice,
  isOff,
  ofGuest,
  type RefusalRow,
  twoOff,
} from '../../../support/commands/refusal-cases.ts';
import {
  answering,
  disks,
  guest,
  inContext,
  storage,
  underHa,
  world as worldWith,
} from '../../../support/commands/scenario.ts';
import { paramsOf } from '../../plan-parts.ts';

describe('backup run', () => {
  const run = (options: Record<string, string>, world = fourNodes(), around = {}) =>
    planOf('backup run', { vmid: '103', ...options }, world, around);
  const storageOf = (plan: Plan) => paramsOf(plan)['storage'];

  test('backup run prunes nothing, and prefers the storage of an enabled job to that of a disabled one', async () => {
    const world = fourNodes();
    world.backupJobs = [
      backupJob('a-old', [103], { enabled: false, storage: 'local' }),
      backupJob('b-new', [], { all: true, compress: 'lzo' }),
    ];
    const plan = await run({}, world);
    expect(paramsOf(plan)).toMatchObject({ storage: 'backups', compress: 'lzo', mode: 'snapshot', remove: 0 });
    expect(storageOf(await run({ storage: 'local' }, world))).toBe('local');
  });

  test('has monitoring compute its outcomes once for a plan of several guests, and anew for the next plan', async () => {
    let computed = 0;
    const outcomes = async () => {
      computed++;
      return [];
    };
    const monitored = { alerts: { ...noAlerts, outcomes } } as Partial<MonitoredView> as MonitoredView;
    const world = fourNodes();
    const command = commandNamed('backup run') as ChangeCommand;
    const members = (await planContext(world).reader.guests())
      .filter(({ vmid }) => vmid === 103 || vmid === 200)
      .map((guest) => ({ command, guest, values: parse(command, { vmid: String(guest.vmid), storage: 'backups' }) }));
    const planBoth = () => makeJointPlan(members, { ...planContext(world), monitored }, []);

    expect((await planBoth()).members).toHaveLength(2);
    expect(computed).toBe(1);
    await planBoth();
    expect(computed).toBe(2);
  });

  test.each(['stop', 'suspend'])('in %s mode says that it interrupts the guest', async (mode) => {
    const plan = await run({ mode });
    expect(paramsOf(plan)['mode']).toBe(mode);
    expect(plan.risks.map(({ code }) => code)).toContain('suspends');
  });

  test('keeps the storage that was approved when the job names another one since', async () => {
    const world = fourNodes();
    const previous = await run({}, world);
    world.backupJobs = [backupJob('nightly', [103], { storage: 'local' })];
    const again = await run({}, world, { previous });
    expect([storageOf(again), planFingerprint(again)]).toEqual(['backups', planFingerprint(previous)]);
  });

  test('asks nothing of the size of the last one where blocks are kept once', async () => {
    const world = fourNodes();
    world.storages['ovh1']![2] = { ...world.storages['ovh1']![2]!, type: 'pbs', free: 500 * GIB };
    world.backups.push({ ...backup(103, 5), size: 700 * GIB });
    expect(storageOf(await run({}, world))).toBe('backups');
  });

  const keepingTwo = (job = {}): FakeWorld => ({
    ...fourNodes(),
    backupLimit: 2,
    backupRule: { last: 2 },
    backupJobs: [backupJob('nightly', [103], job)],
    backups: [backup(103, 5), backup(103, 29), backup(103, 53, { protected: true })],
  });

  const protection = (plan: Plan) => [
    paramsOf(plan)['remove'],
    paramsOf(plan)['protected'],
    plan.steps[0]?.afterwards?.call.params,
  ];
  const FOR_A_WHILE = [0, 1, { protected: 0 }];
  const PLAIN = [0, undefined, undefined];
  const FOREIGN = [backup(103, 5), backup(103, 29, { owner: 'another-cluster' })];

  // biome-ignore format: this is a table
  test.each<[string, FakeWorld, Record<string, string>, unknown[]]>([
    ['the storage keeps no more', keepingTwo(), {}, FOR_A_WHILE],
    ['there is room, since protected ones do not count', { ...keepingTwo(), backupLimit: 3 }, {}, PLAIN],
    ['a job keeps more than the storage', keepingTwo({ keep: { last: 3 } }), {}, FOR_A_WHILE],
    ['another cluster has backups there', { ...keepingTwo(), backups: FOREIGN }, {}, FOR_A_WHILE],
    ['its job never prunes', keepingTwo({ neverPrunes: true }), { job: 'nightly' }, FOR_A_WHILE],
    ['its job protects every backup', keepingTwo({ neverPrunes: true, settings: { protected: '1' } }), { job: 'nightly' }, [0, '1', undefined]],
  ])('deletes nothing, and needs no admin, where %s', async (_, world, options, expected) => {
    const plan = await run(options, world);
    expect(protection(plan)).toEqual(expected);
    expect(plan.guests?.[0]?.actions.map(({ action }) => action)).toEqual(['backup.run']);
  });

  test('keeps its approval if the limit is reached by its set time, or is no longer reached', async () => {
    const withRoom = { ...keepingTwo(), backupLimit: 3 };
    const previous = await run({}, keepingTwo());
    expect(planFingerprint(await run({}, withRoom, { previous }))).toBe(planFingerprint(previous));
    const command = commandNamed('backup run') as ChangeCommand;
    const later = { ...planContext(withRoom), at: { epochMs: NOW + toMs(DAY), zone: 'UTC' } };
    expect((await command.plan(parse(command, { vmid: '103' }), later)).steps[0]?.afterwards).toBeDefined();
  });

  test('is refused where the storage takes neither one more backup nor one more that is protected', async () => {
    const world = keepingTwo();
    world.permissions['/'] = world.permissions['/']!.filter((right) => right !== 'Datastore.Allocate');
    world.backups.push(...[77, 101, 125, 149].map((hours) => backup(103, hours, { protected: true })));
    expect((await refusalOf('backup run', { vmid: '103' }, world)).why).toContain('only 5 protected backups');
  });

  // biome-ignore format: this is a table
  test.each<[string, object, RegExp | undefined]>([
    ['this morning’s, for which the new one stands in', { keep: { daily: 7 } }, /^the backup of Sun \S+\nnightly keeps 7 daily, and runs .*protect it/],
    ['the oldest two', { keep: { last: 2 } }, /^the backups of Sun \S+, Sat \S+\n/],
    ['the new one too', { keep: { daily: 7 }, schedule: '23:00' }, /^this new backup and the backup of Sun/],
    ['nothing while it has room', { keep: { last: 4 } }, undefined],
    ['nothing if it is disabled', { keep: { last: 1 }, enabled: false }, undefined],
    ['nothing if it never prunes', { keep: { last: 1 }, neverPrunes: true }, undefined],
  ])('names what the next job will prune: %s', async (_, job, expected) => {
    const world = { ...keepingTwo(job), backups: [prunable(103, 11), prunable(103, 35)] };
    const facts = (await run({}, world)).observations.filter(({ label }) => /next job$/i.test(label));
    expect(facts.map(({ value }) => value).join('\n')).toMatch(expected ?? /^$/);
  });
});

function withJobs(job: Partial<BackupJob>, mayPrune = true): FakeWorld {
  const world = fourNodes();
  const others = world.permissions['/']!.filter((right) => right !== 'Datastore.Allocate');
  world.permissions = { '/': mayPrune ? [...others, 'Datastore.Allocate'] : others };
  world.backupJobs = [backupJob('strict', [110], { keep: { last: 1 } }), backupJob('nightly', [103], job)];
  return world;
}

const KEEPS_SEVEN = { keep: { last: 7 } };

// biome-ignore format: this is a table
test.each<[string, FakeWorld, object, [remove: number, rule?: string]]>([
  ['by its own rule', withJobs(KEEPS_SEVEN), {}, [1, 'keep-last=7']],
  ['by the rule of the storage if it has none', withJobs({}), {}, [1, undefined]],
  ['nothing if it never prunes', withJobs({ ...KEEPS_SEVEN, neverPrunes: true }), {}, [0, undefined]],
  ['nothing on another storage', withJobs(KEEPS_SEVEN), { storage: 'local' }, [0, undefined]],
  ['nothing if the token may not pass its rule', withJobs(KEEPS_SEVEN, false), {}, [0, undefined]],
])('a run of a job prunes %s', async (_, world, options, pruning) => {
  const params = paramsOf(await planOf('backup run', { vmid: '103', job: 'nightly', ...options }, world));
  expect([params['remove'], params['prune-backups']]).toEqual(pruning);
});

test.each([
  ['a guest that is not in the job', '110', {}, 'It is not in job nightly'],
  [
    'a job with a hook script',
    '103',
    { settings: { mode: 'snapshot', script: '/root/dump-db' } },
    'sets script, which',
  ],
])('a run of a job is refused for %s', async (_, vmid, job, why) => {
  expect((await refusalOf('backup run', { vmid, job: 'nightly' }, withJobs(job))).why).toContain(why);
});

const backupOf110Runs = (world: FakeWorld) =>
  (world.runningBackups = { ovh1: [{ upid: 'UPID', vmid: 110, ours: false }] });

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['backup run', 'a backup of a hidden guest', { vmid: '103' }, asIs, 'not-found', /no such guest/, { sees: (vmid) => vmid !== 103 }],
  ['backup run', 'a backup under a lock', { vmid: '103' }, ofGuest(0, { lock: 'backup' }), 'conflict', /locked \(backup\)/],
  ['backup run', 'a backup on a dead node', { vmid: '117' }, isOff('ovh2'), 'unavailable', /ovh2 is offline/],
  ['backup run', 'a backup without quorum', { vmid: '103' }, twoOff, 'no-quorum', /The cluster has no quorum/],
  ['backup run', 'a backup beside another of the node', { vmid: '103' }, backupOf110Runs, 'conflict', /A backup of 110 runs on ovh1/],
  ['backup run', 'a backup beside a job of the node', { vmid: '103' }, (world) => (world.runningBackups = { ovh1: [{ upid: 'UPID', ours: false }] }), 'conflict', /A backup job runs on ovh1/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

const servesBackups = worldWith({ storageServers: [{ storage: 'backups', guest: { vmid: 103 } }] as never });
const onRootDisk = (id: string) =>
  inContext(() => ({ storagesOnRootDisk: async () => [{ node: 'ovh1', storage: id }] as never }));
const jobToLocal = backupJob('second', [103], { storage: 'local' });
const secondJob = worldWith({ backupJobs: [backupJob('nightly', [103]), jobToLocal] });
const ROOTFS = 'local-zfs:subvol-103-disk-0,size=8G';

// biome-ignore format: this is a table
test.each<Row>([
  ['never chooses a storage that the guest serves', { refused: 'conflict', why: /serves backups itself/, next: /storage:local/ }, servesBackups],
  ['takes the storage of its other job instead', { sent: [{ storage: 'local' }], dangers: [] }, servesBackups, secondJob],
  ['warns if somebody names the storage that it serves', { dangers: ['backup-into-itself'] }, servesBackups, typed({ storage: 'backups' })],
  ['avoids a storage that has moved onto the root disk', { sent: [{ storage: 'local' }] }, onRootDisk('backups'), secondJob],
  ['takes that one for lack of another job, and warns', { sent: [{ storage: 'backups' }], dangers: ['backup-on-root-disk'] }, onRootDisk('backups')],
  ['does not fill a storage', { refused: 'conflict', why: /full/ }, storage('backups', { free: GIB })],
  ['needs room for a backup like the last', { refused: 'conflict', why: /last backup takes/ }, worldWith({ backups: [backup(103, 5, { size: 6000 * GIB })] })],
  ['does not stop a guest of HA', { refused: 'conflict', why: /HA manages/ }, underHa(103), typed({ mode: 'stop' })],
  ['interrupts no guest that is off', { sent: [{ mode: 'snapshot' }], dangers: [] }, guest(103, { status: 'stopped' }), underHa(103), typed({ mode: 'stop' })],
  ['notes a disk that the backup leaves out', { intent: { leftOut: [/^mp0/] } }, disks(103, { rootfs: ROOTFS, mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,backup=0' })],
  ['notes that a VM’s system disk is left out', { intent: { missingDisk: 'scsi0' } }, guest(103, { type: 'qemu' }), disks(103, { scsi0: 'local-zfs:vm-103-disk-0,backup=0', scsi1: 'local-zfs:vm-103-disk-1' })],
  ['doubts a backup on a storage that has lost chunks', { intent: { isUnproven: true } }, answering({ storagesWithLostChunks: async () => ['backups'] })],
  ['locks the guest and its node’s backups', { locks: [/103/, /ovh1/] }],
])('the plan %s', (_, expected, ...given) => expectPlan('backup run', expected, typed({ vmid: '103' }), ...given));
