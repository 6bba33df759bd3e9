import type { GuestName } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import type { Scene, Trouble } from '../system.ts';
import { isFull } from './gauge.ts';
import { fillOf, freeOf } from './history.ts';
import { poolHolders, recentHolders, rootHolders } from './holders.ts';
import type { SpaceMemory } from './memory.ts';
import { isZfs, type Member, type Place, worstFirst } from './places.ts';
import { whenToPost } from './when-to-post.ts';
import { amountOf, curveOf, paceLines, partsOf, percentOf, stateOf, wellAgain } from './words.ts';

/** The card of a storage, a pool or a root disk that fills, and of what shares its space. */

const NOUNS = { storage: 'Storage', pool: 'ZFS pool', root: 'Root disk' } as const;

function whereOf({ is, name, node }: Member): string {
  if (is === 'root') return `node ${name}`;
  return node ? `${name} on ${node}` : name;
}

export const subjectOf = (member: Member): string =>
  `${NOUNS[member.is]} ${member.is === 'root' ? `of ${member.name}` : whereOf(member)}`;

export const roomAgain = (member: Member): string => `${subjectOf(member)} ${wellAgain(member.gauge)}`;

export interface FullPlace {
  readonly place: Place;
  /** The alert has its key. It is a storage where there is one, so that rules and silences for storages hold. */
  readonly lead: Member;
  /** Containers that are full because this is. */
  readonly squeezed: readonly GuestName[];
}

export function placeTrouble({ place, lead, squeezed }: FullPlace, memory: SpaceMemory, scene: Scene): Trouble {
  const [worst, ...others] = place.toSorted(worstFirst) as [Member, ...Member[]];
  const { gauge, node } = worst;
  const alarm = gauge.alarm!;
  const { said } = alarm;
  const full = place.filter((one) => one.gauge.alarm);
  const holders = recentHolders(memory.holders, node, scene.at);
  const pool = place.find(({ is }) => is === 'pool');
  const root = full.find(({ is }) => is === 'root');
  const hasHolders = root !== undefined || full.some((one) => one.is === 'pool' || isZfs(one));
  return {
    key: lead.key,
    ...(lead.is === 'storage' ? { kinds: { bad: 'storage-full', ok: 'storage-ok' } } : {}),
    severity: alarm.severity,
    title: `${NOUNS[worst.is]} ${stateOf(alarm)}: ${whereOf(worst)}, ${isFull(said) ? size(said.total) : amountOf(said)}`,
    means: [
      ...paceLines(alarm),
      ...(isFull(said) ? whatFails(worst.is === 'storage' && !root ? full : place) : []),
      ...others
        .filter((one) => one.is !== 'storage' || one === lead || one.gauge.alarm)
        .map((one) => besides(one, worst)),
      ...(pool ? poolHolders(holders, pool.name, scene.world) : []),
      ...(root ? rootHolders(holders, root.gauge.used) : []),
    ],
    guests: { says: 'Containers that are short of space for it, which larger disks would not help', all: squeezed },
    next: nextFor(lead, isFull(said)),
    parts: [
      ...new Set(full.flatMap((one) => partsOf(one.gauge.alarm!))),
      ...full.filter((one) => one.is === 'storage' && one !== lead).map(({ name }) => name),
    ],
    nodes: node ? [node] : [],
    picture: curveOf(gauge, subjectOf(worst)),
    seenAt: Math.max(...place.map((one) => one.gauge.at)),
    after: whenToPost(
      full.map((one) => one.gauge),
      hasHolders ? node : undefined,
      memory,
      scene,
    ),
    subject: subjectOf(lead),
    over: roomAgain(lead),
    facts: {
      ...(lead.is === 'storage' ? { storage: lead.name, shared: !node } : {}),
      ...(pool ? { pool: pool.name } : {}),
      percent: Math.round(1000 * fillOf(said)) / 10,
      used: said.used,
      total: said.total,
    },
  };
}

/** A ZFS storage counts only its own data, so on a full pool it may be 4 % full. Such a figure would only puzzle. */
function besides(member: Member, worst: Member): string {
  const { gauge } = member;
  const fill = Math.abs(fillOf(gauge) - fillOf(worst.gauge)) < 0.1 ? `${percentOf(gauge)} full, ` : '';
  return `${subjectOf(member)} shares this space: ${fill}${size(freeOf(gauge))} free.`;
}

function nextFor({ is }: Member, isFullNow: boolean): string {
  if (is === 'root') return 'free space on it: look at logs, old kernels and forgotten backups first.';
  if (is === 'pool') return 'free space on it: zfs list -o space shows what takes it.';
  // Both begin alike, since other first words would notify when a full storage gets a little room.
  return `free space on it, before ${isFullNow ? 'anything else' : 'backups and guests fail'}.`;
}

/** What a full one stops, by what it is for. */
function whatFails(members: Place): string[] {
  const holds = members.flatMap((one) => (one.is === 'storage' ? one.gauge.content.split(',') : []));
  const stops = [
    ...(holds.includes('images') || holds.includes('rootdir') ? ['Guests on it cannot write, and may stop.'] : []),
    ...(holds.includes('backup') ? ['Backups to it fail.'] : []),
    ...(members.some(({ is }) => is === 'root') ? ['Tasks and changes of settings on this node may fail.'] : []),
  ];
  return stops.length > 0 ? [stops.join(' ')] : [];
}
