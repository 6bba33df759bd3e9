import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/index.ts';
import { refusalOf } from '../../../support/commands/call-command.ts';
import { disks, guest, hidden, scenarioWith, storage, underHa } from '../../../support/commands/scenario.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

const INSTALLER = 'local:iso/installer.iso,media=cdrom,size=676M';
const DRIVERS = 'local:iso/drivers.iso,media=cdrom';
const CLOUD_INIT = 'local-zfs:vm-200-cloudinit,media=cdrom';
const EMPTY = 'none,media=cdrom';

test('a pasted line empties its one drive, and cdrom:none all the others, after an approval', async () => {
  const world = await openTestWorld();
  const vm = world.guest(200)!;
  Object.assign(vm.config, { ide0: CLOUD_INIT, ide1: DRIVERS, ide2: INSTALLER, sata0: 'cdrom,media=cdrom' });
  const before = { ...vm.config };

  await world.oscar.says('qm set 200 --ide2 none,media=cdrom');
  await world.nina.seesRequest('ide2: local:iso/installer.iso → none', 'fails without it');
  await world.nina.clicks('Approve', 'ide2');
  await world.becomes('done');
  expect([vm.config, vm.pending]).toEqual([{ ...before, ide2: EMPTY }, undefined]);

  await world.oscar.says('set 200 cdrom:none');
  await world.nina.seesRequest('change CD medium of VM 200', 'ide1', 'sata0');
  await world.nina.clicks('Approve', 'sata0');
  await world.becomes('done');
  expect([vm.config, vm.pending]).toEqual([{ ...before, ide1: EMPTY, ide2: EMPTY, sata0: EMPTY }, undefined]);
});

test('an image is inserted by its name, and the result ejects it again', async () => {
  const world = await openTestWorld();
  const vm = world.guest(200)!;
  vm.config['ide2'] = EMPTY;

  await world.oscar.says('set 200 cdrom:debian-13.1.0-amd64-netinst.iso');
  await world.nina.seesRequest('ide2: none → local:iso/debian-13.1.0', 'cannot migrate');
  await world.nina.clicks('Approve', 'ide2');
  await world.becomes('done');
  expect(vm.config['ide2']).toMatch(/^local:iso\/debian-13.1.0-amd64-netinst.iso,media=cdrom,size=\d/);

  await world.oscar.clicks('Eject', 'Changed');
  await world.nina.clicks('Approve', 'netinst.iso → none');
  await world.becomes('done');
  expect(vm.config['ide2']).toBe(EMPTY);
});

test('no line takes out a disk or a cloud-init drive, inserts a missing image, or overwrites a pending change', async () => {
  const world = await openTestWorld();
  Object.assign(world.guest(200)!.config, { ide2: CLOUD_INIT, sata1: 'local:iso/disk.img', ide1: EMPTY });
  Object.assign(world.guest(201)!.config, { ide2: INSTALLER });
  world.guest(201)!.pending = { ide2: null };
  const refusals = {
    'qm set 200 --ide2 none,media=cdrom': 'no CD drive ide2',
    'qm set 200 --scsi0 none,media=cdrom': 'no CD drive scsi0',
    'set 200 cdrom:sata1=none': 'no CD drive sata1',
    'set 200 cdrom:ide3=none': 'no CD drive ide3',
    'set 200 cdrom:none': 'has these settings already',
    'qm set 201 --cdrom local:iso/other.iso': 'no image local:iso/other.iso',
    'set 201 cdrom:none': 'A change of ide2 is pending',
    'set 110 cdrom:none': 'only for VMs',
  };
  for (const [line, cause] of Object.entries(refusals)) {
    await world.oscar.says(line);
    await world.oscar.reads(cause);
  }
  expect(await world.store.requests({ limit: 1 })).toEqual([]);
});

test('a token of an earlier release is told how to get the right, and still changes other settings', async () => {
  const spec = demoWorld();
  const roles = spec.roles!.map((role) => ({ ...role, privs: role.privs.filter((one) => one !== 'VM.Config.CDROM') }));
  const world = await openTestWorld({ simulator: { world: { ...spec, roles } } });
  world.guest(200)!.config.sata2 = INSTALLER;
  await world.oscar.says('set 200 cdrom:none');
  await world.oscar.reads('lacks VM.Config.CDROM on /vms/200', 'pveum role add');
  await world.oscar.says('set 200 cpulimit:2');
  await world.oscar.runsIt('CPU limit');
  await world.becomes('done');
});

const withCd = (ide2: string, vmid = 200) => disks(vmid, { scsi0: `ceph:vm-${vmid}-disk-0,size=8G`, ide2 });
const storages = [storage('ceph', { type: 'rbd', shared: true }), storage('isos', { type: 'dir' }, 'ovh3')];

test.each([
  ['vm migrate', { vmid: '200' }],
  ['vm migrate', { vmid: '200', target: 'ovh1' }],
  ['ha add', { vmid: '200' }],
  ['node drain', { node: 'ovh3' }],
])('the refusal of %s %o offers to empty the drive, wherever the CD is', async (command, options) => {
  for (const line of [INSTALLER, 'cdrom,media=cdrom', 'isos:iso/a.iso,media=cdrom']) {
    const { world } = scenarioWith(...storages, withCd(line));
    world.permissions['/']!.push('Sys.Console');
    const { next } = await refusalOf(command, options, world);
    expect(next, line).toContain('set vmid:200 cdrom:none');
  }
});

test('a drain offers one line for all VMs with a CD, but not for hidden ones or those with another obstacle', async () => {
  const vms = [202, 203, 204].map((vmid) => guest(vmid, { type: 'qemu', node: 'ovh3', status: 'running' }));
  const { world, around } = scenarioWith(
    ...storages,
    ...vms,
    ...[200, 202, 203].map((vmid) => withCd(INSTALLER, vmid)),
    withCd(EMPTY, 204),
    guest(204, { devices: [{ key: 'hostpci0' }] }),
    hidden(203),
  );
  const { next } = await refusalOf('node drain', { node: 'ovh3' }, world, around);
  expect(next).toMatch(/set vmid:(200,202|202,200) cdrom:none.*down:yes/);
});

test('a drain that only the CD of a guest under HA blocks offers to take it out, and nothing else', async () => {
  const { world } = scenarioWith(...storages, withCd(INSTALLER), underHa(200));
  const { next } = await refusalOf('node drain', { node: 'ovh3', down: 'yes' }, world);
  expect(next).toMatch(/^take the CD out: .*set vmid:200 cdrom:none$/);
});

test('an update that a CD blocks offers to take it out, and so does the list of HA', async () => {
  const spec = demoWorld();
  const ha = [{ sid: 'vm:200' }];
  const world = await openTestWorld({ ssh: true, simulator: { world: { ...spec, ha, haRules: [] } } });
  const vm = world.guest(200)!;
  delete vm.config.scsi0;
  vm.config.ide2 = INSTALLER;
  await world.alice.says(`node update ${vm.node} reboot:yes`);
  await world.alice.reads('is in its drive ide2', 'set vmid:200 cdrom:none', 'Otherwise, install without a reboot');
  await world.alice.says('ha list');
  await world.alice.reads('NOT protected', 'take the CD out');
});
