import type { GuestSetup } from '../../../../src/core/cluster/cluster.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { type FakeWorld, fourNodes, ROUTINE_RIGHTS } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest } from '../../checks/danger.ts';

type Config = Readonly<Record<string, string>>;

export const USUAL: Readonly<Record<number, Config>> = {
  103: { rootfs: 'local-zfs:subvol-103-disk-0,size=8G', net0: 'name=eth0,bridge=vmbr0' },
  200: { scsi0: 'local-zfs:vm-200-disk-0,size=8G', net0: 'virtio=BC:24:11:00:02:00,bridge=vmbr0' },
};

/** 103 is a running container on ovh1 with a replica on ovh3, and 200 a running VM on ovh3. */
export function having(vmid: number, now: Config, pending?: Config): FakeWorld {
  const world = fourNodes();
  const setup = (more: Config): GuestSetup => parseGuestSetup({ ...USUAL[vmid], unprivileged: '1', ...now, ...more });
  changeGuest(world, vmid, { ...setup({}), next: pending && setup(pending) });
  const rights = ['Sys.Audit', 'Sys.Console', 'VM.Audit', 'VM.Backup', 'VM.Replicate', 'Datastore.Audit', 'SDN.Audit'];
  world.permissions = { '/': [...rights, ...ROUTINE_RIGHTS] };
  world.permissions['/sdn/zones/localnetwork'] = ['SDN.Audit', 'SDN.Use'];
  return world;
}

export function withBridge(world: FakeWorld, ...nodes: string[]): FakeWorld {
  for (const node of nodes) world.bridges[node] = ['vmbr0', 'vmbr7'];
  return world;
}

export const ON_7 = { net1: 'name=eth1,bridge=vmbr7' };
export const says = ({ risks }: Plan) => risks.map((risk) => risk.says).join('\n');
export const CT = { vmid: '103', target: 'ovh2' };
export const VM = { vmid: '200', target: 'ovh2' };
