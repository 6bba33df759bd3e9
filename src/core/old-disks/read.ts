import { isOwnBackup } from '../backups/backup-owner.ts';
import { isIntactBackup } from '../backups/usable-backups.ts';
import type { Backup, ClusterReader, Guest, Volume } from '../cluster/cluster.ts';
import { hasDestroyedGuest } from '../cluster/tasks.ts';
import { unlessFailed } from '../failure.ts';
import type { LostGuest, NodeReader } from '../node-program/nodes.ts';
import { parseGuestSetup } from '../pve/guest-config.ts';
import type { KeptRecords } from '../store/kept-records.ts';
import { readSetAside, type SetAside, setAsideKey } from '../store/set-aside.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import {
  contentsBesideBackup,
  contentsBesideGuest,
  isSavedAfterShutdown,
  type KeptContents,
  readKeptContents,
} from './contents.ts';
import { findKeptDisks, type KeptDisks } from './find-kept.ts';
import { type GoneOn, readGoneOn, readPastOfDisks } from './gone-on.ts';
import { judgeOldDisk, type KeptDiskEvidence, type OldDisk } from './judge.ts';
import { isGuestOfRecord } from './lacks.ts';

/** This file gathers what the judge of old disks needs. */

export interface OldDiskSources {
  readonly reader: ClusterReader;
  readonly kept: Pick<KeptRecords, 'entries'>;
  readonly nodes: Pick<NodeReader, 'has' | 'lostGuest'> | undefined;
}

export interface JudgedKeptDisks extends KeptDisks {
  /** There is one for each of `volids`. */
  readonly disks: readonly OldDisk[];
  readonly contents: KeptContents | undefined;
  /** Otherwise `contents` were worked out from the kept config. */
  readonly isRecorded: boolean;
  /** The guest that these disks belonged to, unless it is gone or another has its number. */
  readonly guest: Guest | undefined;
  /** It is undefined without a guest or without disks, and while the restore has not ended. */
  readonly goneOn?: GoneOn | undefined;
}

/** The guest has never run since its restore, and the node is back with its disks. Going back to them is the next step. */
export const waitsForOldDisks = ({ goneOn, isUnchecked, disks }: JudgedKeptDisks): boolean =>
  goneOn === 'no' && !isUnchecked && disks.some(({ holds }) => !['never-used', 'older-standby'].includes(holds.kind));

/** Files can be read only from a container's disk on ZFS, and only while the guest is on another node. */
export const hasReadableFiles = ({ aside, guest, volids }: JudgedKeptDisks): boolean =>
  guest !== undefined && guest.node !== aside.node && volids.some((volid) => volid.includes(':subvol-'));

/** Finds which disks of these records are left, and what they hold. `records` are the newest first. */
export async function judgeKeptDisks(
  records: readonly SetAside[],
  sources: OldDiskSources,
): Promise<readonly JudgedKeptDisks[]> {
  if (records.length === 0) return [];
  const { kept, reader } = sources;
  const [found, recorded, guests] = await Promise.all([
    findKeptDisks(records, reader),
    readKeptContents(kept),
    reader.guests(),
  ]);
  const guestByVmid = new Map(guests.map((guest) => [guest.vmid, guest]));
  return mapWithLimit(found, async (one): Promise<JudgedKeptDisks> => {
    const { aside, volids } = one;
    const listed = guestByVmid.get(aside.vmid);
    const guest = listed && (await isGuestOf(aside, listed, reader)) ? listed : undefined;
    const ofRecord = recorded.get(setAsideKey(aside));
    const isRecorded = ofRecord !== undefined;
    if (volids.length === 0) return { ...one, disks: [], contents: ofRecord, isRecorded, guest };
    const contents = ofRecord ?? (one.isUnchecked ? undefined : await workOutContents(aside, guest, sources));
    const otherCopy = await findOtherCopy(one, guest, listed, reader);
    const goneOn = guest && !aside.isNumberHeld ? await readGoneOn(aside, contents, guest, reader) : undefined;
    const isInQuestion = !aside.mayGoHome && !aside.isNumberHeld && !one.isUnchecked && !contents?.isNeverUsed;
    const past = isInQuestion && !isSavedAfterShutdown(aside, contents) ? await readPastOfDisks(aside, reader) : {};
    const disks = volids.map((volid) => judgeOldDisk({ volid, aside, contents, otherCopy, goneOn, ...past }));
    return { ...one, disks, contents, isRecorded, guest, goneOn };
  });
}

/** The same for all records with that number. Plans judge by all that the token sees. */
export async function judgeKeptDisksOf(
  vmid: number,
  { everything, kept, nodes, reader }: OldDiskSources & { readonly everything?: ClusterReader },
): Promise<readonly JudgedKeptDisks[]> {
  const records = (await readSetAside(kept, reader.name)).filter((record) => record.vmid === vmid);
  return judgeKeptDisks(records, { reader: everything ?? reader, kept, nodes });
}

/** The guest may have been destroyed since, and another may have got its number. */
export async function isGuestOf(aside: SetAside, guest: Guest, reader: ClusterReader): Promise<boolean> {
  if (aside.type !== guest.type) return false;
  const detail = guest.status === 'unknown' ? undefined : await unlessFailed(() => reader.guestDetailFromConfig(guest));
  if (!detail) return true;
  if (!isGuestOfRecord(aside, detail)) return false;
  if (aside.mac !== undefined && aside.mac === detail.mac) return true;
  // The name alone fits after a new network card, and also after a rebuild.
  return !(await mayHaveBeenDestroyed(aside, reader));
}

async function mayHaveBeenDestroyed({ vmid, until }: SetAside, reader: ClusterReader): Promise<boolean> {
  const online = (await reader.nodes()).filter((node) => node.online);
  const lists = await mapWithLimit(online, ({ name }) =>
    unlessFailed(() => reader.tasks(name, { since: Math.floor(until), vmid })),
  );
  return lists.some((list) => !list || list.tasks.some(hasDestroyedGuest));
}

async function findOtherCopy(
  { aside, isUnchecked }: KeptDisks,
  guest: Guest | undefined,
  listed: Guest | undefined,
  reader: ClusterReader,
): Promise<KeptDiskEvidence['otherCopy']> {
  // A guest whose node has failed in turn may never come back.
  if (guest && guest.status !== 'unknown') return 'guest';
  // The backups under that number may be those of the guest that has it now.
  if (listed && !guest) return 'unknown';
  if (isUnchecked) return 'unknown';
  const lastBackup = await readLastBackup(aside, reader);
  return typeof lastBackup === 'string' ? lastBackup : 'backup';
}

export async function readLastBackup(
  place: Pick<Guest, 'vmid' | 'node'>,
  reader: Pick<ClusterReader, 'backups'>,
): Promise<Backup | 'none' | 'unknown'> {
  const listing = await unlessFailed(() => reader.backups(place));
  if (!listing) return 'unknown';
  // Once a guest has moved to another cluster, its notes there fit the backups that it has made here.
  const mayBeOurs = ({ owner, twin }: Backup) => owner !== 'another-cluster' || twin?.maker === 'here';
  const usable = listing.found.filter((backup) => isIntactBackup(backup) && mayBeOurs(backup));
  const [newest] = usable.toSorted((a, b) => b.at - a.at);
  if (newest) return newest;
  return listing.unread.length > 0 ? 'unknown' : 'none';
}

export type KeptConfigFile = NonNullable<LostGuest['kept']>[number];

/**
 * A shutdown may have changed the config since its digest was recorded, and root's own line records none. So without that
 * digest, it is the newest one that names disks of the record.
 */
export function findKeptConfig(aside: SetAside, { kept = [] }: LostGuest): KeptConfigFile | undefined {
  const namesItsDisks = ({ config }: KeptConfigFile) =>
    parseGuestSetup(config).volumes.some(({ volid }) => aside.volumes.includes(volid));
  return kept.find(({ digest }) => digest === aside.digest) ?? kept.find(namesItsDisks);
}

/** Reads the configs that are set aside under that node. Resolves undefined if no node can tell. */
export async function readKeptConfigsOn(
  { vmid, type, node: from }: Pick<SetAside, 'vmid' | 'type' | 'node'>,
  { nodes, reader }: OldDiskSources,
): Promise<LostGuest | undefined> {
  // Each node has the configs of all.
  const asked = (await reader.nodes()).find(({ name, online }) => online && nodes?.has(name));
  if (!asked || !nodes) return undefined;
  return unlessFailed(() => nodes.lostGuest(asked.name, { vmid, type, from, aside: true }));
}

async function readKeptVolumes(aside: SetAside, sources: OldDiskSources): Promise<readonly Volume[] | undefined> {
  const configs = await readKeptConfigsOn(aside, sources);
  const file = configs && findKeptConfig(aside, configs);
  return file && parseGuestSetup(file.config).volumes;
}

/**
 * Not every record says what its disks hold. The kept config and the last backup of that time do. If that backup is gone,
 * the guest shows which disks it has brought back.
 */
async function workOutContents(
  aside: SetAside,
  guest: Guest | undefined,
  sources: OldDiskSources,
): Promise<KeptContents | undefined> {
  const { reader } = sources;
  const volumes = await readKeptVolumes(aside, sources);
  if (!volumes) return undefined;
  const listing = await unlessFailed(() => reader.backups(aside));
  const earlier = listing?.found.filter((one) => one.at <= aside.until && isOwnBackup(one) && isIntactBackup(one));
  const [backup] = earlier?.toSorted((a, b) => b.at - a.at) ?? [];
  if (backup) {
    const archived = await unlessFailed(() => reader.backupGuest(aside.node, backup.volid));
    return archived && contentsBesideBackup(volumes, backup, archived);
  }
  if (!guest || listing?.unread.length !== 0) return undefined;
  const present = await unlessFailed(() => reader.guestDetail(guest));
  return present && contentsBesideGuest(volumes, present.volumes, undefined);
}

/**
 * A guest that was set aside without a backup comes back with `successors`, which may lack one of its disks. Unless its
 * kept config can be read, that may be any. Resolves undefined if the record needs no change.
 */
export async function amendContentsOfReturned(
  aside: SetAside,
  successors: readonly Volume[],
  sources: OldDiskSources,
): Promise<KeptContents | undefined> {
  const recorded = (await readKeptContents(sources.kept)).get(setAsideKey(aside));
  if (!recorded || recorded.since !== undefined) return undefined;
  const volumes = await readKeptVolumes(aside, sources);
  const lacking = volumes ? contentsBesideGuest(volumes, successors, undefined).unsaved : aside.volumes;
  const more = lacking.filter((volid) => !recorded.unsaved.includes(volid));
  return more.length > 0 ? { ...recorded, unsaved: [...recorded.unsaved, ...more] } : undefined;
}

/** Whether that node lets the bot delete a kept disk. Otherwise cards give root's lines. */
export async function mayFreeKeptDisks(
  node: string,
  nodes: Pick<NodeReader, 'has' | 'hello'> | undefined,
): Promise<boolean> {
  if (!nodes?.has(node)) return false;
  const program = await unlessFailed(() => nodes.hello(node));
  return program?.verbs.includes('guest.free') ?? false;
}
