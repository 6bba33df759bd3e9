import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlanRisk } from '../../src/core/plan.ts';
import { refusalTitleFor } from './changes/guests.ts';

/** Snapshots stay on the disk that they were made of: they do not move with it, and they keep it from being deleted. */
export const diskSnapshotsCheck = defineCheck({
  name: 'disk-snapshots',
  kinds: ['move-disk', 'remove-disk'],
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map((change) => checkSnapshots(change, context)))).flat() };
  },
});

async function checkSnapshots(
  { kind, vmid, volid }: ChangeOf<'move-disk' | 'remove-disk'>,
  context: CheckContext,
): Promise<readonly PlanRisk[]> {
  const guest = context.configured(vmid);
  if (!guest) return [];
  const volumes = await context.everything.snapshotVolumes(guest);
  const users = volumes.filter((volume) => volume.volid === volid);
  const names = [...new Set(users.map(({ key }) => key.replace(/.* in snapshot /, '')))];
  if (names.length === 0) return [];
  let list = names.slice(0, 5).join(', ');
  if (names.length > 5) list += ` and ${names.length - 5} more`;
  // For a container Proxmox would drop the entry and keep the disk, and report success (pve-container 6.1, source).
  if (kind === 'remove-disk')
    fail('conflict', {
      what: refusalTitleFor(guest, context),
      why: `Snapshots still need ${volid}: ${list}`,
      next: `delete them first: {root}snapshot list vmid:${vmid}`,
    });
  const says = `Its snapshots stay on the old disk (${list}). A rollback goes back to that disk, which cannot be removed while they exist.`;
  return [{ code: 'snapshots-stay', says, vmid }];
}
