import { checkOf, type Disk, type Status } from './answers.ts';

/** Ceph names a disk that is down only until it marks it out, after ten minutes. From then on only the counts tell. */

export interface DeadDisk {
  /** It stays the same, also when the name of the disk is learned later. */
  readonly part: string;
  readonly name?: string | undefined;
  readonly host?: string | undefined;
  readonly isOut: boolean;
}

export interface DeadDisks {
  readonly all: readonly DeadDisk[];
  /** How many more were stopped after somebody had emptied them, which is how a disk is removed on purpose. */
  readonly retired: number;
}

const downOf = ({ osds }: Status): number => osds.total - osds.up;

/** How many are down and not yet out. */
function warnedOf(status: Status): number {
  const check = checkOf(status, 'OSD_DOWN');
  if (!check) return 0;
  return Number(/^(\d+) osds? down/.exec(check.says)?.[1]) || check.disks.length || downOf(status);
}

function retiredAfter(before: number, last: Status | undefined, status: Status): number {
  const emptied = last ? Math.max(0, last.osds.up - last.osds.in) : 0;
  const stopped = last ? Math.max(0, downOf(status) - downOf(last)) : 0;
  return Math.max(0, Math.min(before + Math.min(emptied, stopped), downOf(status) - warnedOf(status)));
}

/** `last`: the status before this one. `tree`: only one that is as new as the status. */
export function deadAfter(
  before: DeadDisks | undefined,
  last: Status | undefined,
  status: Status,
  tree: readonly Disk[] = [],
): DeadDisks {
  const retired = retiredAfter(before?.retired ?? 0, last, status);
  if (status.muted.includes('OSD_DOWN')) return { all: [], retired };
  const warned = (checkOf(status, 'OSD_DOWN')?.disks ?? []).map(({ disk, host }) => ({
    name: disk,
    host,
    isOut: false,
  }));
  const count = Math.max(downOf(status) - retired, warnedOf(status));
  const listed = tree.filter(({ up }) => !up);
  const areAllOut = warnedOf(status) <= warned.length;
  const others = listed.filter(({ name }) => !warned.some((one) => one.name === name));
  const out = listed.length === count ? others.map(({ name, host }) => ({ name, host, isOut: areAllOut })) : [];
  return { all: matched(before?.all ?? [], [...warned, ...out], count, areAllOut), retired };
}

type Named = Omit<DeadDisk, 'part'> & { readonly name: string };

/** The `named` ones, and up to `count` those that were down before. */
function matched(before: readonly DeadDisk[], named: readonly Named[], count: number, isOut: boolean): DeadDisk[] {
  const room = Math.max(0, count - named.length);
  const earlier = new Map(before.map((one) => [one.name, one]));
  const rest = before.filter(({ name }) => !named.some((one) => one.name === name));
  const known = named.map((disk): DeadDisk => {
    const same = earlier.get(disk.name);
    if (same) return { ...disk, part: same.part, host: disk.host ?? same.host };
    const nameless = rest.length > room ? rest.findIndex(({ name }) => name === undefined) : -1;
    return { ...disk, part: nameless < 0 ? disk.name : rest.splice(nameless, 1)[0]!.part };
  });
  const all = [...known, ...stillDown(rest, room).map((disk) => ({ ...disk, isOut: disk.isOut || isOut }))];
  for (let number = 1; all.length < count; number++)
    if (!all.some(({ part }) => part === `disk ${number}`)) all.push({ part: `disk ${number}`, isOut });
  return all;
}

/** When some are back and Ceph does not say which, no name is guessed. */
function stillDown(disks: readonly DeadDisk[], count: number): readonly DeadDisk[] {
  if (disks.length <= count) return disks;
  const out = disks.filter(({ isOut }) => isOut);
  return out.length === count ? out : disks.slice(0, count).map(({ part, isOut }) => ({ part, isOut }));
}
