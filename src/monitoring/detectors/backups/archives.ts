import { StorageContentRow, vmidOfBackup } from '../../../core/pve/answers/storage.ts';
import { onceInSteps, rowsInSteps } from '../read.ts';

/** What lies on the backup storages: by storage and guest, the newest good archive. Pure but for the memory it is given. */

export interface ArchiveMemory {
  /** First seen; 0: there when monitoring began. */
  since: Record<number, number>;
  /** By storage: when it was last listed and had anything in it. */
  listed: Record<string, number>;
  /** The newest good backup on any storage, epoch seconds. */
  good: Record<number, number>;
  /** By node and storage, then guest; the first release kept `good` alone. */
  goodOn?: Record<string, Record<number, number>>;
  /** By storage: since when it lists nothing at all, and when it last did. */
  empty?: Record<string, { since: number; at: number }>;
}

type Archive = StorageContentRow & { ctime: number };

export const archiveRows = onceInSteps(function* (data) {
  const content = yield* rowsInSteps(StorageContentRow, data);
  return content.filter((row): row is Archive => row.ctime !== undefined);
});

interface Listing {
  readonly node: string;
  readonly storage: string;
  readonly data: unknown;
  readonly at: number;
  /** Undefined: of all guests. */
  readonly vmid?: number | undefined;
}

export function listArchives(
  memory: ArchiveMemory,
  { node, storage, data, at, vmid }: Listing,
  guests: Readonly<Record<number, { readonly name?: string }>>,
): void {
  const byGuest = Map.groupBy(archiveRows(data), vmidOfBackup);
  const all = [...byGuest].filter((one): one is [number, Archive[]] => one[0] !== undefined);
  memory.empty ??= {};
  memory.goodOn ??= {};
  if (all.length === 0) {
    // It may be a right that is missing: what was there is not gone for that.
    if (vmid === undefined) memory.empty[storage] = { since: memory.empty[storage]?.since ?? at, at };
    return;
  }
  if (vmid === undefined) {
    memory.listed[storage] = at;
    delete memory.empty[storage];
  }
  const newest: Record<number, number> = {};
  for (const [guest, same] of all)
    for (const { ctime, verification, notes } of same) {
      if (verification?.state === 'failed' || ctime < (newest[guest] ?? memory.since[guest] ?? 0)) continue;
      if (!isOfAnother(notes, same, guests[guest]?.name)) newest[guest] = ctime;
    }
  // A guest that is not in the list may be one whose backups this token may not see.
  const place = `${node}/${storage}`;
  memory.goodOn[place] = { ...memory.goodOn[place], ...newest };
  // One whose only backups have failed their verification has none there, through whichever node it was seen.
  const damaged = all.filter(([, same]) => same.every(({ verification }) => verification?.state === 'failed'));
  for (const [other, of] of Object.entries(memory.goodOn))
    if (other.endsWith(`/${storage}`)) for (const [guest] of damaged) delete of[guest];
  const places = Object.values(memory.goodOn);
  for (const [guest] of all) {
    const on = places.map((of) => of[guest]).filter((one) => one !== undefined);
    if (on.length > 0) memory.good[guest] = Math.max(...on);
    else delete memory.good[guest];
  }
}

/** By guest, the newest good one there, on whichever node it was seen. */
export function lastOn({ goodOn = {} }: ArchiveMemory, storage: string): Readonly<Record<number, number>> {
  const places = Object.entries(goodOn).flatMap(([place, of]) => (place.endsWith(`/${storage}`) ? [of] : []));
  if (places.length === 1) return places[0]!;
  const last: Record<string, number> = {};
  for (const of of places) for (const [vmid, at] of Object.entries(of)) last[vmid] = Math.max(at, last[vmid] ?? at);
  return last;
}

/** Of a guest that is new by its number nothing is kept of the one before. */
export function forgetArchives({ good, goodOn = {} }: ArchiveMemory, vmid: number): void {
  delete good[vmid];
  for (const of of Object.values(goodOn)) delete of[vmid];
}

/**
 * Clusters that share a datastore may both have a guest of that number. Notes hold the guest's name unless somebody
 * changed the template (PVE 9.2): where some name ours, those that name another guest are not ours.
 */
function isOfAnother(notes: string | undefined, same: readonly Archive[], called: string | undefined): boolean {
  if (!called || !notes || names(notes, called)) return false;
  if (!same.some((one) => names(one.notes, called))) return false;
  return /^[\w.-]+$/.test(notes.trim()) || same.filter((one) => one.notes === notes).length > 1;
}

const names = (notes: string | undefined, called: string): boolean =>
  (notes ?? '').split(/[^\w.-]+/).some((word) => word.toLowerCase() === called.toLowerCase());
