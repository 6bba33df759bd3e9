import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { monitoringLimitsOf } from '../../../../../src/monitoring/from-config.ts';
import { parseSite } from '../../../config/sample-configs.ts';
import { container, SpaceDriver, storage } from './space-driver.ts';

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

test('storageFull and diskFull set the thresholds, and system show space lists the fullest first', () => {
  const config = parseSite('    watch: {storageFull: 80, diskFull: 95}');
  const watch = new SpaceDriver(monitoringLimitsOf(config, 'home'));
  expect(watch.lists(container(101, 94), storage('tank', 79, 100))).toEqual([]);
  expect(watch.lists(container(101, 95), storage('tank', 80, 100))).toHaveLength(2);
  expect(JSON.stringify(watch.report?.table)).toMatch(/ct101.*95 %.*tank.*80 %/);
});
