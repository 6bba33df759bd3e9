import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { listAtMost } from '../../src/core/text/format.ts';
import { refusalTitleFor } from './changes/guests.ts';

/** Snapshots stay on the disk that they were made of: they do not move with it, and they keep it from being deleted. */
export const diskSnapshotsCheck = defineCheck({
  name: 'disk-snapshots',
  kinds: ['attach-disk', 'move-disk', 'remove-disk'],
  concerns: (change) => change.kind !== 'attach-disk' || change.replaces !== undefined,
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map((change) => checkSnapshots(change, context)))).flat() };
  },
});

async function checkSnapshots(
  change: ChangeOf<'attach-disk' | 'move-disk' | 'remove-disk'>,
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const { kind, vmid } = change;
  const volid = kind === 'attach-disk' ? change.replaces : change.volid;
  const guest = context.configured(vmid);
  if (!guest || volid === undefined) return [];
  const volumes = await context.everything.snapshotVolumes(guest);
  const users = volumes.filter((volume) => volume.volid === volid);
  const names = [...new Set(users.flatMap(({ snapshot }) => snapshot ?? []))];
  if (names.length === 0) return [];
  const list = listAtMost(names, 5);
  // For a container Proxmox would drop the entry and keep the disk, and report success (pve-container 6.1, source).
  if (kind === 'remove-disk')
    fail('conflict', {
      what: refusalTitleFor(guest, context),
      why: `Snapshots still need ${volid}: ${list}`,
      next: cardText`delete them first: ${asCode(`{root}snapshot list vmid:${vmid}`)}`,
    });
  const unusedDisk = kind === 'attach-disk' ? volid : 'the old disk';
  const says = `The guest’s snapshots stay on ${unusedDisk} (${list}). A rollback goes back to that disk, which cannot be removed while they exist.`;
  return [{ code: 'snapshots-stay', says, vmid }];
}
