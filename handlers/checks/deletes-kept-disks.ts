import { defineCheck } from '../../src/core/changes/check.ts';
import { describeOldDisks, oldDiskClaims } from '../../src/core/old-disks/describe.ts';
import { mayOfferDeletion } from '../../src/core/old-disks/judge.ts';
import { judgeKeptDisksOf } from '../../src/core/old-disks/read.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { isSameVolume } from '../../src/core/pve/volume-use.ts';
import { isUnusedDisk } from '../../src/core/pve/volumes.ts';

/**
 * A rescan, with which each restore of a VM ends, enters the disks that a recovery has kept into the config as unused.
 * From then on Proxmox deletes them with the guest, and with a container's overwrite (Proxmox VE 9.2).
 */
export const deletesKeptDisksCheck = defineCheck({
  name: 'deletes-kept-disks',
  kinds: ['destroy', 'replace', 'remove-disk'],
  async inspect(changes, context) {
    const risks: PlanDanger[] = [];
    const notes: string[] = [];
    for (const change of changes) {
      const { vmid } = change;
      const { type, volumes = [] } = context.configured(vmid) ?? {};
      const atStake = volumes
        .filter(isUnusedDisk)
        .filter(({ volid }) => change.kind !== 'remove-disk' || volid === change.volid);
      if (atStake.length === 0) continue;
      const isAtStake = (volid: string) => atStake.some((volume) => isSameVolume(volume.volid, volid));
      for (const kept of await judgeKeptDisksOf(vmid, context)) {
        const disks = kept.disks.filter(({ volid }) => isAtStake(volid));
        if (disks.length === 0) continue;
        const what = `what was kept since the guest’s restore. ${describeOldDisks(disks, context)}`;
        const code = mayOfferDeletion(disks) ? 'deletes-lost-changes' : 'no-known-copy';
        if (change.kind === 'replace' && type === 'qemu')
          notes.push(`This does not touch ${what} It stays in the config as unused.`);
        else risks.push({ code, vmid, says: `This deletes ${what}`, claims: oldDiskClaims(disks, 'deleted') });
      }
    }
    return { risks, notes };
  },
});
