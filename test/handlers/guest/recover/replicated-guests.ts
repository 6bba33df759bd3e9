import { fourNodes, job, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

export const SEEN = 'seen:"power is off in the panel"';

export const volume = 'vm-200-disk-0';
const config = {
  name: 'win',
  scsi0: `local-zfs:${volume},size=32G`,
  net0: 'virtio=BC:24:11:00:02:00',
  usb0: 'host=1-2',
};
export const nodesWithReplicas = (more: Readonly<Record<string, string>> = {}) =>
  fakeNodes(['ovh1', 'ovh4'], {
    lostGuest: async () => ({ quorate: true, member: false, config: { ...config, ...more } }),
    zfsSnapshots: async (node) =>
      zfsOf([zfsSnapshot('__replicate_200-0_1__', node === 'ovh4' ? 1 : 2, { volume })], 200),
    dryRun: async () => ({ would: [] }),
  });
export const withOvh3Off = () => {
  const world = withNodesOff(fourNodes(), 'ovh3');
  world.jobs = [job('200-0', 'ovh3', 'ovh1'), job('200-1', 'ovh3', 'ovh4')];
  return world;
};

/** 104 mongodb is on ovh2, with a replica on ovh1, and HA does not manage it. */
export async function openWithReplica() {
  // At a faster pace a busy machine would see the node fenced before the bot has answered.
  const world = await openTestWorld({ ssh: true, simulator: { speed: 1 } });
  world.simulator.replicationRound();
  return world;
}

export const place = (world: World) => ({ node: world.guest(104)!.node, running: world.guest(104)!.running });
export const disabled = (world: World) => world.simulator.world.state.jobs.get('104-0')!.disable === true;

export async function openWithOvh2Off() {
  const world = await openWithReplica();
  await world.simulator.unplug('ovh2');
  return world;
}

export async function approveRecovery(world: World): Promise<void> {
  await world.oscar.says(`ct recover 104 ${SEEN}`);
  await world.nina.clicks('Approve', 'mongodb');
}
