import { type CephStatusSummary, type CephTreeDisk, findCephCheck } from '../../../core/systems/ceph-status.ts';

/**
 * Ceph names a disk that is down only until it marks it out, after ten minutes. From then on only the counts show it.
 */

export interface DownCephDisk {
  /** Its name among the parts of the alert. That stays the same when the name of the disk is learned later. */
  readonly part: string;
  readonly name?: string | undefined;
  readonly host?: string | undefined;
  readonly isOut: boolean;
}

export interface DownCephDisks {
  readonly all: readonly DownCephDisk[];
  /** How many more were stopped after somebody had emptied them, which is how a disk is removed on purpose. */
  readonly retired: number;
}

const countDown = ({ osds }: CephStatusSummary): number => osds.total - osds.up;

/** How many disks are down and not yet out. */
function countWarned(status: CephStatusSummary): number {
  const check = findCephCheck(status, 'OSD_DOWN');
  if (!check) return 0;
  return Number(/^(\d+) osds? down/.exec(check.says)?.[1]) || check.disks.length || countDown(status);
}

function countRetired(before: number, last: CephStatusSummary | undefined, status: CephStatusSummary): number {
  let retired = before;
  if (last) {
    const emptied = Math.max(0, last.osds.up - last.osds.in);
    const stopped = Math.max(0, countDown(status) - countDown(last));
    retired += Math.min(emptied, stopped);
  }
  return Math.max(0, Math.min(retired, countDown(status) - countWarned(status)));
}

/** `last` is the status before this one. A `tree` is given only if it is as new as the status. */
export function trackDownDisks(
  before: DownCephDisks | undefined,
  last: CephStatusSummary | undefined,
  status: CephStatusSummary,
  tree: readonly CephTreeDisk[] = [],
): DownCephDisks {
  const retired = countRetired(before?.retired ?? 0, last, status);
  if (status.muted.includes('OSD_DOWN')) return { all: [], retired };
  const warned = (findCephCheck(status, 'OSD_DOWN')?.disks ?? []).map(({ disk, host }) => ({
    name: disk,
    host,
    isOut: false,
  }));
  const count = Math.max(countDown(status) - retired, countWarned(status));
  const listed = tree.filter(({ up }) => !up);
  const areAllOut = countWarned(status) <= warned.length;
  const others = listed.filter(({ name }) => !warned.some((other) => other.name === name));
  const out = listed.length === count ? others.map(({ name, host }) => ({ name, host, isOut: areAllOut })) : [];
  return { all: matchWithEarlier(before?.all ?? [], [...warned, ...out], count, areAllOut), retired };
}

type NamedDisk = Omit<DownCephDisk, 'part'> & { readonly name: string };

/** Lists the `named` disks, and fills up to `count` with those that were down before, then with nameless ones. */
function matchWithEarlier(
  before: readonly DownCephDisk[],
  named: readonly NamedDisk[],
  count: number,
  isOut: boolean,
): DownCephDisk[] {
  const room = Math.max(0, count - named.length);
  const earlier = new Map(before.map((other) => [other.name, other]));
  const rest = before.filter(({ name }) => !named.some((other) => other.name === name));
  const identified = named.map((disk): DownCephDisk => {
    const same = earlier.get(disk.name);
    if (same) return { ...disk, part: same.part, host: disk.host ?? same.host };
    const namelessIndex = rest.findIndex(({ name }) => name === undefined);
    if (rest.length <= room || namelessIndex < 0) return { ...disk, part: disk.name };
    const [nameless] = rest.splice(namelessIndex, 1);
    return { ...disk, part: nameless!.part };
  });
  const all = [...identified, ...stillDown(rest, room).map((disk) => ({ ...disk, isOut: disk.isOut || isOut }))];
  for (let number = 1; all.length < count; number++)
    if (!all.some(({ part }) => part === `disk ${number}`)) all.push({ part: `disk ${number}`, isOut });
  return all;
}

/** When some are back and Ceph does not say which, no name is guessed. */
function stillDown(disks: readonly DownCephDisk[], count: number): readonly DownCephDisk[] {
  if (disks.length <= count) return disks;
  const out = disks.filter(({ isOut }) => isOut);
  if (out.length === count) return out;
  return disks.slice(0, count).map(({ part, isOut }) => ({ part, isOut }));
}
