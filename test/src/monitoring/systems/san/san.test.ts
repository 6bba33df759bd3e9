import { expect, test } from 'vitest';
import { ofNodes, StorageDriver } from '../storage-driver.ts';

/** Made from multipath-tools' print.c, the kernel's iSCSI class, lvs(8) and the API description of Proxmox VE 9.2. */

const map = (checks: string[], name = 'san-vms', queueing = 'on') => ({
  name,
  uuid: `36${name}`,
  queueing,
  paths: checks.map((check, n) => ({ dev: `sd${'bc'[n]}`, kernel: check === 'faulty' ? 'failed' : 'active', check })),
});
const BOTH = ['ready', 'ready'];
const at2 = (...maps: object[]) => ({ 'ssh:ovh2/multipath': { maps } });
const sessions = (...states: string[]) => ({
  'ssh:ovh2/iscsi': { sessions: states.map((state, n) => ({ target: 'iqn.san', portal: `10.20.${n}.9`, state })) },
});
const everywhere = (...maps: object[]) => ofNodes('multipath', () => ({ maps }));
const driver = (answers = everywhere(map(BOTH))) => new StorageDriver('SAN', answers);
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

test('a lost path and its session are one alert after five minutes, which ends and has its row in a replay', () => {
  const san = driver();
  expect(san.minutes(5, { ...at2(map(['ready', 'faulty'])), ...sessions('LOGGED_IN', 'FAILED') })).toEqual([]);
  expect(san.minutes(3)).toMatchInlineSnapshot(`
    [
      "warning: SAN paths DOWN: 1 of 2 on ovh2
    ovh2 still reaches san-vms by 1 path. If that fails too, guests with disks there stop.
    No iSCSI session with 10.20.1.9.
    Next: check cable, switch and SAN port of the failed path. Reboot no other switch until then.
    multipath -ll",
    ]
  `);
  expect(san.report?.state).toBe('1 of 6 paths DOWN');
  expect(san.report?.table?.rows[0]).toEqual(['ovh2', '1', '1 of 2', '1 of 2']);
  san.minutes(1, { ...at2(map(BOTH)), ...sessions('LOGGED_IN', 'LOGGED_IN') });
  expect(san.replayed()).toEqual(['san-trouble san/ovh2/paths', 'san-ok san/ovh2/paths']);
});

test('the passive half of an array is a path', () => {
  expect(driver(everywhere(map(['ready', 'ghost']))).report?.state).toBe('OK, 6 paths');
});

test('a path that is in no list any more is missed for a week, and then a matter of advice', () => {
  const san = driver();
  expect(san.titles(6, at2(map(['ready'])))).toEqual(['warning: SAN paths DOWN: 1 of 2 on ovh2']);
  san.at += 7 * 86_400;
  expect(san.titles(1)).toEqual(['info: SAN paths of ovh2: what is gone for 7 days counts as removed']);
  expect(san.report?.advice?.[0]?.says).toContain('Only one path leads to the SAN from ovh2');
});

test('the last path alarms at once, the milder alert stays open, and LVM is left alone', () => {
  const san = driver();
  san.minutes(6, at2(map(['ready', 'faulty'])));
  expect(san.asked(['ovh2'])).toHaveProperty(['ssh:ovh2/lvm']);
  expect(san.minutes(1, at2(map(['faulty', 'faulty'])))).toMatchInlineSnapshot(`
    [
      "critical: SAN CUT OFF: ovh2 has no path to san-vms
    Guests on ovh2 with disks there freeze until a path is back.
    Failed: sdb, sdc.
    Next: check the SAN, its switches and the cables of ovh2.
    multipath -ll",
    ]
  `);
  expect(san.asked(['ovh2'])).not.toHaveProperty(['ssh:ovh2/lvm']);
  expect(driver().minutes(1, at2(map([], 'san-vms', 'off')))[0]).toContain('cannot read or write');
});

test('without multipath the sessions tell', () => {
  const san = driver(sessions('LOGGED_IN'));
  expect(san.titles(2, sessions('FAILED'))).toEqual(['critical: SAN CUT OFF: ovh2 has no session to iqn.san']);
});

test('a node misses what the others see, but neither a boot disk nor what was removed everywhere', () => {
  const two = [map(BOTH), map(BOTH, 'données 2')];
  const boot = { 'ssh:ovh1/multipath': { maps: [...two, map(BOTH, 'boot')] } };
  const san = driver({ ...everywhere(...two), ...boot, ...at2(map(BOTH)) });
  expect(san.titles(6)).toEqual(['warning: SAN volume MISSING on ovh2: données 2']);
  expect(san.titles(7, everywhere(map(BOTH)))).toEqual(['info: SAN volumes of ovh2']);
  expect(san.last?.unseen).toBe(true);
});

test('a volume that a node sees again is resolved', () => {
  const san = driver();
  san.minutes(7, at2());
  expect(san.titles(1, at2(map(BOTH)))).toEqual(['info: ovh2 sees the same SAN volumes as the other nodes']);
  expect(san.last?.unseen).toBeUndefined();
});

test('a volume that vanished is not resolved by another one that is mended later', () => {
  const san = driver(at2(map(BOTH), map(BOTH, 'logs')));
  san.minutes(1, at2(map(['faulty', 'faulty']), map(['faulty', 'faulty'], 'logs')));
  san.minutes(1, at2(map(['faulty', 'faulty'])));
  expect(san.titles(1, at2(map(BOTH)))).toEqual(['info: logs on ovh2: removed, or cut off from the SAN']);
  expect(san.last?.unseen).toBe(true);
});

test('a node without any volume misses them only if it had them', () => {
  expect(driver({ ...everywhere(map(BOTH)), ...at2() }).titles(7)).toEqual([]);
  expect(driver().titles(7, at2())).toEqual(['warning: SAN volume MISSING on ovh2: san-vms']);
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

test.each([504, 500, null, {}, { maps: [{ name: 'san-vms' }] }])(
  'the answer %j is unknown, and ends nothing',
  (said) => {
    const san = driver(at2(map([])));
    expect(san.titles(2, { 'ssh:ovh2/multipath': said })).toEqual([]);
    expect(san.report).toMatchObject({ state: 'CUT OFF', unknown: [expect.stringContaining('Paths of ovh2')] });
  },
);

test('a SAN that is removed takes its alert along', () => {
  const san = driver(at2(map([])));
  expect(san.titles(1, { 'ssh:ovh2/multipath': 404 })).toEqual(['info: SAN at ovh2']);
  expect(san.report).toBeUndefined();
});

test.each([[['faulty', 'faulty']], [['ready', 'faulty']]])(
  'a volume that vanishes at %j is not called back',
  (paths) => {
    const san = driver();
    san.minutes(6, at2(map(paths)));
    expect(san.titles(1, at2())).toEqual(['info: san-vms on ovh2: removed, or cut off from the SAN']);
  },
);
