import { describe, expect, test } from 'vitest';
import type { MigrationTarget } from '../../../../handlers/guest/migration/facts.ts';
import { readMigrationFacts } from '../../../../handlers/guest/migration/read-facts.ts';
import { migrationTargets } from '../../../../handlers/guest/migration/targets.ts';
import type { Storage, Volume } from '../../../../src/core/cluster/cluster.ts';
import {
  anywhere,
  type FakeGuest,
  type FakeWorld,
  fakeView,
  fourNodes,
  GIB,
  job,
} from '../../../support/commands/fake-cluster-reader.ts';

/** No node was emptied. */
const kept = { entries: async () => [], entry: async () => undefined };
const underWay = async () => [];

/** The places for one guest, changed as given: 103 is a running container with a replica on ovh3, 200 a running VM on ovh3. */
async function places(vmid: number, change: Partial<FakeGuest> = {}, world: FakeWorld = fourNodes()) {
  world.guests = world.guests.map((guest) => (guest.vmid === vmid ? { ...guest, ...change } : guest));
  const view = fakeView(world);
  const guest = await view.guestDetail(await view.findGuest(String(vmid)));
  return migrationTargets(guest, await readMigrationFacts(guest, { reader: view, everything: view, kept, underWay }));
}

const names = (all: readonly MigrationTarget[]) => all.map(({ node }) => node);
const possible = (all: readonly MigrationTarget[]) => names(all.filter(({ against }) => against.length === 0));
const why = (all: readonly MigrationTarget[], node: string) =>
  all.find((place) => place.node === node)!.against.map((a) => a.why);
const risks = (all: readonly MigrationTarget[], node: string) =>
  all.find((place) => place.node === node)!.risks.map((r) => r.says);
const disk = (more: Partial<Volume> = {}): Volume => ({
  ...{ key: 'scsi0', storage: 'local-zfs', volid: 'local-zfs:vm-200-disk-0', size: '80G', replicate: true },
  ...more,
});

describe('where a guest can go', () => {
  test('first to its replica, then to the node with the most free memory; never to its own', async () => {
    const all = await places(103);
    expect(names(all)).toEqual(['ovh3', 'ovh2', 'ovh4']);
    expect(all.map(({ replica, copies }) => [replica?.id, copies])).toEqual([
      ['103-0', 0],
      [undefined, 8 * GIB],
      [undefined, 8 * GIB],
    ]);
  });

  test('not to a replica that may have data which is nowhere else, as after a failover', async () => {
    const world = fourNodes();
    world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
    world.states = world.states.map((state) => ({ ...state, lastSync: 0 }));
    const all = await places(103, {}, world);
    expect(possible(all)).toEqual(['ovh2', 'ovh4']);
    expect(all.at(-1)).toMatchObject({
      node: 'ovh3',
      against: [
        {
          why: '103-0 has not run from ovh1 yet, so moving it there deletes what only ovh3 has',
          next: ['if nobody needs that, replicate it first: ', { says: '{root}replication enable job:103-0' }],
        },
      ],
    });
    expect(all.at(-1)).not.toHaveProperty('replica');
    world.broken = { replicationState: 'timeout' };
    expect(why(await places(103, {}, world), 'ovh3')).toEqual([
      'ovh1 does not report whether 103-0 has run from there, so ovh3 may have data that is nowhere else',
    ]);
  });

  test('what replication leaves out is copied although there is a replica', async () => {
    const data = { ...disk({ key: 'mp0', volid: 'local-zfs:subvol-103-disk-1', size: '100G' }), replicate: false };
    expect((await places(103, { volumes: [data] }))[0]).toMatchObject({ node: 'ovh3', copies: 100 * GIB });
  });

  test('not to a node that is off, without the storage, or without room', async () => {
    const world = fourNodes();
    world.nodes[1] = { ...world.nodes[1]!, online: false };
    world.storages['ovh3'] = [];
    const zfs = world.storages['ovh4']![0]!;
    world.storages['ovh4'] = [{ ...zfs, free: 5 * GIB }];
    const all = await places(103, {}, world);
    expect(possible(all)).toEqual([]);
    expect(why(all, 'ovh2')).toEqual(['ovh2 is offline']);
    expect(why(all, 'ovh3')).toEqual(['ovh3 has no storage local-zfs, where its rootfs is']);
    expect(why(all, 'ovh4')).toEqual(['The disks need 8 GiB, and local-zfs of ovh4 has 5 GiB free']);
  });

  test('a node that does not tell its storages is not chosen', async () => {
    const world = fourNodes();
    world.broken = { storages: 'timeout' };
    expect(why(await places(103, {}, world), 'ovh2')).toEqual(['The storages of ovh1 cannot be read now']);
  });

  test('shared disks stay where they are', async () => {
    const world = fourNodes();
    const ceph: Storage = { ...world.storages['ovh1']![0]!, id: 'ceph', type: 'rbd', shared: true, free: 0 };
    for (const all of Object.values(world.storages)) all.push(ceph);
    const all = await places(110, { volumes: [disk({ storage: 'ceph', volid: 'ceph:vm-110-disk-0' })] }, world);
    expect(all.map(({ copies }) => copies)).toEqual([0, 0, 0]);
    expect(possible(all)).toHaveLength(3);
  });

  test('a folder of the node holds a container back, unless every node has it', async () => {
    const bind: Volume = { key: 'mp0', volid: '/mnt/nas', replicate: false, mountpoint: '/nas' };
    expect(why(await places(110, { volumes: [bind] }), 'ovh2')).toEqual([
      'mp0 is /mnt/nas of ovh1, which does not move along',
    ]);
    expect(possible(await places(110, { volumes: [{ ...bind, everywhere: true }] }))).toHaveLength(3);
  });

  test.each([
    [
      disk({ key: 'ide2', storage: 'local', volid: 'local:iso/debian.iso' }),
      'local:iso/debian.iso is in its drive ide2',
    ],
    [disk({ key: 'ide2', storage: undefined, volid: 'cdrom' }), 'ide2 is the CD drive of ovh3'],
    [
      disk({ volid: 'local-zfs:base-9000-disk-0/vm-200-disk-0' }),
      'local-zfs:base-9000-disk-0/vm-200-disk-0 is a linked clone, which needs the template on its node',
    ],
  ])('a VM with %o stays', async (volume, reason) => {
    expect(why(await places(200, { volumes: [disk({ volid: 'local-zfs:vm-200-disk-9' }), volume] }), 'ovh1')).toEqual([
      reason,
    ]);
  });

  test('a VM with hardware of its node stays; with a mapped device it goes only while it is off', async () => {
    expect(why(await places(200, { devices: [{ key: 'hostpci0' }] }), 'ovh1')).toEqual([
      'hostpci0 is hardware of ovh3',
    ]);
    const devices = [{ key: 'hostpci0', mapping: 'gpu' }];
    expect(why(await places(200, { devices }), 'ovh1')).toEqual(['With hostpci0 the VM cannot move while it runs']);
    expect(possible(await places(200, { devices, status: 'stopped' }))).toHaveLength(3);
  });

  test('a running VM that sees the processor as it is goes only where there is the same', async () => {
    const world = fourNodes();
    world.processors = { ovh3: 'Xeon E-2386G', ovh1: 'Xeon E-2386G', ovh2: 'EPYC 4344P' };
    const all = await places(200, { cpuType: 'host' }, world);
    expect(possible(all)).toEqual(['ovh1', 'ovh4']);
    expect(why(all, 'ovh2')).toEqual([
      'The VM’s CPU type is "host", and ovh2 has another processor (EPYC 4344P, not Xeon E-2386G), so the running VM may crash there',
    ]);
    expect(risks(all, 'ovh4')).toEqual([
      'The VM’s CPU type is "host". If ovh4 has another processor than ovh3, the VM may crash.',
    ]);
    expect(possible(await places(200, { cpuType: 'host', status: 'stopped' }, world))).toHaveLength(3);
  });

  test('a running VM that is replicated goes only to its replica, a stopped one anywhere', async () => {
    const world = fourNodes();
    world.jobs.push(job('200-0', 'ovh3', 'ovh4'));
    world.states.push({ ...world.states[0]!, id: '200-0', guest: 200, source: 'ovh3', target: 'ovh4' });
    const all = await places(200, {}, world);
    expect(possible(all)).toEqual(['ovh4']);
    expect(all.find(({ node }) => node === 'ovh1')!.against[0]).toMatchObject({
      why: 'While the guest runs, it can move only to its replica on ovh4',
      next: ['replicate it first: ', { says: '{root}replication add vmid:200 target:ovh1' }],
    });
    expect(possible(await places(200, { status: 'stopped' }, world))).toHaveLength(3);
  });

  test('a running VM cannot take snapshots along; a container on ZFS can, on LVM it cannot', async () => {
    const world = fourNodes();
    const own = disk({ volid: 'local-zfs:vm-200-disk-0' });
    world.snapshotVolumes = { 200: [own], 110: [disk({ storage: 'thin', volid: 'thin:vm-110-disk-0' })] };
    expect(why(await places(200, { volumes: [own] }, world), 'ovh1')).toEqual([
      'The guest has snapshots. While it runs, it can take them along only to a replica',
    ]);
    expect(possible(await places(200, { volumes: [own], status: 'stopped' }, world))).toHaveLength(3);
    const thin: Storage = { ...world.storages['ovh1']![0]!, id: 'thin', type: 'lvmthin' };
    for (const all of Object.values(world.storages)) all.push(thin);
    expect(why(await places(110, { volumes: world.snapshotVolumes[110]! }, world), 'ovh2')).toEqual([
      'The guest has snapshots on thin, which cannot be moved',
    ]);
  });

  test('a node without enough free memory is refused, one that may run short is named', async () => {
    const world = fourNodes();
    world.nodes = world.nodes.map((node) => ({ ...node, memoryUsed: node.memoryTotal! - 4 * GIB }));
    expect(why(await places(200, { memoryTotal: 8 * GIB }, world), 'ovh1')).toEqual([
      'The guest needs 8 GiB of memory, and ovh1 has 4 GiB free',
    ]);
    expect(risks(await places(103, { memoryTotal: 8 * GIB, memoryUsed: GIB }, world), 'ovh2')).toEqual([
      'ovh2 has 4 GiB of memory free, and it may use up to 8 GiB.',
    ]);
    expect(possible(await places(200, { memoryTotal: 8 * GIB, status: 'stopped' }, world))).toHaveLength(3);
  });
});

describe('where HA lets a guest go', () => {
  const under = (more: Partial<ReturnType<typeof anywhere>> = {}) => {
    const world = fourNodes();
    world.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'started', state: 'started', requested: 'started' }];
    world.homes = [{ ...anywhere('ct:103'), rule: 'home', nodes: [node('ovh1', 1), node('ovh3', 1)], ...more }];
    return world;
  };
  const node = (name: string, priority: number) => ({ name, priority });

  test('only to nodes of a strict rule, since HA would carry it back', async () => {
    const all = await places(103, {}, under({ strict: true }));
    expect(possible(all)).toEqual(['ovh3']);
    expect(why(all, 'ovh2')).toEqual([
      'HA rule home allows only ovh1 and ovh3: HA would move the guest back, interrupting it twice',
    ]);
  });

  test('not away from the node that HA prefers, unless failback is off or that node is down', async () => {
    const prefers = { nodes: [node('ovh1', 2), node('ovh3', 1)] };
    expect(why(await places(103, {}, under(prefers)), 'ovh3')).toEqual([
      'HA rule home prefers ovh1: HA would move the guest back there at once, interrupting it twice',
    ]);
    expect(possible(await places(103, {}, under({ ...prefers, failback: false })))).toHaveLength(3);
    const world = under({ nodes: [node('ovh4', 2)] });
    world.nodes[3] = { ...world.nodes[3]!, hastate: 'maintenance' };
    const all = await places(103, {}, world);
    expect(possible(all)).toEqual(['ovh3', 'ovh2']);
    expect(why(all, 'ovh4')).toEqual(['HA starts nothing on ovh4 now (state "maintenance")']);
    expect(risks(all, 'ovh2')).toEqual(['When ovh4 is back, HA moves the guest there again.']);
  });

  test('not beside a guest that a rule keeps apart; another that belongs to it comes along', async () => {
    const world = under({ rule: undefined, nodes: [], apart: ['ct:117'], together: ['vm:200'] });
    world.services.push({ sid: 'ct:117', node: 'ovh2' }, { sid: 'vm:200', node: 'ovh1' });
    const all = await places(103, {}, world);
    expect(why(all, 'ovh2')).toEqual(['An HA rule keeps it apart from ct:117, which is on ovh2']);
    expect(risks(all, 'ovh3')).toEqual(['HA moves vm:200 along with this guest.']);
  });

  test('a guest that the asker may not see counts, and is not named', async () => {
    const world = under({ rule: undefined, nodes: [], apart: ['ct:117'] });
    world.services.push({ sid: 'ct:117', node: 'ovh2' });
    const view = fakeView(world);
    const guest = await view.guestDetail(await view.findGuest('103'));
    const reader = fakeView(world, (vmid) => vmid === 103);
    const all = migrationTargets(guest, await readMigrationFacts(guest, { reader, everything: view, kept, underWay }));
    expect(why(all, 'ovh2')).toEqual(['An HA rule keeps it apart from another guest, which is on ovh2']);
  });

  test('nowhere after HA gave up on it; a guest that HA ignores goes where it can', async () => {
    const world = under({ strict: true });
    const [service] = world.services;
    world.services = [{ ...service!, crmState: 'error' }];
    expect(why(await places(103, {}, world), 'ovh3')).toEqual([
      'HA gave up on the guest (state "error") and ignores every command',
    ]);
    world.services = [{ ...service!, requested: 'ignored' }];
    expect(possible(await places(103, {}, world))).toHaveLength(3);
  });
});
