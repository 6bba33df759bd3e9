import type { ArchivedGuest, Backup } from '../backups/backups.ts';
import { disksNotInBackup } from '../backups/shortfalls.ts';
import type { Guest, GuestSetup, RawLxcLine, Volume } from '../cluster/guests.ts';
import { nameOfStorageServer, type StorageServer } from '../cluster/storage-servers.ts';
import { disksOfCopy } from '../pve/copied-disks.ts';
import { type NextIdRule, whyNumberIsRefused } from '../pve/next-id.ts';
import { maskRawLxcLine } from '../pve/raw-lxc-lines.ts';
import { hasPrivilegeOnPath, type TokenPrivileges } from '../pve/token-privileges.ts';
import { isAttachedDisk, isIsoImage, isUnusedDisk } from '../pve/volumes.ts';
import {
  diskLabel,
  harmOfDroppingRawLines,
  rawLinesAddedSince,
  rawLinesNotRestored,
  summarizeRawLineKeys,
  whyNodePathsNeedRoot,
  whyProxmoxRefusesToken,
} from './needs-root.ts';

/**
 * The one answer to "how does this guest come back after this failure?". The recovery plan asks it with what is known
 * beforehand, and `recover` with what it reads during the outage. The node's alert offers what `recover` would plan.
 */

export interface ComebackFacts {
  readonly guest: Pick<Guest, 'vmid' | 'type' | 'pool'>;
  /** Its present settings. They are undefined if they could not be read. */
  readonly setup: GuestSetup | undefined;
  /** The ids of the storages that all nodes see. */
  readonly sharedStorages: readonly string[];
  /** It is undefined if HA leaves the guest alone, or only moves it to a node without its disks. */
  readonly ha?: 'starts-it' | Hindrance | undefined;
  /** The best disks that a surviving node can start it from. `sent` is a copy by zfs send, and a `standby` has a config too. */
  readonly copy?: CopySource | undefined;
  /** The time of the data in those two, in epoch seconds. They count only if no backup is as new. */
  readonly sentAt?: number | undefined;
  /** Its newest usable backup on each storage that outlives the failure or waits for its server, the newest first. */
  readonly backups: readonly BackupAtHand[];
  /** A storage could not be listed, so `backups` may lack one. */
  readonly areBackupsUnknown?: boolean | undefined;
  /** The storages whose server the failure takes down too. */
  readonly downServers: readonly DownServer[];
  /** What stands against the best node for it. */
  readonly place?: Hindrance | undefined;
  readonly numberRule?: NextIdRule | undefined;
  readonly hasNodeProgram: boolean;
  /** The rights of the bot's token. They are empty if they could not be read. */
  readonly rights: TokenPrivileges;
}

export type CopySource = 'shared' | 'replica' | 'sent' | 'standby';

export interface Hindrance {
  readonly why: string;
  /** Otherwise it only may keep the guest from coming back. */
  readonly isCertain: boolean;
}

export interface BackupAtHand extends Pick<Backup, 'storage' | 'at' | 'owner' | 'missingDisk'> {
  /** Where the archive was not opened, the present settings stand in for it. */
  readonly archived?: ArchivedGuest | undefined;
  /** The keys of the mount points that monitoring knows it to lack. */
  readonly missingMounts?: readonly string[] | undefined;
}

export interface DownServer {
  readonly server: StorageServer;
  readonly comesBack: boolean;
}

export type ComebackSource = CopySource | BackupAtHand;

export type Comeback =
  | { readonly way: 'ha'; readonly source: CopySource | undefined }
  /** `reattached` are the keys of a VM's shared disks, which no restore touches. */
  | { readonly way: 'approval'; readonly source: ComebackSource; readonly reattached: readonly string[] }
  | ByRoot
  | { readonly way: 'after'; readonly server: StorageServer; readonly why: string; readonly afterwards: Comeback }
  | NoComeback
  | { readonly way: 'unknown'; readonly why: string };

export interface ByRoot {
  readonly way: 'root';
  readonly source: ComebackSource;
  readonly why: string;
  readonly reattached: readonly string[];
  /** The bot can restore the guest without these settings, if somebody names it. It is then not started. */
  readonly droppable?: readonly string[];
}

export type NoComeback = { readonly way: 'none'; readonly why: string } & (
  | { readonly cause: 'ha' | 'no-backup' | 'server' | 'all-shared' | 'partly-shared' | 'number' | 'place' }
  /** Somebody who names the guest gets it restored all the same, by root if `whyRoot` says so. */
  | {
      readonly cause: 'lacks' | 'owner';
      readonly source: BackupAtHand;
      readonly lacks: readonly string[];
      readonly whyRoot: string | undefined;
      readonly reattached: readonly string[];
    }
);

export function judgeComeback(facts: ComebackFacts): Comeback {
  const { ha, copy, setup, downServers } = facts;
  const diskServer = downServers.find(({ server }) => setup?.volumes.some((one) => liesOn(one, server.storage)));
  if (diskServer) return waitFor(diskServer, 'A disk of it', facts);
  if (ha === 'starts-it') return { way: 'ha', source: copy };
  if (ha) return hindered(ha, 'ha');
  if (copy && isNewerThanBackups(facts.sentAt ?? Infinity, facts.backups)) return judgeStartFromCopy(copy, facts);
  if (!setup) return { way: 'unknown', why: 'Its settings cannot be read' };
  return judgeRestore(setup, facts);
}

/** A job may have stalled, and a twin may be left from an earlier stay. So only the times decide. */
export const isNewerThanBackups = (sentAt: number, backups: readonly Pick<Backup, 'at'>[]): boolean =>
  backups.every(({ at }) => at < sentAt);

const liesOn = (volume: Volume, storage: string): boolean => volume.storage === storage && isAttachedDisk(volume);

/** Waiting is a way only if the guest comes back once the server has. */
function waitFor(down: DownServer, subject: string, facts: ComebackFacts): Comeback {
  const { server, comesBack } = down;
  const why = `${subject} is on ${server.storage}, which cannot be read while its server, ${nameOfStorageServer(server)}, is down`;
  if (!comesBack) return { way: 'none', cause: 'server', why };
  const afterwards = judgeComeback({ ...facts, downServers: facts.downServers.filter((other) => other !== down) });
  // While the storage is away, nobody sees that shared disks are all that the guest needs.
  const isHopeless = afterwards.way === 'none' && afterwards.cause !== 'all-shared';
  return isHopeless ? afterwards : { way: 'after', server, why, afterwards };
}

const hindered = ({ why, isCertain }: Hindrance, cause: 'ha' | 'place'): Comeback =>
  isCertain ? { way: 'none', cause, why } : { way: 'unknown', why };

function judgeStartFromCopy(source: CopySource, facts: ComebackFacts): Comeback {
  if (facts.place) return hindered(facts.place, 'place');
  if (source === 'sent') return { way: 'root', source, why: 'The bot starts only replicas of Proxmox', reattached: [] };
  const why = whyBotCannotAct('VM.PowerMgmt', facts);
  return why ? { way: 'root', source, why, reattached: [] } : { way: 'approval', source, reattached: [] };
}

function whyBotCannotAct(privilege: string, { guest, hasNodeProgram, rights }: ComebackFacts): string | undefined {
  if (!hasNodeProgram) return 'The bot has no node account';
  // Where the rights cannot be read, Proxmox has the last word.
  if (rights.size === 0) return undefined;
  if (hasPrivilegeOnPath(rights, `/vms/${guest.vmid}`, privilege)) return undefined;
  if (guest.pool && rights.get(`/pool/${guest.pool}`)?.has(privilege)) return undefined;
  return `The bot's token lacks ${privilege} on /vms/${guest.vmid}`;
}

function judgeRestore(setup: GuestSetup, facts: ComebackFacts): Comeback {
  const source = chooseBackup(facts);
  const shared = sortSharedDisks(setup, 'way' in source ? undefined : source.archived, facts);
  if ('way' in shared) return shared;
  if ('way' in source) return source;
  const whyNumber = whyNumberIsRefused(facts.guest.vmid, facts.numberRule);
  if (whyNumber) return { way: 'none', cause: 'number', why: whyNumber };
  if (facts.place?.isCertain) return hindered(facts.place, 'place');

  const { reattached } = shared;
  const lacks = findLacks(setup, source, reattached);
  const whyRoot = whyOnlyRootRestores(setup, source, facts);
  const dropped = describeRawLines(rawLinesNotRestored(source.archived?.setup ?? setup));
  if (lacks.length > 0) {
    const all = whyRoot ? lacks : [...lacks, ...dropped];
    return {
      way: 'none',
      cause: 'lacks',
      why: `Restored, it would lack ${all.join(', ')}`,
      source,
      lacks: all,
      whyRoot,
      reattached,
    };
  }
  if (source.owner) {
    const why = 'Its backup may be that of another guest';
    return { way: 'none', cause: 'owner', why, source, lacks: whyRoot ? [] : dropped, whyRoot, reattached };
  }
  if (facts.place) return hindered(facts.place, 'place');
  if (whyRoot) return { way: 'root', source, why: whyRoot, reattached };
  if (dropped.length > 0)
    return {
      way: 'root',
      source,
      why: `Proxmox restores ${dropped.join()} only for root`,
      reattached,
      droppable: dropped,
    };
  return { way: 'approval', source, reattached };
}

/** A newer backup is worth waiting for, as long as its server comes back. */
function chooseBackup(facts: ComebackFacts): BackupAtHand | Comeback {
  const { backups, areBackupsUnknown, downServers } = facts;
  const downServerOf = ({ storage }: BackupAtHand) => downServers.find(({ server }) => server.storage === storage);
  const best = backups.find((backup) => downServerOf(backup)?.comesBack ?? true) ?? backups[0];
  if (!best && areBackupsUnknown) return { way: 'unknown', why: 'Whether it has a backup is unknown' };
  if (!best) return { way: 'none', cause: 'no-backup', why: 'It has no backup that another node can read' };
  const down = downServerOf(best);
  return down ? waitFor(down, 'Its backup', facts) : best;
}

/**
 * A restore would give the guest older data, or none, in place of a shared disk that is whole, and a cloud-init drive on
 * a shared storage makes it fail. Only a VM's disk with `backup=0` stays as it is (qemu-server 9.2).
 */
function sortSharedDisks(
  { volumes }: GuestSetup,
  archived: ArchivedGuest | undefined,
  { guest, sharedStorages }: ComebackFacts,
): { readonly reattached: readonly string[] } | NoComeback {
  const isShared = ({ storage = '' }: Volume) => sharedStorages.includes(storage);
  const shared = volumes.filter((one) => isShared(one) && !isUnusedDisk(one) && !isIsoImage(one.volid));
  if (shared.length === 0) return { reattached: [] };
  if (volumes.filter(isAttachedDisk).every(isShared))
    return { way: 'none', cause: 'all-shared', why: 'All its disks are on shared storage, so no backup replaces them' };

  const isKeyTaken = (key: string) => archived?.setup.volumes.some((one) => one.key === key && !one.notBackedUp);
  const stays = (disk: Volume) => guest.type === 'qemu' && isAttachedDisk(disk) && disk.notBackedUp;
  const lost = shared.filter((disk) => !stays(disk) || isKeyTaken(disk.key));
  if (lost.length === 0) return { reattached: shared.map(({ key }) => key) };
  const why = `Only a copy is possible, since a restore in its place would lose what it has on shared storage: ${lost.map(diskLabel).join(', ')}`;
  return { way: 'none', cause: 'partly-shared', why };
}

const isNodePath = (volume: Volume): boolean => volume.storage === undefined && isAttachedDisk(volume);

const describeRawLines = (lines: readonly RawLxcLine[]): readonly string[] =>
  lines.length > 0 ? [summarizeRawLineKeys(lines.map(maskRawLxcLine))] : [];

/** Names what the guest has now, and what even root's restore would not bring back. */
function findLacks(setup: GuestSetup, backup: BackupAtHand, reattached: readonly string[]): readonly string[] {
  const { archived, missingMounts = [] } = backup;
  const saved = archived?.setup ?? setup;
  const disks = setup.volumes.filter((disk) => isAttachedDisk(disk) && !reattached.includes(disk.key));
  const unsaved = disksNotInBackup(disks, archived);
  const empty = (archived?.disks ?? []).filter(({ storage, held }) => storage !== undefined && !held);
  const systemDisk = backup.missingDisk ?? disksOfCopy('backup', saved).missingDisk;
  const others = [...empty.map(diskLabel), ...missingMounts, ...(systemDisk ? [systemDisk] : [])];
  const newPaths = disks.filter(isNodePath).filter(({ volid }) => !saved.volumes.some((one) => one.volid === volid));
  return [
    ...(unsaved.length > 0 ? unsaved : new Set(others).difference(new Set(reattached))),
    ...newPaths.map(diskLabel),
    ...describeRawLines(rawLinesAddedSince(setup, saved)),
  ];
}

function whyOnlyRootRestores(setup: GuestSetup, { archived }: BackupAtHand, facts: ComebackFacts): string | undefined {
  const { guest, rights } = facts;
  const saved = archived?.setup ?? setup;
  const harm = harmOfDroppingRawLines(rawLinesNotRestored(saved));
  const reasons = [
    whyProxmoxRefusesToken(guest.type, saved, rights, archived?.hardwareRandom),
    whyNodePathsNeedRoot(guest.type, saved.volumes.filter(isNodePath).map(diskLabel)),
    harm && `The guest has ${harm}`,
    whyBotCannotAct('VM.Allocate', facts),
  ];
  return reasons.find(Boolean);
}
