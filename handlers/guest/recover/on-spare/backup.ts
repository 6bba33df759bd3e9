import type { ArchivedGuest, Backup } from '../../../../src/core/backups/backups.ts';
import { hasSafetyMark } from '../../../../src/core/backups/safety-backups.ts';
import { isIntactBackup, mayBeIntactBackup } from '../../../../src/core/backups/usable-backups.ts';
import type { ClusterReader, Guest } from '../../../../src/core/cluster/cluster.ts';
import { throwRefusal, unlessFailed } from '../../../../src/core/failure.ts';
import { networkMarksOf } from '../../../../src/core/twins/history.ts';
import { asOptional } from '../../../../src/core/waiting/bystanders.ts';
import { takesBackups } from '../../backups.ts';
import { readArchivedGuest } from '../../restore/archive.ts';
import { isBackupOfType } from '../../restore/pick-backup.ts';
import { findPassedOver, MAX_OPENED, mayHaveCurrentData } from '../../restore/twin-backups.ts';

/** Finds the backup from which a spare restores another cluster's guest. */

export interface SpareSource {
  readonly backup: Backup;
  readonly archived: ArchivedGuest;
  /** Each can read it. */
  readonly nodes: readonly string[];
  /** A newer one is damaged, or may be. */
  readonly skipsNewer: boolean;
  /** Newer ones that a twin has made. */
  readonly passedOver: readonly Backup[];
}

/** Orders the backups of one number, the best first. `approved` stays the best, though there may be a newer one by now. */
export function rankSpareBackups(
  type: Guest['type'],
  backups: readonly Backup[],
  home: string,
  approved?: string,
): readonly Backup[] {
  const usable = backups
    .filter((backup) => isBackupOfType(type, backup))
    .filter((backup) => mayBeIntactBackup(backup) && !backup.failedToUnpack)
    .filter((backup) => !hasSafetyMark(backup))
    .filter((backup) => mayHaveCurrentData(backup, home))
    // The spare's own job goes on backing up a standby copy, whose data is old.
    .filter(({ twin }) => twin?.maker !== 'here' || twin.data === 'current');
  const rank = (backup: Backup) => (backup.volid === approved ? 2 : Number(isIntactBackup(backup)));
  return usable.toSorted((a, b) => rank(b) - rank(a) || b.at - a.at);
}

/** `reader` is the spare's, and shows all that the token sees. Throws Failed if there is no such backup. */
export async function readSpareSource(
  guest: Guest,
  home: string,
  reader: ClusterReader,
  approved?: string,
): Promise<SpareSource> {
  const { listed, unread } = await listBackups(guest.vmid, reader);
  const backups = [...listed.keys()];
  const ranked = rankSpareBackups(guest.type, backups, home, approved);
  for (const backup of ranked.slice(0, MAX_OPENED)) {
    const nodes = listed.get(backup) ?? [];
    const archived = await readArchivedGuest(guest, backup, nodes[0] ?? '', { reader });
    const question = { ...guest, name: archived.name ?? '', network: networkMarksOf(archived.setup) };
    const twins = (await reader.twinsOf?.(question)) ?? [];
    if (!twins.some(({ cluster }) => cluster === home)) continue;
    const skipsNewer = backups.some((one) => one.at > backup.at && !isIntactBackup(one));
    // The others that are newer were opened above, and are of other guests.
    const unranked = backups.filter((one) => one.at > backup.at && !ranked.includes(one) && !hasSafetyMark(one));
    const passedOver = await findPassedOver(unranked, home, async () => false);
    return { backup, archived, nodes, skipsNewer, passedOver };
  }
  if (unread.length > 0)
    return throwRefusal('unavailable', {
      why: `Its backups may be on ${unread.join(', ')}, which cannot be read`,
      next: 'ask again when that answers',
    });
  if (backups.length === 0)
    return throwRefusal('not-found', {
      why: 'No storage of the spare shows a backup of it',
      next: 'if it has one, add its storage here, with a user who has Datastore.Read on that namespace',
    });
  return throwRefusal('conflict', {
    why: 'The backups under its number are damaged, outdated copies, or those of another guest',
    next: 'choose one in Proxmox, under Backups of the storage',
  });
}

/** Only a shared storage can hold what another cluster has written. The map gives the nodes that have the storage. */
async function listBackups(vmid: number, reader: ClusterReader) {
  const up = (await reader.nodes()).filter(({ online }) => online);
  const ofNodes = up.map(async ({ name: node }) => {
    const storages = (await unlessFailed(() => asOptional(() => reader.storages(node)))) ?? [];
    return storages.filter((one) => one.shared && !one.disabled && takesBackups(one)).map((one) => ({ ...one, node }));
  });
  const listed = new Map<Backup, readonly string[]>();
  const unread: string[] = [];
  for (const [id, places] of Map.groupBy((await Promise.all(ofNodes)).flat(), (place) => place.id)) {
    const nodes = places.filter(({ active }) => active).map(({ node }) => node);
    const [first] = nodes;
    const all = first === undefined ? undefined : await unlessFailed(() => reader.storedBackups(first, id));
    if (!all) unread.push(id);
    for (const backup of all ?? []) if (backup.vmid === vmid) listed.set(backup, nodes);
  }
  return { listed, unread };
}
