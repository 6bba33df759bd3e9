import { expect, test } from 'vitest';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { expectPlan, typed } from '../../support/commands/command-cases.ts';
import { readyToClone } from '../../support/commands/normal-cases.ts';
import { type Given, guest, storage } from '../../support/commands/scenario.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('clone refuses a bind mount, a storage without snapshots, a PCI device, a TPM and a CD drive of the node', async () => {
  const world = await openTestWorld();
  const { roles, storages } = world.simulator.world.state;
  const refuses = async (line: string, why: string) => {
    await world.oscar.says(line);
    await world.oscar.reads(why);
  };
  for (const [vmid, settings, why] of [
    [120, { mp0: '/srv,mp=/srv' }, 'mp0 is a folder or device of the node'],
    [120, { mp0: 'local:120/vm-120-disk-1.raw,mp=/srv,size=1G' }, 'a storage without snapshots'],
    [200, { scsi1: `local-zfs:vm-200-disk-1,size=${storages.get('local-zfs')!.total / GIB}G` }, 'The copy can take'],
    [200, { hostpci0: '01:00' }, 'a device of its node (hostpci0)'],
    [200, { tpmstate0: 'local-zfs:vm-200-disk-2,size=4M' }, 'TPM state of a running VM'],
    [200, { ide2: 'cdrom,media=cdrom' }, 'empty or detach that drive'],
  ] as const) {
    Object.assign(world.guest(vmid)!.config, settings);
    await refuses(`clone ${vmid} trial`, why);
  }
  await refuses('clone 117 proxy', 'The name proxy is taken');
  await refuses('pct clone 117 101', 'leave newid: out');
  await refuses('pct clone 117 150 --target ovh2', 'on the same node');
  world.guest(110)!.lock = 'backup';
  await refuses('clone 110 trial', 'locked');
  const role = roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((name) => name !== 'VM.Clone');
  await refuses('clone 117 trial', 'lacks VM.Clone');
  expect(await world.store.requests({ limit: 1 })).toEqual([]);
});

test('a container with lxc.net lines is not cloned', () => {
  const rawLines = [{ key: 'lxc.net.1.type', value: 'phys' }];
  return expectPlan('clone', { why: /keep the lxc.net lines/ }, typed({ vmid: '103' }), guest(103, { rawLines }));
});

test.each([
  ['stopped', 14, false],
  ['stopped', 12, 'conflict'],
  ['running', 7, false],
] as const)('a clone may fill a storage to 95 percent: a %s container with %i GiB free', (status, free, refused) => {
  const ready: Given = ({ world }) => readyToClone(103, 'name=eth0,bridge=vmbr0')(world);
  const tank = storage('tank', { total: 100 * GIB, free: free * GIB });
  const holdsOneOfEightGiB = guest(103, { status, disk: GIB });
  return expectPlan('clone', { refused }, typed({ vmid: '103', storage: 'tank' }), ready, tank, holdsOneOfEightGiB);
});
