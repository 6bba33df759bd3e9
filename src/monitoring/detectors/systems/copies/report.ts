import { type CopiedDisk, type SeenCopies, standingOf } from '../../../../core/copies.ts';
import { count } from '../../../../core/text/format.ts';
import { guestName, someOf } from '../../guest-names.ts';
import { ofGuest } from '../of-guest.ts';
import type { Judged, Scene } from '../system.ts';
import type { CopiesMemory } from './memory.ts';
import { type WatchedDisk, type WatchedGuest, whySuspended } from './watched.ts';

/** What `system show copies` says, and what commands get to know of each guest. */

const ORDER = ['old', 'unknown', 'partly', 'current'] as const;
const WORDS = { old: 'OLD', unknown: 'UNKNOWN', partly: 'PARTLY', current: 'OK' } as const;

export function reportOf(
  guests: readonly WatchedGuest[],
  troubles: Judged['troubles'],
  memory: CopiesMemory,
  scene: Scene,
): Omit<Judged, 'troubles' | 'isWell'> {
  const copies = seenOf(guests, memory, scene);
  const rows = guests
    .flatMap(({ guest }) => {
      const standing = standingOf(copies.guests[guest.vmid]!.disks, scene.at, copies.unread.length === 0);
      return standing ? [{ guest, ...standing }] : [];
    })
    .sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
  const links = guests.flatMap(({ disks }) => disks.flatMap((disk) => disk.copies));
  const hosts = [...new Set(links.map(({ link }) => link.host))].sort();
  const withSnapshots = guests.filter(({ disks }) => disks.some(({ snapshots }) => snapshots?.isExpected)).length;
  const answers = Object.values(memory.hosts).flatMap(({ good, failed }) => (failed ?? good)?.at ?? []);
  return {
    state: stateOf(
      rows,
      troubles,
      Object.values(memory.hosts).some(({ good }) => good),
    ),
    seenAt: Math.min(...answers),
    unknown: unknownOf(memory, scene),
    lines: [
      hosts.length > 0
        ? `Copies that Proxmox does not make are on ${someOf(hosts, 6)}.`
        : 'No copy by syncoid or zfs send was found. Those of Proxmox: {root}replication list',
      ...(withSnapshots > 0 ? [`Regular snapshots are watched for ${count(withSnapshots, 'guest')}.`] : []),
    ],
    table: {
      columns: ['Guest', 'State', 'Copy'],
      rows: rows.map(({ guest, state, says }) => ofGuest(guest.vmid, [guestName(guest), WORDS[state], says])),
    },
    recovery:
      hosts.length > 0
        ? [
            `ZFS copies that Proxmox does not make are on ${someOf(hosts, 8)}.`,
            'Before you start a guest from such a copy, switch off the job that sends it. When the failed node is back, that job would send the old disks again.',
          ]
        : [],
    copies,
  };
}

function stateOf(rows: readonly { readonly state: string }[], troubles: Judged['troubles'], isRead: boolean): string {
  if (troubles.length > 0) return troubles.some(({ parts }) => parts) ? 'STALLED' : 'UNKNOWN';
  if (rows.length === 0) return isRead ? 'none by zfs send' : 'unknown';
  const current = rows.filter(({ state }) => state === 'current').length;
  return current === rows.length ? `OK, ${count(current, 'guest')}` : `${current} of ${rows.length} current`;
}

const withoutAccess = ({ world: { nodes, limits } }: Scene): string[] => {
  const asked = new Set(limits.withAgent);
  return limits.copyHosts ? Object.keys(nodes).filter((node) => !asked.has(node)) : [];
};

function unknownOf({ hosts }: CopiesMemory, scene: Scene): string[] {
  const whys = [
    ...withoutAccess(scene).map((host) => ({ host, why: 'the bot has no SSH access' })),
    ...Object.entries(hosts).flatMap(([host, { good, failed }]) => {
      const why = scene.world.nodes[host]?.online === false ? 'the node is unreachable' : failed?.why;
      if (why !== undefined) return [{ host, why }];
      return (good?.facts.suspended ?? []).map((pool) => ({ host, why: `pool ${pool} is suspended` }));
    }),
  ];
  return [...Map.groupBy(whys, ({ why }) => why)].map(([why, same]) => {
    const names = same.map(({ host }) => host).sort();
    return `Snapshots on ${someOf(names, 3)}: ${why}`;
  });
}

const ALL_GUESTS = '100,999999999';

function seenOf(guests: readonly WatchedGuest[], memory: CopiesMemory, { world }: Scene): SeenCopies {
  const outside = world.limits.copyHosts ?? {};
  const machines = new Set([...Object.keys(world.nodes), ...Object.keys(outside), ...Object.keys(memory.hosts)]);
  return {
    guests: Object.fromEntries(
      guests.map(({ guest, node, disks }) => [
        guest.vmid,
        { node, disks: disks.map((disk) => diskOf(disk, node, memory)) },
      ]),
    ),
    only: Object.fromEntries(
      Object.entries(memory.hosts).flatMap(([host, { good }]) =>
        good && good.facts.vmids.join() !== ALL_GUESTS ? [[host, good.facts.vmids]] : [],
      ),
    ),
    unread: [...machines].filter((host) => memory.hosts[host]?.good?.facts.suspended.length !== 0).sort(),
    outside,
  };
}

function diskOf({ disk, copies }: WatchedDisk, node: string, memory: CopiesMemory): CopiedDisk {
  const { key, source, dataset, mountpoint, excluded, links } = disk;
  return {
    ...{ key, source, dataset, mountpoint, excluded },
    ...(links.some(({ host }) => host === node) ? { isCopiedBeside: true } : {}),
    unknown: whySuspended(node, dataset ?? '', memory),
    copies: copies
      .map(({ link, at, until, unknown }) => ({ host: link.host, dataset: link.dataset, at, until, unknown }))
      .sort((a, b) => b.at - a.at),
  };
}
