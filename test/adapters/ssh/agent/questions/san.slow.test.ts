import { expect, test } from 'vitest';
import { StorageDriver } from '../../../../src/monitoring/systems/storage-driver.ts';
import { mounted, nodeWith } from '../storage-node.ts';

const prints = (data: object) => `echo '${JSON.stringify(data)}'`;
const titles = (question: string, { facts }: { facts: unknown }) =>
  new StorageDriver('', {}).titles(6, { [`ssh:ovh1/${question}`]: facts });

test('the paths of all groups of a map are counted, not what multipathd calls its paths', async () => {
  const path_groups = [
    { paths: [{ dev: 'sdb', dm_st: 'active', chk_st: 'ready' }] },
    { paths: [{ dev: 'sdc', dm_st: 'failed', chk_st: 'i/o timeout' }] },
  ];
  const maps = [{ name: 'données 1', uuid: '36', paths: 1, queueing: '12 chk', path_groups }];
  const answer = await nodeWith({ multipathd: prints({ major_version: 0, maps }) })('multipath');
  expect(answer.facts.maps[0].name).toBe('données 1');
  expect(titles('multipath', answer)).toEqual(['warning: SAN paths DOWN: 1 of 2 on ovh1']);
});

test('a session is read without its password', async () => {
  const answer = await nodeWith({
    '/sys/class/iscsi_session/session3/targetname': 'iqn.san\n',
    '/sys/class/iscsi_session/session3/state': 'FAILED\n',
    '/sys/class/iscsi_session/session3/password': 'hunter2\n',
    '/sys/class/iscsi_connection/connection3:0/persistent_address': '10.20.1.9\n',
  })('iscsi');
  expect(answer.facts).toEqual({ sessions: [{ target: 'iqn.san', state: 'FAILED', portal: '10.20.1.9' }] });
});

test('of the volumes only thin pools are read, and an empty figure is not zero', async () => {
  const lv = [
    ['data', 'twi-aotz--', '96.20'],
    ['idle', 'twi---tz--', ''],
    ['full', 'twi-aotzM-', '100.00'],
    ['vm-100-disk-0', 'Vwi-aotz--', '99.00'],
  ].map(([lv_name, lv_attr, metadata_percent]) => ({
    vg_name: 'pve',
    lv_name,
    lv_attr,
    lv_size: '9',
    metadata_percent,
  }));
  const answer = await nodeWith({ vgs: prints({ report: [{ vg: [] }] }), lvs: prints({ report: [{ lv }] }) })('lvm');
  expect(answer.facts.thin[1]).toEqual({ group: 'pve', name: 'idle', size: 9, health: '-' });
  expect(titles('lvm', answer)).toEqual([
    'critical: Thin pool metadata nearly FULL: pve/data on ovh1',
    'critical: Thin pool STOPPED: pve/full on ovh1',
  ]);
});

test.each(['multipath', 'iscsi', 'lvm', 'shares', 'disks'])('%s is absent from a node without it', async (question) => {
  expect((await nodeWith({ '/proc/self/mountinfo': mounted('/', 'ext4') })(question)).state).toBe('absent');
});

test.each([
  ['exec sleep 30', 'hangs'],
  ['true', 'failed'],
  ['echo timeout; exit 1', 'failed'],
  [`echo '{"maps":[{"name":'`, 'failed'],
  [prints({ maps: [{ name: 'x' }], report: [{ groups: [] }] }), 'failed'],
])('a program that does "%s" gives no facts: %s', async (script, state) => {
  const ask = nodeWith({ multipathd: script, vgs: script, lvs: script }, state === 'hangs' ? { questionWait: 1 } : {});
  expect(await Promise.all(['multipath', 'lvm'].map(ask))).toMatchObject([{ state }, { state }]);
});
