import type { Backup, BackupJob, ClusterReader, Storage } from '../../../src/core/cluster.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import { allInSlices } from '../../../src/core/slices.ts';
import { type Attempt, attempt } from '../../cluster/reading/attempt.ts';
import { backupJobsIfPermitted, takesBackups } from '../../guest/backups.ts';
import { tokenCannotSeeBackups } from './token-rights.ts';

/** This file reads all backups and backup jobs of a cluster, as far as the bot may see them. */

export const CANNOT_READ_BACKUPS =
  'The bot may not read backups: its token lacks VM.Backup or Datastore.AllocateSpace. Next: an admin runs bascule setup pve';

export interface BackupInventory {
  readonly backups: readonly Backup[];
  /** They are undefined where the bot may not see them. */
  readonly jobs: readonly BackupJob[] | undefined;
  /** The storages that take backups, by the name that cards give them. */
  readonly places: ReadonlyMap<string, StorageOnNode>;
  /** Storages that could not be read, with the reason. */
  readonly unread: readonly string[];
  /** Proxmox shows no backup to the bot's token, whether there is one or not. */
  readonly tokenCannotSee: boolean;
}

interface StorageOnNode {
  readonly node: string;
  readonly storage: Storage;
}

export async function readBackupInventory({ reader }: Pick<ReadContext, 'reader'>): Promise<BackupInventory> {
  const unread: string[] = [];
  const [places, jobs] = await Promise.all([
    findBackupStorages(reader, unread),
    backupJobsIfPermitted(() => reader.backupJobs()),
  ]);
  const lists = await Promise.all(
    [...places].map(async ([name, { node, storage }]) => {
      let list: Attempt<readonly Backup[]> = { failed: 'it does not answer' };
      if (storage.active) list = await attempt(() => reader.storedBackups(node, storage.id));
      if ('value' in list) return list.value;
      unread.push(`${name}: ${list.failed}`);
      return [];
    }),
  );
  const backups = lists.flat();
  return {
    backups,
    jobs,
    places,
    unread,
    tokenCannotSee: backups.length === 0 && (await tokenCannotSeeBackups(reader)),
  };
}

/** A shared storage is asked once, through a node where it is active. */
async function findBackupStorages(
  reader: ClusterReader,
  unread: string[],
): Promise<ReadonlyMap<string, StorageOnNode>> {
  const onlineNodes = (await reader.nodes()).filter((node) => node.online);
  const answers = await allInSlices(onlineNodes, async ({ name }) => ({
    node: name,
    answer: await attempt(() => reader.storages(name)),
  }));
  const places = new Map<string, StorageOnNode>();
  for (const { node, answer } of answers) {
    if ('failed' in answer) {
      unread.push(`storages of ${node}: ${answer.failed}`);
      continue;
    }
    for (const storage of answer.value.filter(takesBackups)) {
      const name = storage.shared ? storage.id : `${storage.id} of ${node}`;
      if (!places.get(name)?.storage.active) places.set(name, { node, storage });
    }
  }
  return places;
}
