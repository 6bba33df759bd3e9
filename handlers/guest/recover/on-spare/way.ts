import type { ArchivedGuest, Backup } from '../../../../src/core/backups/backups.ts';
import type { ClusterReader, Guest } from '../../../../src/core/cluster/cluster.ts';
import type { LastSeenGuest } from '../../../../src/core/cluster/last-seen.ts';
import { Failed, unlessFailed } from '../../../../src/core/failure.ts';
import { parseCopiedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { type BackupAtHand, isNewerThanBackups, judgeComeback } from '../../../../src/core/recovery/judge-comeback.ts';
import type { SentCopy } from '../../../../src/core/recovery/sent-copy.ts';
import type { ZfsCopyReport } from '../../../../src/core/systems/zfs-copies.ts';
import { arrivingGuest } from '../../placement/arrival.ts';
import { checkCanRunOn } from '../../placement/can-run.ts';
import { readNodeEquipment } from '../../placement/equipment.ts';
import { freeMemoryOf } from '../../placement/hardware.ts';
import { obstacleKind } from '../../placement/verdict.ts';
import type { PossiblePlace } from '../restore-place.ts';
import { readSpareCopies, type SpareCopies, type Standby } from './copies.ts';
import { judgeOnSpare, type SpareRefusal } from './judge.ts';
import { findTakenAddress, readSpareProspect, type SpareProspect } from './prospect.ts';

/** Decides from what a guest comes back on a spare. `recover` and the recovery plan both ask this. */

export type SpareWay = { readonly copies: SpareCopies } & (
  | ({ readonly from: 'standby' } & StandbyProspect)
  | { readonly from: 'backup'; readonly prospect: SpareProspect; readonly newer: SentCopy | undefined }
  /** The spare reads no backup of it. */
  | { readonly from: 'nothing'; readonly error: Failed; readonly newer: SentCopy | undefined }
);

export interface StandbyProspect extends Standby {
  readonly config: ArchivedGuest;
  readonly places: readonly PossiblePlace[];
  readonly refusal: SpareRefusal | undefined;
  /** The one that it is newer than. */
  readonly backup: Backup | 'none' | 'unread';
  readonly newer: SentCopy | undefined;
}

export interface WayWanted {
  /** Somebody has chosen the backups, or has approved a restore. */
  readonly isBackupChosen?: boolean;
  readonly approvedBackup?: string | undefined;
}

/** `reader` is the spare's, and shows all that the token sees. `seen` are the ZFS copies of `home`. */
export async function readSpareWay(
  guest: LastSeenGuest,
  home: { readonly name: string; readonly seen: ZfsCopyReport | undefined },
  reader: ClusterReader,
  { approvedBackup, isBackupChosen }: WayWanted = {},
): Promise<SpareWay> {
  const copies = await readSpareCopies(guest, home.seen, reader);
  const prospect = await readSpareProspect(guest, home.name, reader, approvedBackup).catch((error: unknown) => {
    if (error instanceof Failed) return error;
    throw error;
  });
  let backups: readonly Pick<Backup, 'at' | 'storage'>[] = prospect instanceof Failed ? [] : [prospect.backup];
  const isUnread = prospect instanceof Failed && prospect.failure.kind === 'unavailable';
  // Monitoring knows when the backups were made that cannot be read just now.
  if (isUnread && guest.backupAt !== undefined) backups = [{ at: guest.backupAt, storage: '' }];
  const { newest, standby } = copies;
  const newerThan = (sources: readonly Pick<Backup, 'at'>[]) =>
    newest && isNewerThanBackups(newest.at, sources) ? newest : undefined;

  const facts = standby && !isBackupChosen && (await readStandbyFacts(guest, standby, backups, reader));
  if (facts) {
    const noBackup = isUnread ? 'unread' : 'none';
    const backup = prospect instanceof Failed ? noBackup : prospect.backup;
    return { from: 'standby', copies, ...standby, ...facts, backup, newer: newerThan([standby.copy]) };
  }
  if (prospect instanceof Failed) return { from: 'nothing', copies, error: prospect, newer: newest };
  return { from: 'backup', copies, prospect, newer: newerThan(backups) };
}

/** It is undefined if the judge prefers a backup. A standby has its disks and its node, and needs all else as a restore does. */
async function readStandbyFacts(
  guest: Guest,
  { copy, detail }: Standby,
  backups: readonly BackupAtHand[],
  reader: ClusterReader,
): Promise<Pick<StandbyProspect, 'config' | 'places' | 'refusal'> | undefined> {
  const rights = (await unlessFailed(() => reader.permissions())) ?? new Map();
  const ofSpare = { sharedStorages: [], hasNodeProgram: true, downServers: [], rights };
  const comeback = judgeComeback({
    ...ofSpare,
    guest: detail,
    setup: detail,
    copy: 'standby',
    sentAt: copy.at,
    backups,
  });
  if (!('source' in comeback) || comeback.source !== 'standby') return undefined;

  const settings = [...(await reader.settings(detail))].flatMap(([key, { now }]) => (now ? [[key, now]] : []));
  const config = parseCopiedConfig(Object.fromEntries(settings));
  const { node } = detail;
  const [equipment, takenAddress] = await Promise.all([
    readNodeEquipment(reader, [node]),
    findTakenAddress(guest, { archived: config }, reader),
  ]);
  const listed = equipment.nodes.find(({ name }) => name === node);
  const arriving = arrivingGuest(guest, config.setup, true);
  // Its paths and devices are those of this node, and memory is counted for all guests.
  const against = listed
    ? checkCanRunOn(arriving, listed, equipment).against.filter((one) => !NO_OBSTACLES.includes(obstacleKind(one)))
    : [];
  const obstacle = against.length > 0 ? against.map(({ why }) => why).join('. ') : undefined;
  const memory = {
    memory: arriving.memoryTotal ?? 0,
    freeMemory: listed?.memoryTotal ? freeMemoryOf(listed) : undefined,
  };
  return {
    config,
    places: [{ node, ...memory, disks: [], obstacle, drawbacks: [], backupHarm: 0 }],
    refusal: judgeOnSpare({ holder: detail, comeback, takenAddress, obstacles: [obstacle] }),
  };
}

const NO_OBSTACLES = ['mount', 'device', 'memory'];
