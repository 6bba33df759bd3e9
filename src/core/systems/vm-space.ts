import type { Fact } from '../chat/card.ts';
import { formatAge, formatBytes, listAtMost } from '../text/format.ts';

/** How full the file systems of VMs are. Proxmox does not know that: monitoring asks their guest agents. */

export interface VmFileSystem {
  readonly path: string;
  /** This and `total` are bytes. */
  readonly used: number;
  readonly total: number;
  /** When it was measured, in epoch seconds. */
  readonly at: number;
}

/** The key is a vmid. A VM that was never measured is missing. */
export type VmSpace = Readonly<Record<number, readonly VmFileSystem[]>>;

export const findVmSpace = (reports: readonly { readonly vmSpace?: VmSpace | undefined }[] = []): VmSpace | undefined =>
  reports.find(({ vmSpace }) => vmSpace)?.vmSpace;

const MAX_NAMED = 4;

/** The fullest comes first. Without monitoring there is no such fact. `now` is in epoch seconds. */
export function vmSpaceFacts(guest: { vmid: number; type: string }, space: VmSpace | undefined, now: number): Fact[] {
  if (guest.type !== 'qemu' || !space) return [];
  const label = 'Used inside';
  const measured = (space[guest.vmid] ?? []).toSorted((a, b) => b.used / b.total - a.used / a.total);
  if (measured.length === 0) return [{ label, value: 'unknown: monitoring has no figures from a guest agent' }];
  const levels = measured.map(
    ({ path, used, total }) =>
      `${path} ${Math.floor((100 * used) / total + 1e-9)} % full (${formatBytes(Math.max(0, total - used))} free)`,
  );
  const age = formatAge(Math.max(0, now - Math.min(...measured.map(({ at }) => at))));
  return [{ label, value: `${listAtMost(levels, MAX_NAMED)}, measured ${age} ago` }];
}
