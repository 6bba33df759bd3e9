import { expect, test } from 'vitest';
import { HOUR } from '../../../../../src/core/basics/time-units.ts';
import { cardsFile, deviceStory } from '../recorded-devices.ts';
import { ofNodes } from '../storage-driver.ts';
import { BOTH, driver, map } from './sample-answers.ts';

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

test('a pool whose storage has no figures, as on a node that is off, is not taken for one without a storage', () => {
  const san = driver({ ...thin({ data: 85 }), ...storage(850) });
  const [row] = storage(0)['/cluster/resources'];
  const away = { '/cluster/resources': [{ ...row, status: 'unknown', disk: undefined, maxdisk: undefined }] };
  expect(san.titles(2, away)).toEqual([]);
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

const NO_LVM = { 'ssh:ovh1/lvm': { groups: [], thin: [] } };

test.each([
  ['has none', {}, undefined],
  ['gets a storage on LVM', storage(0), 300],
  ['gets a SAN', { 'ssh:ovh1/multipath': { maps: [map(BOTH)] } }, 300],
  ['has a volume group', thin(), 300],
  ['no longer answers', { 'ssh:ovh1/lvm': 504 }, 300],
])('a node that was without LVM and %s is asked accordingly', (_, answers, every) => {
  const san = driver(NO_LVM);
  san.minutes(1, answers);
  expect(san.asked(['ovh1'])['ssh:ovh1/lvm']).toBe(every);
});

test('a node without LVM is asked again after a day', () => {
  const san = driver(NO_LVM);
  san.at += 23 * HOUR;
  expect(san.asked(['ovh1'])).not.toHaveProperty(['ssh:ovh1/lvm']);
  san.at += HOUR;
  expect(san.asked(['ovh1'])).toHaveProperty(['ssh:ovh1/lvm']);
});
