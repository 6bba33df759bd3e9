import { toMs } from '../../src/core/basics/time-units.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { isSameVolume } from '../../src/core/pve/volume-use.ts';
import { isUnusedDisk } from '../../src/core/pve/volumes.ts';
import { readSetAside } from '../../src/core/store/set-aside.ts';
import { formatDayNear } from '../../src/core/text/format.ts';

/**
 * A rescan, with which each restore of a VM ends, enters the disks that a recovery has kept into the config as unused.
 * From then on Proxmox deletes them with the guest, and with a container's overwrite (Proxmox VE 9.2).
 */
export const deletesKeptDisksCheck = defineCheck({
  name: 'deletes-kept-disks',
  kinds: ['destroy', 'replace', 'remove-disk'],
  async inspect(changes, context) {
    const withUnused = changes.filter(({ vmid }) => context.configured(vmid)?.volumes.some(isUnusedDisk));
    if (withUnused.length === 0) return {};
    const records = await readSetAside(context.kept, context.reader.name);
    const risks: PlanDanger[] = [];
    const notes: string[] = [];
    for (const change of withUnused) {
      const { vmid } = change;
      const own = records.filter((record) => record.vmid === vmid);
      const { type, volumes = [] } = context.configured(vmid) ?? {};
      const atStake = volumes
        .filter(isUnusedDisk)
        .filter(({ volid }) => change.kind !== 'remove-disk' || volid === change.volid);
      const kept = atStake.flatMap(({ volid }) => {
        const record = own.find((one) => one.volumes.some((other) => isSameVolume(volid, other)));
        return record
          ? `${volid}, with its data until ${formatDayNear(toMs(record.until), context.clock.now(), context.zone)}`
          : [];
      });
      if (kept.length === 0) continue;
      const disks = `what was kept since the guest’s recovery: ${kept.join('; ')}`;
      if (change.kind === 'replace' && type === 'qemu')
        notes.push(`This does not touch ${disks}. It stays in the config as unused.`);
      else
        risks.push({ code: 'deletes-lost-changes', vmid, says: `This deletes ${disks}. No backup has all of that.` });
    }
    return { risks, notes };
  },
});
