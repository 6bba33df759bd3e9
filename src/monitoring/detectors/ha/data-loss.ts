import type { DataLoss, DetectorWorld } from '../../../core/news.ts';
import { GuestConfigAnswer } from '../../../core/pve/answers/guest-config.ts';
import { duration } from '../../../core/text/format.ts';

/** What of a guest's data did not come along: disk by disk, since each may lie elsewhere. */

export interface Disk {
  /** `rootfs`, `mp0`, `scsi0`. */
  readonly disk: string;
  /** Undefined: a folder of the host. */
  readonly storage?: string;
  readonly shared: boolean;
  /** Left out of replication by `replicate=0`. */
  readonly leftOut: boolean;
}

/** From a guest's config; undefined when it holds none, or a storage that nobody knows. */
export function disksOf(data: unknown, storages: DetectorWorld['storages']): Disk[] | undefined {
  const read = GuestConfigAnswer.safeParse(data);
  if (!read.success) return undefined;
  const disks: Disk[] = [];
  for (const [disk, value] of Object.entries(read.data).sort()) {
    if (!/^(rootfs|(mp|scsi|virtio|sata|ide|efidisk|tpmstate)\d+)$/.test(disk)) continue;
    const [volume = '', ...options] = value.split(',');
    if (volume === 'none' || options.includes('media=cdrom')) continue;
    if (volume.startsWith('/')) {
      disks.push({ disk, shared: options.includes('shared=1'), leftOut: true });
      continue;
    }
    const storage = volume.split(':', 1)[0]!;
    const known = storages[storage];
    if (!known) return undefined;
    disks.push({ disk, storage, shared: known.shared, leftOut: options.includes('replicate=0') });
  }
  // The root first, as people think of a container.
  disks.sort((a, b) => Number(b.disk === 'rootfs') - Number(a.disk === 'rootfs'));
  return disks.length > 0 ? disks : undefined;
}

export const noReplica = (to: string): string => `no replica on ${to}`;

/** The loss as replication alone tells it, seen disk by disk. */
export function lossByDisk(loss: DataLoss, disks: readonly Disk[], to: string, replica: boolean): DataLoss {
  const parts = disks.map(({ disk, storage, shared, leftOut }) => {
    if (shared)
      return { disk, basis: storage ? `shared storage ${storage}` : 'shared folder', seconds: [0, 0] as const };
    if (replica && !leftOut) return { disk, basis: loss.basis, seconds: loss.seconds };
    return { disk, basis: noReplica(to), seconds: null };
  });
  const bases = [...new Set(parts.map(({ basis }) => basis))];
  if (bases.length === 1 && bases[0] === loss.basis) return loss;
  const { lastSync, orNewer, ...rest } = loss;
  const replicated = parts.some(({ basis }) => basis === loss.basis);
  const known = parts.every(({ seconds }) => seconds !== null);
  return {
    ...rest,
    ...(replicated && lastSync !== undefined ? { lastSync } : {}),
    ...(replicated && orNewer ? { orNewer } : {}),
    basis: bases.length === 1 ? bases[0]! : parts.map(({ disk, basis }) => `${disk}: ${basis}`).join('; '),
    seconds: !known ? null : replicated ? loss.seconds : [0, 0],
    ...(bases.length === 1 ? {} : { disks: parts }),
  };
}

/** `lost up to 3 min 46 s of changes`: of a range the worst end. */
export function lossText(loss: DataLoss | undefined): string {
  if (!loss) return 'lost changes UNKNOWN';
  const { disks, basis } = loss;
  if (disks) return disks.map((one) => `${one.disk} ${isShared(one) ? `on ${one.basis}` : partText(one)}`).join('; ');
  return isShared(loss) ? `lost only what was not yet written to ${basis}` : partText(loss);
}

type Part = Pick<DataLoss, 'basis' | 'seconds'>;

const isShared = ({ basis }: Part): boolean => basis.startsWith('shared');

function partText({ basis, seconds }: Part): string {
  if (seconds === null) return `lost changes UNKNOWN (${basis})`;
  return seconds[1] === 0 ? 'no changes lost' : `lost up to ${duration(seconds[1])} of changes`;
}
