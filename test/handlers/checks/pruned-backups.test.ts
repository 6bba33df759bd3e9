import { describe, expect, test } from 'vitest';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { BackupJob } from '../../../src/core/cluster/cluster.ts';
import { dangerKeys, type Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { backupJob, fourNodes, job, NOW, prunable } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import { cases } from './cases.ts';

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

  test('between nodes with like jobs is no danger, and to one that keeps less it is', async () => {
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

test('ha set nodes:any names a job that would prune on a node which the rule had kept the guest from', async () => {
  const world = cases.find(({ title }) => title === 'ha set')!.world();
  world.backupJobs = [backupJob('strict', [], { all: true, node: 'ovh2', keep: { last: 1 } })];
  world.backups = [prunable(103, 400 * 24)];
  const { risks } = await planOf('ha set', { vmid: '103', nodes: 'any' }, world);
  expect(risks.find(({ code }) => code === 'failover-prunes')?.says).toMatch(/to ovh2, backup job strict .* deletes 1/);
});
