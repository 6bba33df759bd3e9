import { z } from 'zod';
import { readScheduleMemory } from '../store/schedule-memory.ts';

/** The owner of a VM from `vm create` has no grant, only a line in its notes and keys in its cloud-init settings. */

/** The name of the memory that the schedules keep of these VMs, for each cluster. */
export const OWNED_VMS_MEMORY = 'owned-vms';

const ownedVmSchema = z.object({
  vmid: z.number(),
  /** Such as `VM 200 erp`. */
  label: z.string(),
  person: z.string(),
  login: z.string(),
  /** The keys that the bot took from GitHub, as far as cloud-init still has them. */
  fingerprints: z.array(z.string()),
});
export type OwnedVm = z.infer<typeof ownedVmSchema>;

export const ownedVmsSchema = z.object({
  owned: z.array(ownedVmSchema),
  /** The other VMs that were read. */
  others: z.array(z.number()),
  /** The deleted keys that were posted, each as `VMID FINGERPRINT`. */
  told: z.array(z.string()),
});
export type OwnedVms = z.infer<typeof ownedVmsSchema>;

/** Among several clusters, each label names its own. */
export async function recallOwnedVms(clusters: readonly string[], parts: Parameters<typeof readScheduleMemory>[0]) {
  const all: OwnedVm[] = [];
  for (const cluster of clusters) {
    const memory = await readScheduleMemory(parts, { cluster, schedule: OWNED_VMS_MEMORY }, ownedVmsSchema);
    for (const vm of memory?.owned ?? [])
      all.push(clusters.length > 1 ? { ...vm, label: `${vm.label} of ${cluster}` } : vm);
  }
  return all;
}

/** Cloud-init may write its keys again at any boot. The line in the notes goes last, since the bot knows the VM by it. */
export const STEPS_FOR_OWNED_VM =
  'remove their account inside; then in Proxmox their keys (Cloud-Init) and their line (Notes)';
