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
