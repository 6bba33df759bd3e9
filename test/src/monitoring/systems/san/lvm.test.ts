import { expect, test } from 'vitest';
import { cardsFile, deviceStory } from '../recorded-devices.ts';
import { ofNodes } from '../storage-driver.ts';
import { driver } from './sample-answers.ts';

const group = (more = {}) => ({
  name: 'san',
  uuid: 'u',
  size: 2 ** 40,
  free: 2 ** 39,
  missing: 0,
  autoactivated: 0,
  ...more,
});
const thin = (more = {}) => ({
  'ssh:ovh1/lvm': {
    groups: [group({ name: 'pve', free: 0 })],
    thin: [{ group: 'pve', name: 'data', size: 1000, health: '-', data: 10, metadata: 10, ...more }],
  },
});
const storage = (disk: number) => ({
  '/cluster/resources': [
    {
      type: 'storage',
      storage: 'local-lvm',
      node: 'ovh1',
      plugintype: 'lvmthin',
      status: 'available',
      disk,
      maxdisk: 1000,
    },
  ],
});

test('a shared group is one alert for all nodes; activating its disks at boot is advised against', () => {
  const all = (more = {}) => ofNodes('lvm', () => ({ groups: [group(more)], thin: [] }));
  const san = driver(all({ autoactivated: 2 }));
  expect(san.report?.advice?.[0]?.says).toContain('activates 2 guest disks');
  expect(san.titles(4, all({ free: 2 ** 30, missing: 1 }))).toEqual([
    'warning: Volume group nearly FULL: san',
    'error: Volume group INCOMPLETE: san on ovh1, ovh2, ovh3',
  ]);
});

test('thin metadata warns at 80 % and alarms at 95 %, without flapping; the full group below it is no trouble', () => {
  const san = driver(thin());
  expect(san.report?.state).toBe('OK, 1 thin pool');
  const posted = [81, 79, 82, 96, 94, 40].flatMap((metadata) => san.titles(1, thin({ metadata })));
  expect(posted.map((title) => title.split(':')[0])).toEqual(['warning', 'critical', 'info']);
  expect(san.titles(1, thin({ metadata: 100, health: 'M' }))).toEqual([
    'critical: Thin pool STOPPED: pve/data on ovh1',
  ]);
});

test('thin data is posted once: as a storage where it is one', () => {
  expect(driver(thin()).titles(1, thin({ data: 91 }))).toEqual([
    'warning: Thin pool data nearly FULL: pve/data on ovh1',
  ]);
  expect(driver(thin()).titles(1, { ...thin({ data: 91 }), ...storage(910) })).toEqual([
    expect.stringContaining('Storage 91 %'),
  ]);
});

test('without SSH Proxmox is asked for thin pools, seldom', () => {
  const [san, endpoint] = [driver(storage(100)), '/nodes/ovh1/disks/lvmthin'];
  expect([san.asked([])[endpoint], san.asked(['ovh1'])[endpoint]]).toEqual([900, undefined]);
  const pool = { vg: 'pve', lv: 'data', lv_size: '1000', used: 100, metadata_size: 100, metadata_used: 97 };
  expect(san.titles(1, { [endpoint]: [pool] })).toEqual(['critical: Thin pool metadata nearly FULL: pve/data on ovh1']);
  expect(san.titles(1, { [endpoint]: [{ ...pool, used: 0, metadata_used: 0 }] })).toEqual([
    'info: Thin pool pve/data on ovh1, which is not active',
  ]);
  expect(san.last?.unseen).toBe(true);
});

test('a thin pool that is not active, or has failed, is no all-clear', async () => {
  const stories = [
    'data-87-percent data-full extended metadata-io-error failed-then-deactivated inactive extended',
    'data-87-percent inactive extended',
  ];
  await expect(stories.map((one) => deviceStory('thin', one)).join('\n\n')).toMatchFileSnapshot(cardsFile('thin'));
});
