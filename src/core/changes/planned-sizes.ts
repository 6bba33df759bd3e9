import type { ArchivedGuest } from '../backups/backups.ts';
import { GIB } from '../basics/byte-units.ts';
import type { ClusterReader } from '../cluster/cluster.ts';
import type { GuestDetail } from '../cluster/guests.ts';
import { unlessFailed } from '../failure.ts';
import { readDiskSize } from '../pve/disk-size.ts';
import { parseGuestSetup, VOLUME_KEY } from '../pve/guest-config.ts';
import { isCdOrCloudInit } from '../pve/volumes.ts';
import type { ChangeOf, GuestChange, PlannedSizes } from './change.ts';

/** Works out the sizes that a plan asks for, so that a site can cap them. */

/** This stands for a size without a limit, and for one that is not known. It is above every cap. */
export const UNLIMITED_SIZE = 1_000_000_000;
const UNKNOWN_SIZES = { cores: UNLIMITED_SIZE, memoryMiB: UNLIMITED_SIZE, diskGiB: UNLIMITED_SIZE };

/** Containers and VMs have the same default (pve-container 6, qemu-server 9, source). */
const DEFAULT_MEMORY_MIB = 512;

type Settings = Readonly<Record<string, string>>;

/** `changes` are those of one guest. The result is undefined if they set no size. */
export async function readPlannedSizes(
  changes: readonly GuestChange[],
  current: GuestDetail | undefined,
  reader: ClusterReader,
): Promise<PlannedSizes | undefined> {
  const sizesByChange = changes.map((change) => {
    if (change.kind === 'create' || change.kind === 'replace') return sizesOfCreation(change, reader);
    if (change.kind === 'configure') return sizesOfSettings(change.values, current);
    if (change.kind === 'other' && change.does.includes('adds-size')) return change.sizes ?? UNKNOWN_SIZES;
    return {};
  });
  return largestSizes(await Promise.all([...sizesByChange, sizesOfDiskChanges(changes, current, reader)]));
}

/** A cap is about all disks of a guest together. Otherwise it could be passed with one small disk after the other. */
async function sizesOfDiskChanges(
  all: readonly GuestChange[],
  current: GuestDetail | undefined,
  reader: ClusterReader,
): Promise<PlannedSizes> {
  const changes = all.filter(
    (change) => change.kind === 'resize-disk' || change.kind === 'add-disk' || change.kind === 'attach-disk',
  );
  if (changes.length === 0) return {};
  if (!current && !all.some(({ kind }) => kind === 'create')) return { diskGiB: UNLIMITED_SIZE };
  const before = current ? await readBytesByDisk(current, reader) : new Map<string, number>();
  const after = new Map(before);
  for (const change of changes)
    after.set(change.disk, (change.kind === 'attach-disk' ? before.get(change.from) : change.bytes) || Infinity);

  const mayGrow = changes.some(
    ({ disk }) => before.get(disk) === Infinity || (after.get(disk) ?? 0) > (before.get(disk) ?? 0),
  );
  // A guest that is above the cap already can still shrink a disk, and go back to its old disk after a move.
  const isCounted = (key: string) =>
    mayGrow || changes.some(({ disk, kind }) => kind === 'resize-disk' && disk === key);
  const counted = [...after].filter(([key]) => isCounted(key) && !/^(unused|efidisk|tpmstate)/.test(key));
  if (counted.length === 0) return {};
  const total = counted.reduce((sum, [, bytes]) => sum + bytes, 0);
  return { diskGiB: Math.min(Math.ceil(total / GIB), UNLIMITED_SIZE) };
}

/** Disks that wait for the next start are among them. A size that has no limit, or is not known, is infinite. */
async function readBytesByDisk(guest: GuestDetail, reader: ClusterReader): Promise<ReadonlyMap<string, number>> {
  const volumes = [...guest.volumes, ...(guest.next?.volumes ?? [])];
  const disks = volumes.filter(({ storage, volid }) => storage !== undefined && !isCdOrCloudInit(volid));
  const entries = disks.map(async (disk) => {
    const requested = requestedGiB(disk.volid);
    const size = requested ? requested * GIB : await readDiskSize(guest, disk, reader);
    return [disk.key, typeof size === 'number' ? size : Infinity] as const;
  });
  return new Map(await Promise.all(entries));
}

/** Picks the most cores, the most memory and the most disk space, each by itself. */
export function largestSizes(all: readonly (PlannedSizes | undefined)[]): PlannedSizes | undefined {
  const maxima: Partial<Record<keyof PlannedSizes, number>> = {};
  for (const name of ['cores', 'memoryMiB', 'diskGiB', 'accessMinutes'] as const) {
    const values = all.flatMap((sizes) => sizes?.[name] ?? []);
    if (values.length > 0) maxima[name] = Math.max(...values);
  }
  return Object.keys(maxima).length > 0 ? maxima : undefined;
}

function sizesOfSettings(values: Settings, current: GuestDetail | undefined): PlannedSizes {
  // Proxmox counts the cores of a VM for each of its sockets.
  const { sockets = 1, processors: before = sockets } = current?.next ?? current ?? {};
  const { memory, processors } = parseGuestSetup({
    sockets: String(sockets),
    cores: String(before / sockets),
    ...values,
  });
  const sizes: Partial<Record<keyof PlannedSizes, number>> = {};
  if (values['cores'] === '') sizes.cores = UNLIMITED_SIZE;
  else if ('cores' in values) sizes.cores = processors || UNLIMITED_SIZE;
  else if ('sockets' in values) sizes.cores = (current && processors) || UNLIMITED_SIZE;
  if ('memory' in values) sizes.memoryMiB = memory ?? DEFAULT_MEMORY_MIB;
  return sizes;
}

async function sizesOfCreation(
  { backup, given, node, type }: ChangeOf<'create' | 'replace'>,
  reader: ClusterReader,
): Promise<PlannedSizes> {
  const archived = backup === undefined ? undefined : await readArchivedGuest(node, backup, reader);
  if (archived === 'unknown') return UNKNOWN_SIZES;
  const { memory, processors } = parseGuestSetup(given);
  // A container without a number of cores uses all that its node has.
  const defaultCores = type === 'lxc' ? UNLIMITED_SIZE : 1;
  return {
    cores: processors ?? archived?.setup.processors ?? defaultCores,
    memoryMiB: memory ?? archived?.setup.memory ?? DEFAULT_MEMORY_MIB,
    diskGiB: totalDiskGiB(given, archived),
  };
}

/** A call names a new disk by storage and GiB, as in `local-zfs:8`. A size of 0 means no limit. */
function requestedGiB(value: string): number | undefined {
  const gib = /^[\w.-]+:([\d.]+)(,|$)/.exec(value)?.[1];
  return gib === undefined ? undefined : Number(gib);
}

function totalDiskGiB(given: Settings, archived: ArchivedGuest | undefined): number {
  const gibByDisk = new Map<string, number>();
  for (const { key, size, storage } of archived?.disks ?? []) {
    if (storage !== undefined) gibByDisk.set(key, size / GIB);
  }
  for (const [key, value] of Object.entries(given)) {
    if (!VOLUME_KEY.test(key)) continue;
    const gib = requestedGiB(value);
    if (gib !== undefined) gibByDisk.set(key, gib);
  }
  const sizes = [...gibByDisk.values()];
  if (!sizes.every((gib) => gib > 0)) return UNLIMITED_SIZE;
  return Math.ceil(sizes.reduce((sum, gib) => sum + gib, 0));
}

async function readArchivedGuest(
  node: string,
  volid: string,
  reader: ClusterReader,
): Promise<ArchivedGuest | 'unknown'> {
  return (await unlessFailed(() => reader.backupGuest(node, volid))) ?? 'unknown';
}
