import { describe, expect, test } from 'vitest';
import type { BackupJob } from '../../src/core/cluster.ts';
import { type Plan, riskKeys } from '../../src/core/plan.ts';
import { planOf } from '../views/ask.ts';
import { backupJob, fourNodes, NOW, prunable } from '../views/fake-view.ts';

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
const cover = (world: ReturnType<typeof fourNodes>, job = 'nightly') =>
  planOf('backup cover', { vmid: '110', job }, world);

describe('joining a backup job', () => {
  test('lists what its first run deletes and what the later ones do, for that guest alone', async () => {
    const plan = await planOf('backup cover', { vmid: '110,117' }, withBackups([365, 30, 1], nightly()));
    expect(said(plan)).toBe(
      [
        'Backup job nightly (keeps the last 2) DELETES 3 backups of CT 110 metabase on backups. With its next run: Sat 15 Nov 2025 (2 GiB), Fri 16 Oct 2026 (2 GiB). Over the following runs: Sat 14 Nov 2026 (2 GiB).',
        'To keep one, protect it in Proxmox first.',
      ].join(' '),
    );
    expect(losers(plan)).toEqual([110]);
  });

  test('counts the rule of the storage, and every job of a pool that the guest joins', async () => {
    const byStorage = { ...withBackups([9], nightly({ keep: undefined })), backupRule: { daily: 7 } };
    expect(said(await cover(byStorage))).toContain('(keeps 7 daily) DELETES 1 backup');
    const pooled = withBackups(
      [9],
      nightly({ pool: 'web', keep: 'all' }),
      backupJob('short', [], { pool: 'web', keep: { last: 1 } }),
    );
    expect(said(await cover(pooled))).toContain('job short (keeps the last 1) DELETES 1 backup');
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
    expect([said(plan), losers(plan)]).toEqual([expect.stringMatching(/may DELETE.*timeout/), [110]]);
  });

  test('names each of many backups below the danger', async () => {
    const plan = await cover(
      withBackups(
        [...Array(14).keys()].map((day) => day + 1),
        nightly(),
      ),
    );
    expect(said(plan)).toContain('DELETES 14 backups of CT 110 metabase, 13 of them with its next run');
    expect(plan.observations.at(-1)?.value.match(/2026/g)).toHaveLength(14);
  });
});

describe('a new rule', () => {
  const shorter = (world: ReturnType<typeof fourNodes>, around = {}) =>
    planOf('backup retention', { job: 'own', keep: 'last 3' }, world, around);
  const own = backupJob('own', [110], { keep: { last: 9 } });

  test('names a second job that prunes the same guests on the same storage', async () => {
    const plan = await shorter(withBackups([1], own, backupJob('weekly', [110], { keep: { last: 1 } })));
    expect(said(plan)).toBe(
      'Backup job weekly (keeps the last 1) also prunes on backups, for 1 guest of this plan. Only what both jobs keep stays.',
    );
  });

  test('needs no new approval because its job has run meanwhile', async () => {
    const previous = await shorter(withBackups([4, 3, 2, 1], own));
    const again = await shorter(withBackups([4, 3, 2, 1, -0.6], own), { previous, now: NOW + 86_400_000 });
    expect(again.risks.flatMap(riskKeys)).toEqual(previous.risks.flatMap(riskKeys));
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

  test('to a node without the storage of its job says that its backups end', async () => {
    const world = withBackups([], backupJob('own', [110]));
    world.storages['ovh4'] = world.storages['ovh4']!.filter(({ id }) => id !== 'backups');
    expect(said(await move(world))).toBe(
      'On ovh4, CT 110 metabase has NO backup job: job own cannot use backups there.',
    );
  });
});

describe('the number of a destroyed guest', () => {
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
