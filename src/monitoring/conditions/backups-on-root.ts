import { worded } from '../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../core/alerts/alert-keys.ts';
import { endsAs } from '../../core/alerts/news.ts';
import type { NodeResource } from '../../core/pve/answers/resources.ts';
import { hasTrait } from '../../core/pve/storage-types.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { formatBytes } from '../../core/text/format.ts';
import { defineCondition } from '../detection/condition.ts';
import { nodeRows, type StorageRow, storageRows } from '../detection/resources.ts';

/**
 * Detects a folder for backups whose disk is no longer mounted. Without `is_mountpoint`, Proxmox then takes the empty
 * mount point on the root disk for the storage, and backups succeed until that is full.
 */

interface Memory {
  /** By alert key, the size in bytes of the disk that the storage last had of its own. */
  ownSize: Record<string, number>;
}

type Place = { node: string; storage: string };

/** Proxmox reports a storage and its node's root disk at different moments, and a mount may be renewed. */
const AFTER = 20;

/** A folder on the root file system has its figures. The size of a data set beside it changes with each write. */
function liesOnRootDisk({ disk, maxdisk }: StorageRow, root: NodeResource | undefined): boolean | undefined {
  if (!maxdisk || disk === undefined || !root?.maxdisk || root.disk === undefined) return undefined;
  return Math.abs(maxdisk - root.maxdisk) <= root.maxdisk / 100;
}

export const backupsOnRootDetector = defineCondition<Memory, Place>({
  name: 'backups on root',
  kinds: { bad: 'storage-on-root-disk', ok: 'storage-ok' },
  postsAgainOn: [],
  initialMemory: { ownSize: {} },
  readsEndpoint: (endpoint) => endpoint === '/cluster/resources',
  readAnswer({ ownSize }, { at, data, status }) {
    if (status !== 200) return undefined;
    const roots = new Map(nodeRows(data).map((row) => [row.node, row]));
    const rows = storageRows(data);
    const folders = rows.filter(
      ({ content, plugintype }) => hasTrait(plugintype, 'local-folder') && content.includes('backup'),
    );
    const isOnRoot = new Map<string, boolean | undefined>();
    const troubles = folders.flatMap((row) => {
      const { maxdisk = 0, node, storage } = row;
      const key = ALERT_KEYS.backupsOnRoot.of({ node, storage });
      const verdict = row.status === 'available' ? liesOnRootDisk(row, roots.get(node)) : undefined;
      isOnRoot.set(key, verdict);
      if (verdict === false) ownSize[key] = maxdisk;
      const before = ownSize[key];
      // A size that has only drifted towards that of the root disk, as on ZFS, is no other disk.
      if (!verdict || before === undefined || Math.abs(before - maxdisk) <= before / 20) return [];
      const words = describeMove({ node, storage }, before, maxdisk);
      return { key, told: { node, storage }, severity: 'warning' as const, node, after: AFTER, seenAt: at, ...words };
    });
    const reporting = new Set(rows.flatMap((row) => (row.status === 'available' ? row.node : [])));
    const isRemoved = (key: string) =>
      !isOnRoot.has(key) && reporting.has(ALERT_KEYS.backupsOnRoot.read(key)?.node ?? '');
    for (const key of Object.keys(ownSize).filter(isRemoved)) delete ownSize[key];
    return {
      troubles,
      endOf({ node, storage }, { key }) {
        if (isRemoved(key))
          return { ...endsAs(false), node, ...worded(`${storage} on ${node} takes no backups any more`, []) };
        const title = `${storage} on ${node} has its own disk again`;
        const hidden = 'Backups that were made meanwhile lie hidden below its mount point, on the root disk.';
        return isOnRoot.get(key) === false ? { ...endsAs(true), node, ...worded(title, [hidden]) } : undefined;
      },
    };
  },
});

function describeMove({ node, storage }: Place, before: number, now: number) {
  const says = cardText`mount its disk on ${node}. So that this does not happen again, set the option ${asCode('is_mountpoint')} of ${storage} to the path of the mount.`;
  return worded(
    `Backup storage ${storage} is now on the ROOT DISK of ${node}`,
    [
      `It had ${formatBytes(before)}, and now has ${formatBytes(now)}. Its disk is probably not mounted: its backups are out of sight, and new ones fill the root disk.`,
    ],
    { id: 'mount-backup-disk', says, needs: [node] },
  );
}
