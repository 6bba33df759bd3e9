import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { DEFAULT_MONITORING_LIMITS } from '../../../../../src/monitoring/detectors/index.ts';
import { notifying } from '../notifying-titles.ts';
import { container, GIB, node, SpaceDriver, storage } from './space-driver.ts';

const pool = (name: string, used: number, total: number) => ({
  name,
  health: 'ONLINE',
  alloc: used * GIB,
  size: total * GIB,
});
const POOLS = '/nodes/pve1/disks/zfs';

test('a recording gives the full pool, the disk of the container and the root disk', () => {
  const text = readFileSync(
    new URL('../../../../fixtures/recordings/systems/space/pool-97.json', import.meta.url),
    'utf8',
  );
  const news = finalNews(replay(readRecording(text, 'pool-97.json')));
  expect(news.map(({ kind, incident, text }) => [kind, incident, text.split('\n')[0]])).toEqual([
    ['disk-full', 'space/root/pve1', 'Root disk 98 % full: node pve1, 69 GiB of 70 GiB'],
    ['disk-full', 'space/guest/112/rootfs', 'Disk FULL: 112 shop, 30 GiB'],
    ['storage-full', 'storage/pve1/zfs-hdd', 'ZFS pool 97 % full: zfs-hdd on pve1, 17.7 TiB of 18.2 TiB'],
  ]);
  expect(news[1]!.offers).toMatchObject([
    { command: 'ct resize', options: { vmid: '112', disk: '+8G', volume: 'rootfs' } },
  ]);
});

describe('the disk of a container', () => {
  test('that stands at 95 % is told once, and again when it gets worse', () => {
    const watch = new SpaceDriver();
    expect(watch.hours(50, (hour) => container(101, 95 + 0.3 * Math.cos(hour)))).toEqual([
      'opens warning: Disk 95 % full: 101 ct101, 95 GiB of 100 GiB',
    ]);
    expect(watch.lists(container(101, 98.2))).toEqual(['goes-on error: Disk 98 % full: 101 ct101, 98 GiB of 100 GiB']);
    expect(watch.lists(container(101, 98.2, 125))).toEqual([
      'ends info: Disk of 101 ct101 has space again: 78 % full, 98 GiB of 125 GiB',
    ]);
  });

  test('is not well because it is stopped, unknown or moved, and is no longer seen when it stays off', () => {
    const watch = new SpaceDriver();
    watch.lists(container(101, 96));
    expect(watch.lists(container(101, 0))).toEqual([]);
    expect(watch.lists(container(101, 0, 100, { status: 'stopped' }))).toEqual([]);
    expect(watch.lists(container(101, 96, 100, { node: 'pve2' }))).toEqual([]);
    expect(watch.hours(3, () => ({ type: 'lxc', vmid: 101, node: 'pve2', status: 'unknown' }))).toEqual([]);
    expect(watch.hours(2, () => container(101, 0, 100, { status: 'stopped' }))).toEqual([
      'unseen info: the disk of 101 ct101, which is stopped',
    ]);
  });

  test('that was removed is no longer seen', () => {
    const watch = new SpaceDriver();
    watch.lists(node(), container(101, 96));
    expect([...watch.lists(node()), ...watch.lists(node())]).toEqual([
      'unseen info: the disk of 101, which was removed or is hidden from the bot',
    ]);
  });

  test('has its exceptions by tag', () => {
    const watch = new SpaceDriver({
      systems: { ...DEFAULT_MONITORING_LIMITS.systems, byTag: { cache: { diskFull: 98 } } },
    });
    const cache = (used: number, tags = 'Cache') => container(101, used, 100, { tags });
    expect(watch.lists(cache(97), container(102, 100, 100, { tags: 'ignore-space' }))).toEqual([]);
    expect(watch.lists(cache(98))).toHaveLength(1);
    expect(watch.lists(cache(98, 'ignore-space'))).toEqual([
      'unseen info: the disk of 101 ct101, which has the tag ignore-space',
    ]);
  });

  test('is not offered more space than its storage has', () => {
    const watch = new SpaceDriver();
    watch.lists(storage('local-lvm', 80, 100, { plugintype: 'lvmthin' }), container(101, 96));
    expect(watch.last.text).toContain('A larger disk would not help: storage local-lvm has only 20 GiB free.');
    expect(watch.last.offers).toMatchObject([
      { command: 'storage space', options: { storage: 'local-lvm', node: 'pve1' } },
    ]);
  });

  test('at a mount point is known from the node, stays open while that fails, and is unseen once detached', () => {
    const watch = new SpaceDriver();
    const mp0 = { volume: 'mp0', path: '/srv/data', storage: 'tank', used: 19 * GIB, free: GIB, reserved: 0 };
    watch.lists(node(), container(101, 5));
    expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101, disks: [mp0] }] })).toEqual([
      'opens warning: Disk 95 % full: /srv/data of 101 ct101, 19 GiB of 20 GiB',
    ]);
    expect(watch.last.offers?.[0]?.options).toEqual({ vmid: '101', disk: '+5G', volume: 'mp0' });
    expect(watch.sees('ssh:pve1/volumes', undefined, { status: 504, error: 'it hangs' })).toEqual([]);
    expect(watch.report?.unknown).toEqual(['Mount points of containers of pve1: it hangs']);
    expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101 }] })).toEqual([]);
    expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101, disks: [] }] })).toEqual([
      'unseen info: mp0 of 101 ct101, which is no longer mounted for writing',
    ]);
  });
});

describe('what takes the space of a mount point', () => {
  function cardOf(path: string, measured: object): string {
    const watch = new SpaceDriver({ withAgent: ['pve1'] });
    const mp0 = { volume: 'mp0', path, storage: 'tank', used: 19 * GIB, free: GIB, reserved: 0 };
    watch.lists(node(), container(101, 5));
    expect(watch.sees('ssh:pve1/volumes', { containers: [{ vmid: 101, disks: [mp0] }] })).toEqual([]);
    expect(watch.asked).toContain('ssh:pve1/holders');
    const folders = [{ name: '/var/log', bytes: 4 * GIB }];
    watch.sees('ssh:pve1/holders', { pools: [], root: [], containers: [{ vmid: 101, folders, ...measured }] });
    return watch.last.text;
  }
  const logs = (gib: number) => ({ mounts: [{ volume: 'mp0', folders: [{ name: '/data/log', bytes: gib * GIB }] }] });

  test('is named, with a line to type where that explains less than half', () => {
    expect(cardOf('/data', logs(17))).toMatch(/\nLarge folders: \/data\/log \(17 GiB\)\.\nNext: [^\n]*$/);
    expect(cardOf('/data', logs(3))).toMatch(/\(3 GiB\)\.\nThe bot does not know what takes the rest\.\n.*\npct exec/);
  });

  test('is unknown to an older node program, and no path puts a command into the line', () => {
    expect(cardOf('/my data', {}).split('\n').slice(1)).toEqual([
      'The bot does not know what takes the space.',
      'Next: delete files on it, or make it larger.',
      "pct exec 101 -- du -xh -d 2 '/my data' | sort -h | tail  # on pve1",
    ]);
    expect(cardOf('/a;reboot', {})).not.toContain('pct exec');
  });
});

describe('by pace', () => {
  test('a log is told half a day ahead with its curve, and is over when it is deleted', () => {
    const watch = new SpaceDriver();
    watch.hours(5, () => container(101, 40));
    expect(watch.hours(4, (hour) => container(101, 40 + 5 * hour))).toEqual([
      'opens warning: Disk full in about 11 hours: 101 ct101, 53 GiB of 100 GiB',
    ]);
    expect(watch.last.picture?.alt).toMatch(/53 GiB of 100 GiB used.* full in about 11 hours\.$/);
    expect(watch.last.picture?.charts[0]?.curves[1]).toMatchObject({ isForecast: true });
    expect(watch.lists(container(101, 40))[0]).toMatch(/^ends.* has space again/);
  });

  test('a storage is told too, and is over when it has stopped growing', () => {
    const told = new SpaceDriver().hours(9, (hour) => storage('tank', 500 + 40 * Math.min(hour, 4), 1000));
    expect(told[0]).toBe('opens warning: Storage full in about 10 hours: tank on pve1, 620 GiB of 1000 GiB');
    expect(told.at(-1)).toBe('ends info: Storage tank on pve1 no longer grows fast: 66 % full, 660 GiB of 1000 GiB');
  });

  test('slow growth under nightly dumps is told days ahead', () => {
    const told = new SpaceDriver().hours(80, (hour) => container(101, 40 + hour / 6 + (hour % 24 < 2 ? 20 : 0)));
    expect(told).toEqual([expect.stringMatching(/^opens warning: Disk full in about 7 days/)]);
  });

  test.each([
    ['one big copy', 12, (hour: number) => container(101, 30 + 22 * Math.min(Math.max(hour - 4, 0), 2))],
    [
      'a dump every night',
      75,
      (hour: number) => container(101, 50 + (hour % 24 < 6 ? 30 * Math.min(hour % 24, 1) : 0)),
    ],
    ['a log that is rotated at midnight', 75, (hour: number) => container(101, 55 + (hour % 24))],
    [
      'five hours of backups every night',
      75,
      (hour: number) =>
        storage('nas', 55 + (hour % 24 < 6 ? 6 * Math.min(hour % 24, 5) : 0), 100, { content: 'backup' }),
    ],
  ])('%s is no alert', (_, hours, row) => {
    expect(new SpaceDriver().hours(hours, row)).toEqual([]);
  });

  test('a night that looks like a runaway log, or passes the limit, is told the first time only', () => {
    const opened = (peak: number) =>
      new SpaceDriver()
        .hours(75, (hour) => container(101, hour % 24 <= 5 ? 50 + ((peak - 50) * (hour % 24)) / 5 : 50))
        .filter((line) => line.startsWith('opens'));
    expect(opened(80)).toHaveLength(1);
    expect(opened(93)).toHaveLength(1);
  });
});

describe('one cause is one alert', () => {
  test('a pool that squeezes ten containers, none of which is offered a larger disk', () => {
    const watch = new SpaceDriver();
    const ten = (total: number) => Array.from({ length: 10 }, (_, n) => container(101 + n, 20, total));
    watch.lists(storage('local-zfs', 200, 900), ...ten(50));
    watch.sees(POOLS, [pool('rpool', 300, 1000)]);
    expect(watch.lists(storage('local-zfs', 200, 201), ...ten(21))).toEqual([
      'opens critical: Storage FULL: local-zfs on pve1, 201 GiB',
    ]);
    expect(watch.last.guests).toHaveLength(10);
    expect(watch.last.offers).toBeUndefined();
    expect(watch.sees(POOLS, [pool('rpool', 970, 1000)])).toEqual([]);
    expect(watch.lists(storage('local-zfs', 200, 900), ...ten(50))).toEqual([
      'goes-on error: ZFS pool 97 % full: rpool on pve1, 970 GiB of 1000 GiB',
    ]);
    expect(watch.sees(POOLS, [pool('rpool', 300, 1000)])[0]).toMatch(
      /^ends info: ZFS pool rpool on pve1 has space again/,
    );
    expect(new Set(watch.news.map(({ incident }) => incident))).toEqual(new Set(['storage/pve1/local-zfs']));
  });

  test('a pool that fills notifies with a new headline each time, and not when room is made', () => {
    const watch = new SpaceDriver();
    const fills = (used: number) => {
      watch.at += 240;
      watch.lists(storage('tank', used, 1000));
      watch.sees(POOLS, [pool('tank', used, 1030)]);
    };
    for (let n = 0; n < 40; n++) fills(Math.min(800 + 8 * n, 1000));
    fills(700);
    expect(notifying(watch.news).map((title) => title.split(':')[0])).toEqual([
      'Storage 90 % full',
      'Storage full within an hour',
      'Storage 99 % full',
      'Storage FULL',
    ]);
    expect(watch.last.phase).toBe('ends');
  });

  test('a full pool does not call its storage nearly empty', () => {
    const watch = new SpaceDriver();
    watch.lists(storage('tank', 3, 73));
    watch.sees(POOLS, [pool('tank', 930, 1000)]);
    expect(watch.last.text).toContain('Storage tank on pve1 shares this space: 70 GiB free.');
  });

  test('a root disk and the storage local', () => {
    const watch = new SpaceDriver();
    expect(watch.lists(node(97), storage('local', 97, 100, { plugintype: 'dir' }))).toHaveLength(1);
    expect(watch.last.text).toContain('Root disk of pve1 shares this space: 97 % full, 3 GiB free.');
  });

  test('but two pools are two, each with the storage that Proxmox puts on it', () => {
    const watch = new SpaceDriver();
    watch.lists(storage('fast', 10, 100), storage('slow', 10, 100));
    watch.sees(POOLS, [pool('nvme', 10, 100), pool('hdd', 10, 100)]);
    expect(watch.asked).toContain('/storage?type=zfspool');
    watch.sees('/storage', [{ storage: 'slow', type: 'zfspool', pool: 'hdd/guests' }]);
    watch.sees(POOLS, [pool('nvme', 92, 100), pool('hdd', 91, 100)]);
    expect(watch.news.map(({ incident }) => incident).sort()).toEqual(['space/pool/pve1/nvme', 'storage/pve1/slow']);
    expect(watch.sees(POOLS, [pool('hdd', 91, 100)])).toEqual([
      'unseen info: ZFS pool nvme on pve1, which is no longer listed',
    ]);
  });

  test('and its card says so if the node could not measure it', () => {
    const watch = new SpaceDriver({ withAgent: ['pve1'] });
    watch.sees(POOLS, [pool('tank', 10, 100)]);
    watch.lists(node(), storage('tank', 95, 100), container(101, 1));
    watch.sees('ssh:pve1/holders', { pools: null, root: null, containers: [{ vmid: 101, folders: null }] });
    expect(watch.last.text).toContain('The node could not measure what takes the space in the pool.');
  });

  test('and its card waits for the node to say what takes the space', () => {
    const watch = new SpaceDriver({ withAgent: ['pve1'] });
    watch.sees(POOLS, [pool('tank', 10, 100)]);
    expect(watch.lists(node(), storage('tank', 95, 100), container(101, 1))).toEqual([]);
    expect(watch.asked).toContain('ssh:pve1/holders');
    const guests = [{ vmid: 101, bytes: 30 * GIB }];
    const tank = { name: 'tank', snapshots: 20 * GIB, guests, sets: [{ name: 'tank/media', bytes: 65 * GIB }] };
    watch.sees('ssh:pve1/holders', { pools: [tank], root: [], containers: [] });
    expect(watch.last.text).toContain(
      'Largest guests: 101 ct101 (30 GiB).\nLargest data sets that belong to no guest: tank/media (65 GiB).\nSnapshots hold 20 GiB.',
    );
    expect(watch.asked).not.toContain('ssh:pve1/holders');
  });
});

describe('a VM', () => {
  const AGENT = '/nodes/pve1/qemu/200/agent/get-fsinfo';
  const vm = (more = {}) => container(200, 0, 100, { type: 'qemu', name: 'erp', ...more });
  const fs = (name: string, mountpoint: string, used: number, type = 'ext4') => ({
    ...{ name, mountpoint, type, 'used-bytes': used * GIB, 'total-bytes': 100 * GIB },
    disk: [{ serial: '0QEMU_QEMU_HARDDISK_drive-scsi1' }],
  });

  test('has each device counted once, and none that is always full', () => {
    const watch = new SpaceDriver();
    watch.lists(node(), vm());
    const result = [
      ...[fs('sdb1', '/var/lib/docker', 96), fs('sdb1', '/srv', 96), fs('sda1', '/', 20)],
      ...[
        fs('loop0', '/snap/core', 100, 'squashfs'),
        fs('cd', 'D:\\', 100, 'CDFS'),
        fs('x', 'System Reserved', 99, 'NTFS'),
      ],
    ];
    expect(watch.sees(AGENT, { result })).toEqual([
      'opens warning: Disk 96 % full: /srv of 200 erp, 96 GiB of 100 GiB',
    ]);
    expect(watch.last.offers).toMatchObject([
      { command: 'vm resize', options: { volume: 'scsi1' } },
      { command: 'disk add' },
    ]);
    expect(watch.last.text).toContain('The bot cannot see what takes the space inside a VM.');
    expect(watch.last.facts?.['commands']).toEqual(['du -xh -d 2 /srv | sort -h | tail  # in VM 200']);
  });

  test('whose agent falls silent or says nonsense keeps its alert, and is not asked during its backup', () => {
    const watch = new SpaceDriver();
    watch.lists(node(), vm());
    watch.sees(AGENT, { result: [fs('sda1', '/', 96)] });
    expect(watch.asked).not.toContain(AGENT);
    expect(watch.sees(AGENT, undefined, { status: 500, error: 'QEMU guest agent is not running' })).toEqual([]);
    for (const result of [[], { error: { class: 'GenericError' } }, [{ mountpoint: '/', 'used-bytes': -1 }], null])
      expect(watch.sees(AGENT, { result })).toEqual([]);
    expect(watch.report?.unknown).toEqual(['Disks of 200 erp: its guest agent does not answer']);
    watch.hours(1, () => vm({ lock: 'backup' }));
    expect(watch.asked).not.toContain(AGENT);
    watch.lists(node(), vm());
    expect(watch.asked).toContain(AGENT);
    expect(watch.sees(AGENT, { result: [fs('sda1', '/', 50)] })[0]).toMatch(/^ends/);
  });

  test('is asked through its node where the token may not', () => {
    const watch = new SpaceDriver({ withAgent: ['pve1'] });
    watch.lists(node(), vm());
    expect(watch.asked).not.toContain('ssh:pve1/filesystems');
    watch.sees(AGENT, undefined, { status: 403 });
    expect(watch.asked).toContain('ssh:pve1/filesystems');
    const vms = [{ vmid: 200, state: 'ok', result: [fs('sda1', '/', 100)] }];
    expect(watch.sees('ssh:pve1/filesystems', { vms })).toEqual(['opens critical: Disk FULL: / of 200 erp, 100 GiB']);
  });
});

describe('a storage', () => {
  const nas = (on: string, used: number, status = 'available') =>
    storage('nas', used, 100, { node: on, shared: 1, plugintype: 'nfs', content: 'backup', status });
  const minutes = (watch: SpaceDriver, ...rows: object[]) =>
    [1, 2, 3, 4, 5].flatMap(() => watch.lists(node(), ...rows));
  const GONE = 'unseen info: storage nas, which was disabled, removed or hidden from the bot';

  test.each([
    ['full', [nas('pve1', 96)]],
    ['away', [nas('pve1', 10, 'unknown')]],
    ['full and away', [nas('pve1', 96), nas('pve2', 96, 'unknown')]],
  ])('that is %s and then disabled is no longer seen', (_, rows) => {
    const watch = new SpaceDriver();
    minutes(watch, ...rows);
    expect(minutes(watch)).toEqual([GONE]);
  });

  test('that one node misses is not back because that node has gone away too', () => {
    const watch = new SpaceDriver();
    const rows = [nas('pve1', 10), nas('pve2', 10, 'unknown')];
    minutes(watch, ...rows);
    expect(minutes(watch, node(10, { node: 'pve2', status: 'offline' }), ...rows)).toEqual([]);
    expect(minutes(watch, nas('pve1', 10))).toEqual([
      'unseen info: storage nas on pve2, where it is no longer enabled',
    ]);
  });

  test('that is full and away ends only when it is neither', () => {
    const watch = new SpaceDriver();
    minutes(watch, nas('pve1', 96), nas('pve2', 96, 'unknown'));
    expect(minutes(watch, nas('pve1', 96), nas('pve2', 96))).toEqual([
      'goes-on error: Storage 96 % full: nas, 96 GiB of 100 GiB',
    ]);
    minutes(watch, nas('pve1', 96), nas('pve2', 96, 'unknown'));
    expect(minutes(watch, nas('pve1', 10), nas('pve2', 96, 'unknown'))).toEqual([]);
    expect(minutes(watch, nas('pve1', 10), nas('pve2', 10))).toEqual(['ends info: Storage nas is available again']);
  });

  test.each([96, 88])('whose alert was open at the upgrade, and which is %i %% full then, ends once', (used) => {
    const watch = new SpaceDriver();
    watch.memory.parts['storage'] = { full: { nas: 'error' }, away: {}, offline: {} };
    expect(minutes(watch, nas('pve1', used)).filter((line) => !line.startsWith('opens'))).toEqual([]);
    expect(minutes(watch, nas('pve1', 50))).toEqual([expect.stringMatching(/^ends info: Storage nas has space again/)]);
  });

  test('is still told where the config ignores the system storage, as it always was', () => {
    const watch = new SpaceDriver({ systems: { ...DEFAULT_MONITORING_LIMITS.systems, ignore: ['storage'] } });
    expect(watch.lists(nas('pve1', 96))).toHaveLength(1);
  });
});
