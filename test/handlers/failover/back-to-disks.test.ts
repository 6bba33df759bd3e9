import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { nodesAllowing } from '../../support/commands/fake-nodes.ts';
import { api } from '../ha/managed-guests.ts';

test('a guest that HA has put on a node without its disks is started where they are, without any proof', async () => {
  const world = { ...api(), disksOn: { 110: ['ovh3'] } };
  world.permissions['/']!.push('VM.Config.Disk', 'VM.PowerMgmt');
  world.services = [{ sid: 'ct:110', node: 'ovh1', crmState: 'error', state: 'error' }];
  const config = { rootfs: 'local-zfs:subvol-110-disk-0,size=8G' };
  const nodes = { ...nodesAllowing('guest.rehome'), lostGuest: async () => ({ quorate: true, member: true, config }) };
  const { title, steps } = await planOf('ct recover', { vmid: '110' }, world, { nodes });
  expect(title).toBe('Start CT 110 metabase on ovh3, which has its disks');
  expect(steps.map(({ call }) => call)).toMatchObject([
    { params: { state: 'disabled' } },
    { verb: 'guest.rehome', args: { to: 'ovh3' } },
    { path: '/nodes/ovh3/lxc/110/status/start' },
  ]);
});
