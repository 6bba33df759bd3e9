import { expect, test } from 'vitest';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import type { StoredVolume } from '../../../../src/core/cluster/guest-settings.ts';
import type { ProxmoxTask } from '../../../../src/core/cluster/tasks.ts';
import type { ZfsSnapshot } from '../../../../src/core/node-program/nodes.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, GIB, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';

const ago = (seconds: number) => NOW / 1000 - seconds;

function disk(name: string, more: Partial<StoredVolume> = {}): StoredVolume {
  const vmid = Number(/-(\d+)-/.exec(name)?.[1]);
  return { volid: `local-zfs:${name}`, content: 'images', vmid, size: GIB, at: 0, protected: false, ...more };
}

const STRAY = disk('vm-200-disk-4');
const COPY = disk('subvol-117-disk-0');
const GONE = disk('vm-130-disk-1');

function task(type: string, vmid: number, more: Partial<ProxmoxTask> = {}): ProxmoxTask {
  const who = { who: 'root@pam', user: 'root@pam' };
  return { upid: 'UPID:', node: 'ovh1', start: ago(2 * HOUR), type, id: String(vmid), exit: 'OK', ...who, ...more };
}

interface Site {
  readonly tasks?: ProxmoxTask[];
  readonly snapshots?: readonly ZfsSnapshot[];
  readonly change?: (world: FakeWorld) => void;
}

/** ovh3 has only these disks, and its node program shows that no config is kept. */
async function look(disks: StoredVolume[], { tasks = [], snapshots = [], change }: Site = {}) {
  const world = Object.assign(fourNodes(), { tasks, contents: { 'ovh3/local-zfs': disks } });
  world.disksOn = { 117: ['ovh2', 'ovh3'] };
  change?.(world);
  const volumes = zfsOf([]).volumes.map((one) => ({ ...one, dataset: DATASET, volume: 'subvol-117-disk-0' }));
  const nodes = fakeNodes(['ovh3'], {
    lostGuest: async (here, { vmid, from }) => ({ vmid, from, here, quorate: true, member: true, config: {} }),
    zfsSnapshots: async () => ({ ...zfsOf(snapshots), volumes }),
  });
  return answerOf('storage space', { node: 'ovh3', storage: 'local-zfs' }, world, { nodes });
}

const DATASET = 'rpool/data/subvol-117-disk-0';
const restored = { tasks: [task('vzrestore', 117), task('qmrestore', 200), task('qmrestore', 130)] };
const replicated = (hours: number): Site => ({
  ...restored,
  snapshots: [zfsSnapshot('__replicate_117-0_1__', hours, { dataset: DATASET })],
});
const unread: Site = { change: (world) => Object.assign(world.broken, { tasks: 'it timed out' }) };
const forgotten: Site = { change: (world) => Object.assign(world, { tasksKeptSince: ago(DAY) }) };

// biome-ignore format: this is a table
test.each<[string, StoredVolume, Site, string]>([
  ['the copy of a guest that was restored elsewhere may have its newest data', COPY, restored, 'unknown'],
  ['so may its unused disk after the move home', STRAY, restored, 'unknown'],
  ['a restore that failed has replaced the config too', STRAY, { tasks: [task('qmrestore', 200, { exit: 'no space' })] }, 'unknown'],
  ['a replica from before the restore may be newer than the backup', COPY, replicated(3), 'unknown'],
  ['tasks that cannot be read may hide a restore', STRAY, unread, 'unknown'],
  ['so may a node that is down', STRAY, { change: (world) => world.nodes.push({ ...world.nodes[0]!, name: 'empty', online: false }) }, 'unknown'],
  ['and a token that sees only its own tasks', STRAY, { change: (world) => Object.assign(world.permissions, { '/': ['VM.Audit'] }) }, 'unknown'],
  ['a node may have forgotten the restore', STRAY, forgotten, 'unknown'],
  ['that does not matter for a disk that is younger than its oldest task', { ...STRAY, at: ago(HOUR) }, forgotten, 'yes'],
  ['a replica from after the restore is only a replica', COPY, replicated(1), 'yes'],
  ['the disk of a guest that was never restored could go', STRAY, { tasks: [task('qmcreate', 200), task('vzrestore', 117)] }, 'yes'],
  ['so could its old copy', COPY, {}, 'yes'],
  ['and the disk of a guest that was destroyed', GONE, { tasks: [task('qmdestroy', 130)] }, 'yes'],
  ['a number that is merely free proves nothing', GONE, restored, 'unknown'],
])('%s', async (_, volume, site, couldGo) => {
  const { table, lines, code } = await look([volume], site);
  expect(table?.rows.map((row) => row[2])).toEqual([couldGo]);
  expect(String(lines).includes('consider deleting')).toBe(couldGo === 'yes');
  // After a restore that a task shows, the disk may be the only copy.
  const isSpared = couldGo === 'unknown' && site.tasks !== undefined;
  expect(String(code).includes(`pvesm free ${volume.volid}`)).toBe(!isSpared);
});

test('the card says when the guest was restored, and blames no failed move', async () => {
  const { lines, code } = await look([COPY], restored);
  expect(String(lines)).toContain('117 wiki was restored from a backup on Sun 12:02');
  expect([String(lines).includes('may be the only copy'), code]).toEqual([true, undefined]);
  expect(String(code)).not.toContain('failed move');
});

test('the tasks of each node are read once, and only for a disk that would be offered', async () => {
  const reads = async (disks: StoredVolume[]) => {
    let count = 0;
    const tasks = {
      get() {
        count++;
        return [];
      },
    };
    await look(disks, { change: (world) => Object.defineProperty(world, 'tasks', tasks) });
    return count;
  };
  expect([await reads([STRAY, COPY]), await reads([disk('subvol-103-disk-0')])]).toEqual([4, 0]);
});

test('each of several disks in one row shows its own size and date', async () => {
  const { code } = await look([GONE, disk('vm-130-disk-7', { size: 50 * GIB, at: ago(DAY) })], {
    tasks: [task('qmdestroy', 130)],
  });
  expect(code?.[0]).toMatch(/disk-1 +# 1(\.0)? GiB\n.*disk-7 +# 50 GiB, dated Sat 14:02$/);
});
