import type { ArchivedGuest } from '../backups.ts';
import { GIB } from '../byte-units.ts';
import type { ClusterReader } from '../cluster.ts';
import { Failed } from '../failure.ts';
import type { GuestDetail } from '../guests.ts';
import { parseGuestSetup, VOLUME_KEY } from '../pve/guest-config.ts';
import type { ChangeOf, GuestChange, PlannedSizes } from './change.ts';

/** Works out the sizes that a plan asks for, so that a site can cap them. */

/** This stands for a size without a limit, and for one that is not known. It is above every cap. */
export const UNLIMITED_SIZE = 1_000_000_000;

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
    if (change.kind === 'resize-disk' || change.kind === 'add-disk')
      return { diskGiB: Math.ceil(change.bytes / GIB) || UNLIMITED_SIZE };
    return {};
  });
  return largestSizes(await Promise.all(sizesByChange));
}

/** Picks the most cores, the most memory and the largest disk, each by itself. */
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
  const sockets = (current?.next ?? current)?.sockets ?? 1;
  const { memory, processors } = parseGuestSetup({ sockets: String(sockets), ...values });
  const sizes: Partial<Record<keyof PlannedSizes, number>> = {};
  if (values['cores'] === '') sizes.cores = UNLIMITED_SIZE;
  else if ('cores' in values) sizes.cores = processors || UNLIMITED_SIZE;
  if ('memory' in values) sizes.memoryMiB = memory ?? DEFAULT_MEMORY_MIB;
  return sizes;
}

async function sizesOfCreation(
  { backup, given, node, type }: ChangeOf<'create' | 'replace'>,
  reader: ClusterReader,
): Promise<PlannedSizes> {
  const archived = backup === undefined ? undefined : await readArchivedGuest(node, backup, reader);
  if (archived === 'unknown') return { cores: UNLIMITED_SIZE, memoryMiB: UNLIMITED_SIZE, diskGiB: UNLIMITED_SIZE };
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
function totalDiskGiB(given: Settings, archived: ArchivedGuest | undefined): number {
  const gibByDisk = new Map<string, number>();
  for (const { key, size, storage } of archived?.disks ?? []) {
    if (storage !== undefined) gibByDisk.set(key, size / GIB);
  }
  for (const [key, value] of Object.entries(given)) {
    if (!VOLUME_KEY.test(key)) continue;
    const gib = /^[\w.-]+:([\d.]+)(,|$)/.exec(value)?.[1];
    if (gib !== undefined) gibByDisk.set(key, Number(gib));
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
  try {
    return await reader.backupGuest(node, volid);
  } catch (error) {
    if (error instanceof Failed) return 'unknown';
    throw error;
  }
}
