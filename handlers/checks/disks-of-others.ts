import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { GuestDetail } from '../../src/core/cluster/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import { isReattachedBy } from '../../src/core/operations/disk/reattach.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { volumeName } from '../../src/core/pve/volume-use.ts';
import { readOtherUsers } from '../guest/disk-users.ts';
import { volumesDeletedWithGuest } from '../guest/own-disks.ts';
import { guestsOfChanges, refusalTitleFor } from './changes/guests.ts';

/**
 * Proxmox deletes a disk with the guest whose vmid it has, or attaches it to that guest, and does not check who else uses
 * it (pve-container 6.1, source). Two guests that write to one disk destroy its file system.
 */
export const disksOfOthersCheck = defineCheck({
  name: 'disks-of-others',
  kinds: ['destroy', 'replace', 'attach-disk', 'remove-disk'],
  async inspect(changes, context) {
    const details = guestsOfChanges(changes, context).flatMap(({ vmid }) => context.configured(vmid) ?? []);
    const risks = await Promise.all(details.map((guest) => checkOtherUsers(guest, context)));
    return { risks: risks.flat() };
  },
});

async function checkOtherUsers(guest: GuestDetail, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { everything, label } = context;
  const disks = disksAtStake(guest, context);
  if (disks.length === 0) return [];
  const { users, unread } = await readOtherUsers(guest, disks, everything);
  const fate = context.changes.some(({ kind }) => kind === 'attach-disk') ? 'attached' : 'deleted';
  for (const volid of disks) {
    const [user] = users.get(volumeName(volid)) ?? [];
    if (!user) continue;
    fail('conflict', {
      what: refusalTitleFor(guest, context),
      why: `Disk ${volid} would be ${fate}, and the configuration of ${label(user)} names it too`,
      next: 'in Proxmox, take the disk from that guest, or give it to that guest: Volume Action → Reassign Owner',
    });
  }
  const [firstUnread] = unread;
  if (!firstUnread) return [];
  const why = `the configuration of ${label(firstUnread.guest)} cannot be read`;
  const says = `Whether another guest uses these disks is unknown: ${why}.`;
  return [{ code: 'disk-users-unknown', vmid: guest.vmid, says }];
}

function disksAtStake(guest: GuestDetail, { changes, plan }: CheckContext): readonly string[] {
  const single = changes
    .filter((change) => change.kind === 'attach-disk' || change.kind === 'remove-disk')
    .filter(({ vmid }) => vmid === guest.vmid);
  if (single.length > 0) return single.map(({ volid }) => volid);
  const deleted = volumesDeletedWithGuest(guest).filter(({ key }) => !isReattachedBy(plan, guest.vmid, key));
  return deleted.map(({ volid }) => volid);
}
