import { test } from 'vitest';
import { poolStalls } from '../../../../adapters/simulator/systems/drives.ts';
import { hostStateOf } from '../../../../adapters/simulator/systems/hosts.ts';
import { addBonds, setBondLeg } from '../../../../adapters/simulator/systems/network.ts';
import { addSan, setSanPath } from '../../../../adapters/simulator/systems/san.ts';
import { containerServicesOf, runOutOfMemory } from '../../../../adapters/simulator/systems/services.ts';
import { addShare, setShareHanging } from '../../../../adapters/simulator/systems/shares.ts';
import { fillDisk } from '../../../../adapters/simulator/systems/space.ts';
import { addSyncoid } from '../../../../adapters/simulator/systems/syncoid.ts';
import { addTunnels, setTunnel } from '../../../../adapters/simulator/systems/vpn.ts';
import { NODE, openTwin } from './twin.ts';

/** In each state that the simulator can play, it answers a question of `system.facts` as the real node did. */

const named = <T extends { name: string }>(all: T[], name: string) => all.find((one) => one.name === name);

test('bonds, pings, corosync’s links and WireGuard', async () => {
  const { says, saysOf, world, simulator } = await openTwin();
  addBonds(world);
  addTunnels(world);
  await says('bonds/healthy', 'name');
  await says('pings/ok');
  await saysOf('addresses/bond', ({ facts }) => facts.at(-1), 'device', 'address', 'network');
  setBondLeg(world, NODE, false);
  await says('bonds/leg-down', 'name');

  await says('corosync/healthy', 'microseconds');
  simulator.switchLink('ovh1', 1, false);
  await says('corosync/link-cut', 'microseconds');

  const tunnel = ({ facts }: { facts: { tunnels: { peers: object[] }[] } }) =>
    facts.tunnels.map((one) => ({ ...one, peers: one.peers.map((peer) => ({ ...peer, address: undefined })) }));
  await saysOf('wireguard/up', tunnel, 'id', 'enabled');
  setTunnel(world, NODE, false);
  await saysOf('wireguard/down', tunnel, 'id', 'enabled');
});

test('a SAN that loses its paths, and a share that hangs', async () => {
  const { says, saysOf, world } = await openTwin();
  const inAnyOrder = (all: object[], field: string) => all.map((one) => Reflect.get(one, field)).sort();
  addSan(world);
  await says('multipath/healthy', 'name', 'uuid', 'dev');
  await says('iscsi/healthy', 'portal');
  await says('lvm/san', 'uuid', 'size', 'free');
  setSanPath(world, NODE, 1, false);
  await saysOf('multipath/one-path-lost', ({ facts }) => inAnyOrder(facts.maps[0].paths, 'check'));
  // A lost session is FAILED at first, and FREE once the kernel has given it up.
  await saysOf('iscsi/one-path-lost', ({ facts }) => inAnyOrder(facts.sessions, 'state').indexOf('LOGGED_IN'));
  setSanPath(world, NODE, 0, false);
  await says('multipath/all-paths-lost', 'name', 'uuid', 'dev');
  await says('lvm/all-paths-lost');

  addShare(world);
  await says('shares/healthy', 'source');
  setShareHanging(world, true);
  await says('shares/hangs', 'source');
});

test('the node’s units, clock, kernel and disks', async () => {
  const { says, world } = await openTwin();
  for (const name of ['units/none-failed', 'kernelpin/none', 'asleep/none']) await says(name);
  await says('clock/synchronised', 'offset');
  hostStateOf(world, NODE).failed.push('pvestatd.service');
  await says('units/failed');
});

test('units, kills and disks of containers', async () => {
  const mp0 = 'tank:subvol-703-disk-0,mp=/srv/my data,size=16M';
  const { says, saysOf, world } = await openTwin(
    { vmid: 702 },
    { vmid: 703, config: { memory: 32, mp0 } },
    { vmid: 704, running: false },
  );
  const idle = world.guest(703)!;
  for (const state of ['looping', 'failed', 'stopped', 'missing'] as const)
    containerServicesOf(world.guest(702)!).units.set(state, state);
  containerServicesOf(idle).hasSystemd = false;
  await says('ctunits/every-state', 'restarts');
  await says('ctunits/unread');

  await says('oomkills/none', 'boot', 'cgroup');
  runOutOfMemory(idle);
  await says('oomkills/one', 'boot', 'cgroup');

  const disks = ({ facts }: { facts: { containers: { disks: { volume: string }[] }[] } }) =>
    Object.fromEntries(facts.containers.flatMap((one) => one.disks).map((disk) => [disk.volume, disk]));
  await saysOf('volumes/quarter-full', disks, 'used', 'free');
  fillDisk(idle, 'mp0', 16 * 2 ** 20);
  await saysOf('volumes/full', (answer) => disks(answer)['mp0'], 'used');
  await saysOf('holders/all', ({ facts }) => facts.containers[0].folders[0], 'name', 'bytes');
});

test('a pool that stalls and is suspended, and the copies of its guest', async () => {
  const { saysOf, world } = await openTwin({ vmid: 705, storage: 'faint' });
  const faint = ({ facts }: { facts: { pools: { name: string }[] } }) => named(facts.pools, 'faint');
  addSyncoid(world, { vmids: [705], target: 'ovh1' });
  await saysOf('copies/written', ({ facts }) => ({ ...facts, datasets: undefined }));
  const series = 'autosnap_--_::_hourly';
  const disk = ({ facts }: { facts: { datasets: { name: string }[] } }) =>
    named(facts.datasets, 'faint/subvol-705-disk-0');
  await saysOf('copies/written', disk, 'id', 'newest', 'older', series);

  await saysOf('txgs/healthy', faint);
  poolStalls(world).set(NODE, 1_795_000_000);
  await saysOf('txgs/stalled', faint, 'syncing');
  world.node(NODE).pools = new Map([['faint', 'SUSPENDED']]);
  await saysOf('txgs/suspended', faint, 'syncing');
  await saysOf('copies/suspended', ({ facts }) => [facts.suspended, disk({ facts })]);
});
