import type { Json } from '../../../../core/json.ts';
import type { GuestName } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import type { Scene, Trouble } from '../system.ts';
import { isFull, requireAlarm } from './gauge.ts';
import { fillOf, freeOf } from './history.ts';
import { poolHolders, recentHolders, rootHolders } from './holders.ts';
import type { SpaceMemory } from './memory.ts';
import { isZfs, type Member, type Place, worstFirst } from './places.ts';
import { whenToPost } from './when-to-post.ts';
import { curveOf, fillFacts, paceLines, partsOf, percentOf, sizeInTitle, stateOf, wellAgain } from './words.ts';

/** Words the card of a storage, a pool or a root disk that fills, and of what shares its space. */

const NOUNS = { storage: 'Storage', pool: 'ZFS pool', root: 'Root disk' } as const;

function whereOf({ is, name, node }: Member): string {
  if (is === 'root') return `node ${name}`;
  return node ? `${name} on ${node}` : name;
}

export function subjectOf(member: Member): string {
  if (member.is === 'root') return `${NOUNS.root} of ${member.name}`;
  return `${NOUNS[member.is]} ${whereOf(member)}`;
}

export const roomAgain = (member: Member): string => `${subjectOf(member)} ${wellAgain(member.gauge)}`;

export interface FullPlace {
  readonly place: Place;
  /** The alert has its key. It is a storage where there is one, so that rules and silences for storages hold. */
  readonly lead: Member;
  /** Containers that are full because this is. */
  readonly squeezed: readonly GuestName[];
}

export function placeTrouble({ place, lead, squeezed }: FullPlace, memory: SpaceMemory, context: Scene): Trouble {
  const [worst, ...others] = place.toSorted(worstFirst) as [Member, ...Member[]];
  const { gauge, node } = worst;
  const alarm = requireAlarm(gauge);
  const { said: level } = alarm;
  const full = place.filter((member) => member.gauge.alarm);
  const holders = recentHolders(memory.holders, node, context.at);
  const pool = place.find(({ is }) => is === 'pool');
  const root = full.find(({ is }) => is === 'root');
  const hasHolders = root !== undefined || full.some((member) => member.is === 'pool' || isZfs(member));
  const means = paceLines(alarm);
  if (isFull(level)) {
    const affected = worst.is === 'storage' && !root ? full : place;
    means.push(...consequenceLines(affected));
  }
  for (const member of others) {
    if (member.is !== 'storage' || member === lead || member.gauge.alarm) means.push(describeSharing(member, worst));
  }
  if (pool) means.push(...poolHolders(holders, pool.name, context.world));
  if (root) means.push(...rootHolders(holders, root.gauge.used));

  const facts: Record<string, Json> = {};
  if (lead.is === 'storage') Object.assign(facts, { storage: lead.name, shared: !node });
  if (pool) facts['pool'] = pool.name;
  const fullGauges = full.map((member) => member.gauge);
  return {
    key: lead.key,
    kinds: lead.is === 'storage' ? { bad: 'storage-full', ok: 'storage-ok' } : undefined,
    severity: alarm.severity,
    title: `${NOUNS[worst.is]} ${stateOf(alarm)}: ${whereOf(worst)}, ${sizeInTitle(level)}`,
    means,
    guests: { says: 'Containers that are short of space for it, which larger disks would not help', all: squeezed },
    next: nextStepFor(lead, isFull(level)),
    parts: [
      ...new Set(fullGauges.map(requireAlarm).flatMap(partsOf)),
      ...full.filter((member) => member.is === 'storage' && member !== lead).map(({ name }) => name),
    ],
    nodes: node ? [node] : [],
    picture: curveOf(gauge, subjectOf(worst)),
    seenAt: Math.max(...place.map((member) => member.gauge.at)),
    after: whenToPost(fullGauges, hasHolders ? node : undefined, memory, context),
    subject: subjectOf(lead),
    over: roomAgain(lead),
    facts: { ...facts, ...fillFacts(level) },
  };
}

/** A ZFS storage counts only its own data, so on a full pool it may be 4 % full. Such a figure would only puzzle. */
function describeSharing(member: Member, worst: Member): string {
  const { gauge } = member;
  const fill = Math.abs(fillOf(gauge) - fillOf(worst.gauge)) < 0.1 ? `${percentOf(gauge)} full, ` : '';
  return `${subjectOf(member)} shares this space: ${fill}${size(freeOf(gauge))} free.`;
}

function nextStepFor({ is }: Member, isFullNow: boolean): string {
  if (is === 'root') return 'free space on it: look at logs, old kernels and forgotten backups first.';
  if (is === 'pool') return 'free space on it: zfs list -o space shows what takes it.';
  // Both begin alike, since other first words would notify when a full storage gets a little room.
  if (isFullNow) return 'free space on it, before anything else.';
  return 'free space on it, before backups and guests fail.';
}

/** Says what stops when these are full, by what they are for. */
function consequenceLines(members: Place): string[] {
  const contents = members.filter((member) => member.is === 'storage').flatMap(({ gauge }) => gauge.content.split(','));
  const stops: string[] = [];
  if (contents.includes('images') || contents.includes('rootdir'))
    stops.push('Guests on it cannot write, and may stop.');
  if (contents.includes('backup')) stops.push('Backups to it fail.');
  if (members.some(({ is }) => is === 'root')) stops.push('Tasks and changes of settings on this node may fail.');
  return stops.length > 0 ? [stops.join(' ')] : [];
}
