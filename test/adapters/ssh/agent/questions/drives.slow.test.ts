import { expect, test } from 'vitest';
import { nodeWith } from '../storage-node.ts';

test('a disk is asleep if smartctl leaves it alone, and an SSD is not asked', async () => {
  const answer = await nodeWith({
    '/sys/block/sda/queue/rotational': '1\n',
    '/sys/block/sdb/queue/rotational': '1\n',
    '/sys/block/sdc/queue/rotational': '0\n',
    smartctl: '[ "$*" = "-n standby,3 -i /dev/sda" ] || exit 3',
  })('asleep');
  expect(answer.facts).toEqual({ asleep: ['/dev/sdb'] });
});

test('the transaction group that a pool is writing out is read from the kernel', async () => {
  const txgs = (state: string) =>
    `txg      birth            state ndirty\n41       4728326234       C     24\n42       4728426234       ${state}     0\n43       4728526234       O     0\n`;
  const answer = await nodeWith({
    '/proc/spl/kstat/zfs/arcstats': 'hits 4 1\n',
    '/proc/spl/kstat/zfs/rpool/state': 'ONLINE\n',
    '/proc/spl/kstat/zfs/rpool/txgs': txgs('C'),
    '/proc/spl/kstat/zfs/tank/state': 'SUSPENDED\n',
    '/proc/spl/kstat/zfs/tank/txgs': txgs('S'),
  })('txgs');
  expect(answer.facts.pools).toEqual([
    { name: 'rpool', health: 'ONLINE' },
    { name: 'tank', health: 'SUSPENDED', syncing: 42 },
  ]);
});

test('a worker of pvedaemon is held by a program or a disk, and not by a task that it has started', async () => {
  const processes = [
    '11 (pvedaemon worke) S 10',
    '12 (pvedaemon worke) D 10',
    '13 (pvedaemon worke) S 10',
    '20 (zpool) D 11',
    '21 (task UPID:ovh1:) S 13',
    '22 (lvs) Z 13',
  ];
  const files = processes.map((line) => [`/proc/${Number.parseInt(line, 10)}/stat`, `${line} 1 1 0\n`]);
  expect((await nodeWith(Object.fromEntries(files))('workers')).facts).toEqual({ held: 2 });
  expect((await nodeWith({ '/proc/1/stat': '1 (systemd) S 0 1\n' })('workers')).state).toBe('absent');
});
