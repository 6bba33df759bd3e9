import { isIntactBackup } from '../backups/usable-backups.ts';
import type { ClusterReader, Guest } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import type { LostGuest, NodeReader } from '../node-program/nodes.ts';
import { parseGuestSetup } from '../pve/guest-config.ts';
import type { KeptRecords } from '../store/kept-records.ts';
import { type SetAside, setAsideKey } from '../store/set-aside.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import { contentsByConfig, type KeptContents, readKeptContents } from './contents.ts';
import { findKeptDisks, type KeptDisks } from './find-kept.ts';
import { type GuestlessDiskEvidence, judgeOldDisk, type KeptDiskEvidence, type OldDisk } from './judge.ts';

/** This file gathers what the judge of old disks needs. */

export interface OldDiskSources {
  readonly reader: ClusterReader;
  readonly kept: Pick<KeptRecords, 'entries'>;
  readonly nodes: Pick<NodeReader, 'has' | 'lostGuest'>;
}

export interface JudgedKeptDisks extends KeptDisks {
  /** There is one for each of `volids`. */
  readonly disks: readonly OldDisk[];
  readonly contents: KeptContents | undefined;
  /** The guest that has gone on without these disks, unless it is gone or another has its number. */
  readonly guest: Guest | undefined;
}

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
    if (volids.length === 0) return { ...one, disks: [], contents: ofRecord, guest };
    const contents = ofRecord ?? (await readContentsOfConfig(aside, sources));
    const otherCopy = guest ? 'guest' : await findCopyWithoutGuest(aside, listed, reader);
    const disks = volids.map((volid) => judgeOldDisk({ volid, aside, contents, otherCopy }));
    return { ...one, disks, contents, guest };
  });
}

/** The guest may have been destroyed since, and another may have got its number. */
async function isGuestOf(aside: SetAside, guest: Guest, reader: ClusterReader): Promise<boolean> {
  if (aside.type !== guest.type) return false;
  if (aside.name === guest.name) return true;
  const detail = await unlessFailed(() => reader.guestDetail(guest));
  return !detail || detail.mac === aside.mac;
}

async function findCopyWithoutGuest(
  aside: SetAside,
  successor: Guest | undefined,
  reader: ClusterReader,
): Promise<KeptDiskEvidence['otherCopy']> {
  // The backups under that number may be the successor's.
  if (successor) return 'unknown';
  const lastBackup = await readLastBackup(aside, reader);
  return typeof lastBackup === 'number' ? 'backup' : lastBackup;
}

export async function readLastBackup(
  place: Pick<Guest, 'vmid' | 'node'>,
  reader: Pick<ClusterReader, 'backups'>,
): Promise<GuestlessDiskEvidence['lastBackup']> {
  const listing = await unlessFailed(() => reader.backups(place));
  if (!listing) return 'unknown';
  const usable = listing.found.filter((backup) => isIntactBackup(backup) && backup.owner !== 'another-cluster');
  if (usable.length > 0) return Math.max(...usable.map(({ at }) => at));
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

/** Not every record says what its disks hold. */
async function readContentsOfConfig(aside: SetAside, { nodes, reader }: OldDiskSources) {
  const { vmid, type, node: from } = aside;
  // Each node has the configs of all.
  const asked = (await reader.nodes()).find(({ name, online }) => online && nodes.has(name));
  if (!asked) return undefined;
  const configs = await unlessFailed(() => nodes.lostGuest(asked.name, { vmid, type, from, aside: true }));
  const file = configs && findKeptConfig(aside, configs);
  return file && contentsByConfig(parseGuestSetup(file.config).volumes, undefined);
}
