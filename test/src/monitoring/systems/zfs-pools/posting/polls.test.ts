import { describe, expect, test } from 'vitest';
import { followUpEndpoints } from '../../../../../../src/monitoring/detectors/detector-list.ts';
import { DetectorDriver, gistOf } from '../../../detector-driver.ts';
import { saidOf } from '../../../recorded-cases.ts';
import { NOW } from '../../../sample-resources.ts';

describe('of a recorded disk the channel says', () => {
  test('that data is damaged in a pool that is ONLINE', () => {
    const [said, ...more] = saidOf('22');
    expect(more).toEqual([]);
    expect(said).toMatch(/^critical opens zfs-degraded: ZFS data DAMAGED: tank on pve1, 21 errors\n/);
  });
});

describe('a ZFS pool', () => {
  const listsPool = (watch: DetectorDriver, health: string, at: number) =>
    gistOf(watch.sees('/nodes/ovh2/disks/zfs', [{ name: 'data', health }], at));

  test('names the disk that failed, once its state is read in full', () => {
    const watch = new DetectorDriver();
    listsPool(watch, 'DEGRADED', NOW);
    const [endpoint] = followUpEndpoints(watch.memory.parts, NOW);
    expect(endpoint).toBe('/nodes/ovh2/disks/zfs/data');
    const disks = [
      { name: 'sda2', state: 'ONLINE' },
      { name: 'ata-ST4000-part1', state: 'UNAVAIL' },
    ];
    const state = {
      errors: 'No known data errors',
      children: [
        { name: 'data', state: 'DEGRADED', children: [{ name: 'mirror-0', state: 'DEGRADED', children: disks }] },
      ],
    };
    expect(watch.sees(endpoint!, state, NOW + 1)[0]!.text).toBe(
      'ZFS pool DEGRADED: data on ovh2, ata-ST4000 failed\nThe pool works, but is less protected if another disk fails.\nNext: check cable and SMART values, and replace what is broken.',
    );
    expect(followUpEndpoints(watch.memory.parts, NOW + 2)).toEqual([]);
    expect(watch.sees(endpoint!, state, NOW + 900)).toEqual([]);
  });

  test('with damaged data is told again only when it gets much worse, and when it is mended', () => {
    const watch = new DetectorDriver();
    const errors = (said: string) => gistOf(watch.sees('/nodes/ovh2/disks/zfs/data', { errors: said }, NOW)).join();
    expect(
      [
        'No known data errors',
        "1 data errors, use '-v' for a list",
        '1 data errors',
        '2 data errors',
        '3 data errors',
        'List of errors unavailable',
        'No known data errors',
      ].map(errors),
    ).toEqual(['', 'zfs-degraded critical opens', '', 'zfs-degraded critical goes-on', '', '', 'zfs-ok info ends']);
  });
});
