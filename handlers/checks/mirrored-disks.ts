import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, type CheckFindings, defineCheck } from '../../src/core/changes/check.ts';
import type { GuestDetail } from '../../src/core/cluster/cluster.ts';
import { listAtMost } from '../../src/core/text/format.ts';
import { allInSlices } from '../../src/core/waiting/slices.ts';
import { readDisksOnNode } from '../guest/disks-on-node.ts';
import { hiddenSnapshots } from '../snapshot/on-node/zfs-snapshots.ts';

/**
 * QEMU mirrors the local disks of a running VM, and Proxmox then destroys the old volumes with all their snapshots. A
 * replicated disk, or that of a stopped guest, is sent with them (qemu-server 9.2 and pve-storage 9.1, source).
 */
export const mirroredDisksCheck = defineCheck({
  name: 'mirrored-disks',
  kinds: ['move'],
  concerns: ({ running }) => running,
  async inspect(changes, context) {
    const found = await allInSlices(changes, (change) => findLostSnapshots(change, context));
    return {
      risks: found.flatMap(({ risks = [] }) => risks),
      observations: found.flatMap(({ observations = [] }) => observations),
    };
  },
});

/** These tools make snapshots by the hour. Their next one must not void an approval, or stop an update halfway. */
const MADE_BY_TIMER = /^(auto|syncoid_|zfs-auto-snap|pyznap_|zrepl_)/;

async function findLostSnapshots({ vmid, target }: ChangeOf<'move'>, context: CheckContext): Promise<CheckFindings> {
  const guest = context.configured(vmid);
  if (guest?.type !== 'qemu' || !context.nodes.has(guest.node)) return {};
  const mirrored = await mirroredZfsDisks(guest, target, context);
  if (mirrored.length === 0) return {};
  const disks = await readDisksOnNode(guest, { reader: context.everything, nodes: context.nodes }, () => false);
  const deletes = `The live migration of ${context.label(guest)} deletes its ZFS snapshots made outside Proxmox`;
  const value = `${deletes}, if it has any`;
  if (disks.kind === 'failed') return { observations: [{ label: 'Not checked', value, stands: 'in-summary' }] };
  const lost = (disks.kind === 'seen' ? hiddenSnapshots(disks.zfs) : [])
    .filter(({ kind, roles }) => kind !== 'replication' && roles.some((role) => mirrored.includes(role)))
    .map(({ name }) => name);
  if (lost.length === 0) return {};
  const which = context.sees(vmid) ? ` (${listAtMost(lost, 2)})` : '';
  const says = `${deletes}${which}. To keep them, replicate its disks or shut it down first.`;
  const isForeseen = lost.every((name) => MADE_BY_TIMER.test(name));
  return { risks: [{ code: 'zfs-snapshots-lost', vmid, says, isForeseen }] };
}

/** Returns their keys. Unused disks and the TPM's state are never mirrored. Without `target`, HA chooses the replica. */
async function mirroredZfsDisks(guest: GuestDetail, target: string | undefined, { everything }: CheckContext) {
  const [jobs, storages] = await Promise.all([everything.replicationJobs(), everything.storages(guest.node)]);
  const hasReplica = jobs.some((job) => job.guest === guest.vmid && job.target === (target ?? job.target));
  return guest.volumes
    .filter(({ key, replicate }) => !/^(unused|tpmstate)/.test(key) && !(hasReplica && replicate))
    .filter(({ storage }) => storages.some(({ id, type, shared }) => id === storage && type === 'zfspool' && !shared))
    .map(({ key }) => key);
}
