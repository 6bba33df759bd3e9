import type { PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { hasTrait } from '../../src/core/pve/storage-types.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import { bytesOn, readQcow2Disks, readThickDisks } from '../guest/qcow2-disks.ts';

/** A snapshot reserves whole disks on thick LVM, and halts a VM that keeps it inside a qcow2 image. */
export const snapshotCostsCheck = defineCheck({
  name: 'snapshot-costs',
  kinds: ['snapshot'],
  async inspect(changes, context) {
    const vmids = new Set(changes.map(({ vmid }) => vmid));
    const observations = await haltCautions(vmids, context);
    const risks: PlanDanger[] = [];
    const own = await readReserved(changes, context);
    if (own.length === 0) return { risks, observations };
    const joint: readonly PlanChange[] = (await context.joint?.changes) ?? changes;
    // Of several guests, only those that no longer fit are refused, so that the others can be offered.
    const last = joint.findLastIndex((change) => change.kind === 'snapshot' && vmids.has(change.vmid));
    const [soFar, all] = [await readReserved(joint.slice(0, last + 1), context), await readReserved(joint, context)];
    for (const [place, { free, total = 0 }] of new Map(own.map(({ place, storage }) => [place, storage]))) {
      const room = `${place}, which has ${free === undefined ? 'an unknown amount' : formatBytes(free)} free`;
      if (free !== undefined && bytesOn(place, soFar) > free) {
        const why = `On thick LVM a snapshot reserves whole disks: ${formatBytes(bytesOn(place, soFar))} on ${room}`;
        throwRefusal('conflict', { why, next: 'delete older snapshots there, or make a backup instead' });
      }
      const value = `${formatBytes(bytesOn(place, all))} on ${room}`;
      observations.push({ label: 'Reserved for snapshots', value, stands: 'in-summary' });
      if (free !== undefined && free - bytesOn(place, all) < total / 10)
        risks.push({ code: 'little-room', says: `Less than a tenth of ${place} will be free afterwards.` });
    }
    return { risks, observations };
  },
});

async function readReserved(changes: readonly PlanChange[], { everything }: CheckContext) {
  const guests = await everything.guests();
  const lists = changes.map((change) => {
    const guest =
      change.kind === 'snapshot' && change.how === 'create' && guests.find(({ vmid }) => vmid === change.vmid);
    return guest ? readThickDisks(guest, everything) : [];
  });
  return (await Promise.all(lists)).flat();
}

/** This is no danger with a code, since a policy on dangers would then hold up the schedule. */
async function haltCautions(vmids: ReadonlySet<number>, context: CheckContext): Promise<Fact[]> {
  const halted: string[] = [];
  for (const guest of [...vmids].flatMap((vmid) => context.configured(vmid) ?? [])) {
    const disks = guest.status === 'running' ? await readQcow2Disks(guest, context.everything) : [];
    if (disks.some(({ storage }) => hasTrait(storage.type, 'image-files') && !storage.hasVolumeChains))
      halted.push(context.label(guest));
  }
  const value = `${halted.join(', ')} will not respond while a snapshot is created or deleted. With a large disk or on NFS, that can take minutes.`;
  return halted.length > 0 ? [{ label: 'Disk in qcow2 format', value, stands: 'among-dangers' }] : [];
}
