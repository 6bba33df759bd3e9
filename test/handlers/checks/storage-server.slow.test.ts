import { expect, test } from 'vitest';
import type { StorageSpec } from '../../../adapters/simulator/cluster/types.ts';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { storageServerCheck } from '../../../handlers/checks/storage-server.ts';
import { card } from '../../support/commands/fake-cluster-reader.ts';
import {
  all,
  disks,
  guest,
  hidden,
  inContext,
  manyGuests,
  unanswered,
  world,
} from '../../support/commands/scenario.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { move, stop } from './sample-changes.ts';

const at = (server: string) => world({ diskServers: { bulk: server } });
const served = all(at('10.1.0.103'), disks(117, { rootfs: 'bulk:117/vm-117-disk-0.raw' }));
const HANGS = [risk('storage-server', 103, '103 robotoff serves the storage bulk', /away, 117 wiki will hang[^.]*\.$/)];
const UNUSED = [risk('storage-server', 103, /bulk \(10.1.0.103\)\.$/)];

const MAC = 'BC:24:11:00:01:03';
/** VM 103 has no address in its settings, and its agent reports that of the server. */
const reportsIt = all(
  guest(103, { type: 'qemu', hasAgent: true, networks: [{ name: 'net0', bridge: 'vmbr0', mac: MAC }] }),
  inContext(({ reader }) => ({
    reader: { ...reader, vmInterfaces: async () => [{ name: 'eth0', mac: MAC, addresses: ['10.1.0.103/24'] }] },
  })),
);

// biome-ignore format: this is a table
test.each<Row>([
  ['names the storage and the guest on it', stop(), HANGS, served],
  ['does so for a container that moves', move(), HANGS, served],
  ['says nothing of a VM that moves alive', move(), NOTHING, served, guest(103, { type: 'qemu' })],
  ['says nothing where another machine is the server', stop(), NOTHING, served, at('10.1.0.10')],
  ['compares IPv6 in one spelling', stop(), HANGS, served, at('FD00:0::1'), guest(103, { networks: [{ ...card('dhcp'), ip6: 'fd00::1/64' }] })],
  ['knows a server by its host name', stop(), HANGS, served, at('robotoff.example.org')],
  ['does so in any case, and if the guest has its full name', stop(), [risk('storage-server', 103, '117 wiki')], served, at('truenas.lan'), guest(103, { name: 'TrueNAS.home.arpa' })],
  ['does not take an address for a name', stop(), NOTHING, served, at('10.9.9.9'), guest(103, { name: '10' })],
  ['does not take a longer name for it', stop(), NOTHING, served, at('robotoff2.example.org')],
  ['asks the agent of a VM without a fixed address', stop(), HANGS, served, reportsIt],
  ['does not ask a VM that has a disk there itself', stop(), NOTHING, served, reportsIt, disks(103, { scsi0: 'bulk:103/a.qcow2' })],
  ['counts a bind mount of the storage', stop(), HANGS, served, disks(117, { mp0: '/mnt/pve/bulk/media,mp=/srv' })],
  ['does not count another folder or an unused disk', stop(), UNUSED, served, disks(117, { mp0: '/mnt/pve/bulk2,mp=/srv', unused0: 'bulk:117/a.raw' })],
  ['does not count a stopped guest', stop(), UNUSED, served, guest(117, { status: 'stopped' })],
  ['does not count one that the plan stops too', [stop(), stop({ vmid: 117 })], UNUSED, served],
  ['names no hidden guest', stop(), [risk('storage-server', 103, 'away, guests that you may not see will')], served, hidden(117)],
  ['says that a guest could not be read', stop(), [risk('storage-server', 103, 'Not all guests')], served, unanswered('guestDetailFromConfig', 117)],
  ['says so beyond 200 guests', stop(), [risk('storage-server', 103, 'Not all guests')], served, manyGuests(199, { status: 'running' })],
  ['says that the storages could not be read, and refuses nothing', stop(), [note('cannot check')], served, unanswered('diskServers')],
])('the check storage-server %s', (_name, ...row) => expectFindings(storageServerCheck, ...row));

test('a shutdown names the storages for disks and for backups that the guest serves', async () => {
  const spec = demoWorld();
  const nfs = (id: string, content: string) =>
    ({
      id,
      type: 'nfs',
      shared: true,
      content: [content],
      place: { server: '10.1.0.110', export: `/${id}` },
    }) as StorageSpec;
  const storages = [...spec.storages!, nfs('bulk', 'images'), nfs('dumps', 'backup')];
  const bot = await openTestWorld({ simulator: { world: { ...spec, storages } } });
  bot.guest(200)!.config.scsi1 = 'bulk:200/vm-200-disk-0.qcow2,size=32G';
  await bot.oscar.says('shutdown 110');
  await bot.oscar.seesRequest('serves the storage bulk (10.1.0.110) and dumps', 'away, 200', 'the backups there');
});

test.each([
  ['10.1.0.110:3260', '10.1.0.110'],
  ['[fd00::110]:3260', 'fd00::110'],
  ['fd00::110', 'fd00::110'],
])('the iSCSI portal %s is the server of the LVM storage on top of it', async (portal, address) => {
  const spec = demoWorld();
  const storages = [
    ...spec.storages!,
    { id: 'san', type: 'iscsi', shared: true, content: ['none'], place: { portal } },
    { id: 'vg', type: 'lvm', shared: true, content: ['images'], place: { base: 'san:0.0.1.scsi-36589cfc' } },
  ] as StorageSpec[];
  const bot = await openTestWorld({ simulator: { world: { ...spec, storages } } });
  bot.guest(110)!.config.net1 = 'name=eth1,bridge=vmbr0,ip6=fd00::110/64';
  bot.guest(200)!.config.scsi1 = 'vg:vm-200-disk-0,size=32G';
  await bot.oscar.says('shutdown 110');
  await bot.oscar.seesRequest(`vg (${address})`, 'away, 200');
});

test('a stop asks no agent while Proxmox may be freezing the VM, and says what it could not check', async () => {
  const spec = demoWorld();
  const bulk: StorageSpec = { id: 'bulk', type: 'nfs', content: ['images'], place: { server: '10.1.0.250' } };
  const site = { ...spec, storages: [...spec.storages!, bulk], replication: [{ id: '200-0', target: 'ovh3' }] };
  const bot = await openTestWorld({ simulator: { world: site } });
  bot.guest(200)!.config.agent = 1;
  delete bot.guest(200)!.config.ipconfig0;
  const state = { lastSync: 1, lastTry: 1, lastNode: 'ovh4', failCount: 0, log: [], runningSince: 1 };
  bot.simulator.world.node('ovh4').replication.set('200-0', state);
  await bot.oscar.says('shutdown 200');
  await bot.oscar.seesRequest('cannot check now whether VM 200');
  expect(bot.simulator.requests.filter(({ path }) => path.includes('/200/agent/'))).toEqual([]);
});
