import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { GuestConfigAnswer } from '../../../core/pve/answers/guest-config.ts';

export interface FailoverDisk {
  /** Its key in the config, such as `rootfs`, `mp0` or `scsi0`. */
  readonly disk: string;
  /** It is undefined for a folder of the host. */
  readonly storage?: string;
  readonly shared: boolean;
  /** It is not replicated, because of `replicate=0` or because it is a folder of the host. */
  readonly leftOut: boolean;
}

/** Reads the disks from a guest's config. It is undefined when that has none, or names a storage that is not known. */
export function readFailoverDisks(data: unknown, storages: DetectorWorld['storages']): FailoverDisk[] | undefined {
  const config = GuestConfigAnswer.safeParse(data).data;
  if (!config) return undefined;
  const disks: FailoverDisk[] = [];
  for (const [disk, value] of Object.entries(config).sort()) {
    if (!/^(rootfs|(mp|scsi|virtio|sata|ide|efidisk|tpmstate)\d+)$/.test(disk)) continue;
    const [volume = '', ...options] = value.split(',');
    if (volume === 'none' || options.includes('media=cdrom')) continue;
    if (volume.startsWith('/')) {
      disks.push({ disk, shared: options.includes('shared=1'), leftOut: true });
      continue;
    }
    const [storageId = ''] = volume.split(':');
    const storage = storages[storageId];
    if (!storage) return undefined;
    disks.push({ disk, storage: storageId, shared: storage.shared, leftOut: options.includes('replicate=0') });
  }
  // The root disk comes first, as people think of a container.
  disks.sort((a, b) => Number(b.disk === 'rootfs') - Number(a.disk === 'rootfs'));
  return disks.length > 0 ? disks : undefined;
}
