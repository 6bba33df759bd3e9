import type { Backup, BackupJob, ClusterReader, Storage } from '../../../src/core/cluster.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import { allInSlices } from '../../../src/core/slices.ts';
import { jobsIfSeen, takesBackups } from '../../parts/backups.ts';
import { attempt } from '../../parts/guests.ts';
import { lacksRight } from './rights.ts';

/** All backups and backup jobs of a cluster, as far as the bot may see them. */

export const LACKING =
  'The bot may not read backups: its token lacks VM.Backup or Datastore.AllocateSpace. Next: an admin runs bascule setup pve';

export interface Look {
  readonly backups: readonly Backup[];
  /** Undefined: we may not see the jobs. */
  readonly jobs: readonly BackupJob[] | undefined;
  readonly places: ReadonlyMap<string, Place>;
  /** Storages that could not be read, with the reason. */
  readonly unread: readonly string[];
  /** Proxmox shows no backup to the bot's token, whether there is one or not. */
  readonly blind: boolean;
}

interface Place {
  readonly node: string;
  readonly storage: Storage;
}

export async function lookAt({ reader }: Pick<ReadContext, 'reader'>): Promise<Look> {
  const unread: string[] = [];
  const [places, jobs] = await Promise.all([placesOf(reader, unread), jobsIfSeen(() => reader.backupJobs())]);
  const lists = await Promise.all(
    [...places].map(async ([name, { node, storage }]) => {
      const list = storage.active
        ? await attempt(() => reader.storedBackups(node, storage.id))
        : { failed: 'it does not answer' };
      if ('value' in list) return list.value;
      unread.push(`${name}: ${list.failed}`);
      return [];
    }),
  );
  const backups = lists.flat();
  return { backups, jobs, places, unread, blind: backups.length === 0 && (await lacksRight(reader)) };
}

/** A shared storage is asked once, through a node where it is active. */
async function placesOf(reader: ClusterReader, unread: string[]): Promise<ReadonlyMap<string, Place>> {
  const up = (await reader.nodes()).filter((node) => node.online);
  const stores = await allInSlices(up, (node) => attempt(() => reader.storages(node.name)));
  const places = new Map<string, Place>();
  for (const [index, store] of stores.entries()) {
    const node = up[index]!.name;
    if ('failed' in store) unread.push(`storages of ${node}: ${store.failed}`);
    else {
      for (const storage of store.value.filter(takesBackups)) {
        const name = storage.shared ? storage.id : `${storage.id} of ${node}`;
        if (!places.get(name)?.storage.active) places.set(name, { node, storage });
      }
    }
  }
  return places;
}
