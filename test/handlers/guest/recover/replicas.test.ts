import { expect, test } from 'vitest';
import { readReplicaOn } from '../../../../handlers/guest/recover/replicas.ts';
import { planContext, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import { orRefusal, silent } from '../../../support/commands/outcomes.ts';
import { api } from '../../ha/managed-guests.ts';
import { nodesWithReplicas, withOvh3Off } from './replicated-guests.ts';

test.each([
  ['order=scsi0', true],
  ['order=scsi1', false],
  [undefined, false],
])('with the boot order %s, setting the missing scsi1 aside is offered: %s', async (boot, isOffered) => {
  const world = api();
  const vm = world.guests.find(({ type }) => type === 'qemu')!;
  const disk = `vm-${vm.vmid}-disk`;
  const config = { scsi0: `local-zfs:${disk}-0`, scsi1: `local-zfs:${disk}-1`, ...(boot && { boot }) };
  const nodes = {
    ...nodesAllowing('guest.adopt'),
    lostGuest: async () => ({ quorate: true, member: false, config }),
    zfsSnapshots: async () => zfsOf([zfsSnapshot('__replicate_1-0_1__', 1, { volume: `${disk}-0` })], vm.vmid),
  };
  const refusal = await refusalOf('vm recover', { vmid: `${vm.vmid}` }, withNodesOff(world, vm.node), {
    nodes: { ...nodes, has: (name: string) => name !== vm.node },
  });
  expect(refusal.what).toBe(`VM ${vm.vmid} ${vm.name} was not started on another node`);
  expect(refusal.why).toContain('lacks scsi1');
  expect(String(refusal.next).includes('sed -i')).toBe(isOffered);
});

test.each([
  ['before its last replication', -1, []],
  ['after it', 1, ['scsi0']],
])('a VM that was overwritten %s lacks these disks on its standby', async (_, later, missing) => {
  const snapshot = zfsSnapshot('__replicate_200-0_1__', 1, { volume: 'vm-200-disk-0' });
  const context = planContext(api(), {
    nodes: {
      ...nodesAllowing('guest.adopt'),
      lostGuest: async () => ({ quorate: true, member: false, config: { scsi0: 'local-zfs:vm-200-disk-0' } }),
      zfsSnapshots: async () => zfsOf([snapshot], 200),
    },
  });
  const everything = { ...context.everything, replacedDisks: async () => ({ 200: snapshot.taken + later }) };
  expect((await readReplicaOn('ovh1', { vmid: 200 } as never, { ...context, everything })).missing).toEqual(missing);
});

test('a disk with another guest’s number needs no replica if the node’s storage lists it', async () => {
  const world = api();
  const vm = world.guests.find(({ type }) => type === 'qemu')!;
  const [own, foreign] = [`vm-${vm.vmid}-disk-0`, 'local-zfs:vm-9999-pvc-8f3c'];
  const config = { boot: 'order=scsi0', scsi0: `local-zfs:${own}`, scsi1: foreign };
  const missingWith = async (volids: string[]) => {
    const context = planContext(world, {
      nodes: {
        ...nodesAllowing('guest.adopt'),
        lostGuest: async () => ({ quorate: true, member: false, config }),
        zfsSnapshots: async () => zfsOf([zfsSnapshot('__replicate_1-0_1__', 1, { volume: own })], vm.vmid),
      },
    });
    const everything = { ...context.everything, contents: async () => volids.map((volid) => ({ volid }) as never) };
    return (await readReplicaOn('ovh1', { vmid: vm.vmid } as never, { ...context, everything })).missing;
  };
  expect(await missingWith([foreign])).toEqual([]);
  expect(await missingWith(['local-zfs:vm-9999-pvc-0000'])).toEqual(['scsi1']);
});

test.each([
  ['no node', [], 'ovh4', []],
  ['every node', ['ovh1', 'ovh2', 'ovh4'], 'ovh4', []],
  ['the node with the newest copy', ['ovh4'], 'ovh1', []],
  [
    'each node with a copy',
    ['ovh1', 'ovh4'],
    'ovh4',
    ['ovh4 has an ARM processor, so a guest made for x86-64 cannot start there.'],
  ],
])(
  'a recovery is planned where %s is ARM, and warns only of an ARM node in a mixed cluster',
  async (_name, arm, to, doubts) => {
    const world = withOvh3Off();
    world.nodes = world.nodes.map((node) =>
      node.online ? { ...node, architecture: arm.some((name) => name === node.name) ? 'aarch64' : 'x86_64' } : node,
    );
    const given = { vmid: '200', seen: 'its power light is dark' };
    const { intent, risks } = await planOf('vm recover', given, world, { nodes: nodesWithReplicas() });
    expect(intent['to']).toBe(to);
    expect(risks.filter(({ code }) => code === 'may-not-start').map(({ says }) => says)).toEqual(doubts);
  },
);

test.each([
  ['keeps a guest on ZFS from that node', 'local-zfs:vm-200-disk-0', 'unavailable'],
  ['does not matter to a guest on shared storage', 'backups:200/vm-200-disk-0.raw', 'read'],
])('a node that cannot list its ZFS snapshots %s', async (_, scsi0, expected) => {
  const lostGuest = async () => ({ quorate: true, member: false, config: { scsi0 } });
  const context = planContext(api(), { nodes: { ...nodesAllowing('guest.adopt'), lostGuest, zfsSnapshots: silent } });
  const read = () => readReplicaOn('ovh1', { vmid: 200 } as never, context).then(() => 'read');
  expect(await orRefusal(read, ({ failure }) => failure.kind)).toBe(expected);
});
