import type { ArchivedGuest } from '../backups.ts';
import type { ClusterReader } from '../cluster.ts';
import { Failed } from '../failure.ts';
import type { GuestDetail } from '../guests.ts';
import { fromConfig, volumeKey } from '../pve/guest-config.ts';
import type { ChangeOf, GuestChange, Sizes } from './change.ts';

/** The sizes that a plan asks for, so that a site can cap them. */

/** Stands for what has no limit, and for what is not known: it is above every cap. */
export const UNLIMITED = 1_000_000_000;

const GIB = 1024 ** 3;
/** Of containers and VMs alike (pve-container 6, qemu-server 9, source). */
const DEFAULT_MEMORY_MIB = 512;

/** There are none where these changes of one guest set no size. */
export async function askedSizes(
  changes: readonly GuestChange[],
  now: GuestDetail | undefined,
  reader: ClusterReader,
): Promise<Sizes | undefined> {
  const each = changes.map((change) => {
    if (change.kind === 'create' || change.kind === 'replace') return ofMade(change, reader);
    if (change.kind === 'configure') return ofSettings(change.values, now);
    return change.kind === 'resize-disk' ? { diskGiB: Math.ceil(change.bytes / GIB) || UNLIMITED } : {};
  });
  return largest(await Promise.all(each));
}

/** Of each size the largest. */
export function largest(all: readonly (Sizes | undefined)[]): Sizes | undefined {
  const named = (['cores', 'memoryMiB', 'diskGiB'] as const).flatMap((name) => {
    const asked = all.flatMap((sizes) => sizes?.[name] ?? []);
    return asked.length > 0 ? [[name, Math.max(...asked)] as const] : [];
  });
  return named.length > 0 ? Object.fromEntries(named) : undefined;
}

/** Proxmox counts the cores of a VM for each of its sockets. */
function ofSettings(values: Readonly<Record<string, string>>, now: GuestDetail | undefined): Sizes {
  const { memory, processors } = fromConfig({ sockets: String((now?.next ?? now)?.sockets ?? 1), ...values });
  return {
    ...('cores' in values ? { cores: (values['cores'] !== '' && processors) || UNLIMITED } : {}),
    ...('memory' in values ? { memoryMiB: memory ?? DEFAULT_MEMORY_MIB } : {}),
  };
}

async function ofMade({ backup, given, node, type }: ChangeOf<'create' | 'replace'>, reader: ClusterReader) {
  const archived = backup === undefined ? undefined : await archivedGuest(node, backup, reader);
  if (archived === 'unknown') return { cores: UNLIMITED, memoryMiB: UNLIMITED, diskGiB: UNLIMITED };
  const { memory, processors } = fromConfig(given);
  // A container without a number of cores uses all that its node has.
  const defaultCores = type === 'lxc' ? UNLIMITED : 1;
  return {
    cores: processors ?? archived?.setup.processors ?? defaultCores,
    memoryMiB: memory ?? archived?.setup.memory ?? DEFAULT_MEMORY_MIB,
    diskGiB: allDisks(given, archived),
  };
}

/** A call names a new disk by storage and GiB, `local-zfs:8`. A size of 0 is no limit. */
function allDisks(given: Readonly<Record<string, string>>, archived: ArchivedGuest | undefined): number {
  const restored = (archived?.disks ?? []).flatMap(({ key, size, storage }) =>
    storage === undefined ? [] : [[key, size / GIB] as const],
  );
  const named = Object.entries(given).flatMap(([key, value]) => {
    const gib = volumeKey.test(key) ? /^[\w.-]+:([\d.]+)(,|$)/.exec(value)?.[1] : undefined;
    return gib === undefined ? [] : [[key, Number(gib)] as const];
  });
  const sizes = [...new Map([...restored, ...named]).values()];
  return sizes.every((gib) => gib > 0) ? Math.ceil(sizes.reduce((sum, gib) => sum + gib, 0)) : UNLIMITED;
}

async function archivedGuest(node: string, volid: string, reader: ClusterReader): Promise<ArchivedGuest | 'unknown'> {
  try {
    return await reader.backupGuest(node, volid);
  } catch (error) {
    if (error instanceof Failed) return 'unknown';
    throw error;
  }
}
