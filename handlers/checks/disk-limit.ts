import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { readDiskSize } from '../../src/core/pve/disk-size.ts';
import { hasTrait } from '../../src/core/pve/storage-types.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import { refusalTitleFor } from './changes/guests.ts';

/** The disk of a container may have no limit. Proxmox counts that as 0, so any size is "larger" and caps it. */
export const diskLimitCheck = defineCheck({
  name: 'disk-limit',
  kinds: ['resize-disk'],
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map((change) => capDangers(change, context)))).flat() };
  },
});

async function capDangers(change: ChangeOf<'resize-disk'>, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { everything } = context;
  const { bytes, vmid } = change;
  const guest = context.guest(vmid);
  if (guest?.type !== 'lxc') return [];
  const what = refusalTitleFor(guest, context);
  const [detail, storages] = await Promise.all([everything.guestDetail(guest), everything.storages(guest.node)]);
  const disk = detail.volumes.find(({ key }) => key === change.disk);
  if (!disk) return [];
  const currentSize = await readDiskSize(guest, disk, everything);
  if (typeof currentSize === 'number') return [];
  const storage = storages.find(({ id }) => id === disk.storage);
  // Without subvolumes, a disk without a limit is a plain folder, which has no quota.
  if (currentSize === 'unlimited' && storage && !hasTrait(storage.type, 'subvolumes'))
    fail('conflict', {
      what,
      why: `Disk ${disk.key} is a folder on ${storage.id} without a limit, and Proxmox cannot give it one`,
      next: `nothing to do: it can use all that is free on ${storage.id}`,
    });
  // Proxmox reports how much is in a disk only for the root disk of a running container.
  const used = disk.key === 'rootfs' && detail.disk ? detail.disk : undefined;
  if (used !== undefined && used >= bytes)
    fail('conflict', {
      what,
      why: `Disk ${disk.key} holds ${formatBytes(used)}, so it cannot be capped at ${formatBytes(bytes)}`,
      next: 'choose a larger size, or leave it without a limit',
    });
  const limit = currentSize === 'unlimited' ? 'has no limit now' : 'may have no limit now';
  const content = used === undefined ? 'How much is in it is not known' : `It holds ${formatBytes(used)}`;
  const says = `Disk ${disk.key} ${limit}. This caps it at ${formatBytes(bytes)}, and writes beyond that fail. ${content}.`;
  return [{ code: 'caps-disk', says, vmid }];
}
