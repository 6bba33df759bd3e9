import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { GuestType, Storage } from '../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { lacksOwnSnapshots, newDiskFormat } from '../../src/core/pve/disk-formats.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';

type DiskChange = ChangeOf<'add-disk' | 'attach-disk' | 'move-disk'>;

/** Proxmox takes a snapshot of all disks of a guest or of none, so one disk that cannot have any ends them. */
export const snapshotsEndCheck = defineCheck({
  name: 'snapshots-end',
  kinds: ['add-disk', 'attach-disk', 'move-disk'],
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map((change) => findDangers(change, context)))).flat() };
  },
});

async function findDangers(change: DiskChange, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { everything } = context;
  const guest = context.configured(change.vmid);
  if (!guest) return [];
  const storage = (await everything.storages(guest.node)).find(({ id }) => id === change.storage);
  if (!storage || !lacksOwnSnapshots(storage)) return [];
  if (await willBeQcow2(change, guest.type, storage, context)) return [];
  if (!(await everything.canSnapshot(guest))) return [];
  const says = `${guestLabel(guest)} can then have no snapshots: its ${change.disk} is a raw disk on ${storage.id}, which has none.`;
  return [{ code: 'ends-snapshots', says, vmid: guest.vmid }];
}

async function willBeQcow2(change: DiskChange, type: GuestType, storage: Storage, { everything }: CheckContext) {
  if (change.kind === 'attach-disk') return change.volid.endsWith('.qcow2');
  if (newDiskFormat(type, storage).format === undefined) return false;
  if (change.disk !== 'tpmstate0') return true;
  // Before 9.1, Proxmox makes a TPM state raw whatever it is asked for (qemu-server 8.4 and 9.0.26, source).
  const { major, minor } = await everything.version();
  return major > 9 || (major === 9 && minor >= 1);
}
