import type { GuestName } from '../../../../core/news.ts';
import { ignoringTag, settingByTag } from '../../by-tag.ts';
import type { Scene } from '../system.ts';
import { poolOf } from './answer.ts';
import { copyTiming, snapshotTiming, type Timing } from './lateness.ts';
import type { CopiesMemory, Disk, Link } from './memory.ts';

/** Lists every disk with its snapshots and its copies on other machines, and how each stands. */

export const copiesKey = (host: string): string => `copies/to/${host}`;
export const snapshotsKey = (node: string): string => `copies/snapshots/${node}`;

export interface WatchedCopy extends Timing {
  readonly link: Link;
  /** Why it cannot be seen now. */
  readonly unknown?: string;
}

export interface WatchedDisk {
  readonly disk: Disk;
  readonly snapshots?: Timing;
  readonly copies: readonly WatchedCopy[];
}

export interface WatchedGuest {
  readonly guest: GuestName;
  readonly node: string;
  /** The tag by which it is never part of an alert. */
  readonly ignoredBy?: string;
  readonly disks: readonly WatchedDisk[];
}

export function watchedGuests(memory: CopiesMemory, context: Scene): WatchedGuest[] {
  const { world } = context;
  const open = new Set(Object.entries(memory.stalled).flatMap(([key, vmids]) => vmids.map((vmid) => `${key} ${vmid}`)));
  return Object.entries(memory.guests).map(([number, { node, disks }]) => {
    const vmid = Number(number);
    const tooOld = settingByTag('copyTooOld', vmid, world);
    const circumstancesOf = (key: string, hosts: readonly string[]) => ({
      tooOld,
      away: hosts.flatMap((host) => memory.hosts[host]?.away ?? []),
      isOpen: open.has(`${key} ${vmid}`),
    });
    const assessDisk = (disk: Disk): WatchedDisk => {
      const snapshots = disk.beat && snapshotTiming(disk, disk.beat, circumstancesOf(snapshotsKey(node), [node]));
      const hasNoneToSend = snapshots?.isExpected && snapshots.state !== 'on-time';
      const copies = disk.links
        .filter(({ host }) => host !== node)
        .map((link): WatchedCopy => {
          const timing = copyTiming(link, circumstancesOf(copiesKey(link.host), [node, link.host]));
          // Then the fault is with the snapshots, and their alert reports it.
          const isBlameless = hasNoneToSend && link.shared.guid === disk.newest;
          const unknown = whyUnread(link.host, link.dataset, memory, context);
          return { ...timing, state: isBlameless ? 'on-time' : timing.state, link, unknown };
        });
      return { disk, snapshots, copies };
    };
    const guest = { vmid, name: world.guests[vmid]?.name };
    return { guest, node, ignoredBy: ignoringTag('copies', vmid, world), disks: disks.map(assessDisk) };
  });
}

export function whyUnread(host: string, dataset: string, memory: CopiesMemory, context: Scene): string | undefined {
  if (context.world.nodes[host]?.online === false) return `${host} is unreachable`;
  if (memory.hosts[host]?.failed) return `${host} cannot be read`;
  return whySuspended(host, dataset, memory);
}

export function whySuspended(host: string, dataset: string, { hosts }: CopiesMemory): string | undefined {
  const pool = poolOf(dataset);
  if (!hosts[host]?.good?.facts.suspended.includes(pool)) return undefined;
  return `pool ${pool} on ${host} is suspended or not imported`;
}
