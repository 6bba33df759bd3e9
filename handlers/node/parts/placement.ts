import type { GuestDetail } from '../../../src/core/cluster.ts';
import { duration, size } from '../../../src/core/text/format.ts';
import type { Place, Surroundings } from '../../parts/migration/parts.ts';
import { asEmptied } from '../../parts/migration/read.ts';
import { migrationTargets, sparesBackups } from '../../parts/migration/targets.ts';
import { copySeconds, toCopy } from '../../parts/migration/time.ts';
import { reasons } from '../../parts/reasons.ts';
import { haSid } from '../../parts/risks.ts';
import { Room } from './room.ts';

/** Where each guest of a node goes when that is emptied. Pure: nothing is read here. */

export interface Leaving {
  readonly guest: GuestDetail;
  readonly around: Surroundings;
  /** HA moves it, also when we ask. */
  readonly managed: boolean;
  /** Where an approved plan sends it. */
  readonly before?: string;
}

export interface Move extends Leaving {
  readonly place: Place;
  readonly why: string;
  /** HA prefers the node that is emptied: it would carry the guest back at once, so it leaves with maintenance mode. */
  readonly pinned: boolean;
  /** Of a pinned guest: HA likes several nodes alike, and may choose another one. */
  readonly unsure?: boolean;
  /** There, guests may come to use more memory than there is. */
  readonly tight: boolean;
}

export interface Stuck extends Leaving {
  readonly why: string;
}

export interface Placed {
  readonly moves: readonly Move[];
  readonly stuck: readonly Stuck[];
}

/** `uses`: bytes that the running guests of each node may use. */
export function placeAll(node: string, guests: readonly Leaving[], uses: ReadonlyMap<string, number>): Placed {
  const leaving = guests.map((one) => inMaintenance(one, node));
  const memory = ({ guest }: Leaving) => guest.memoryTotal ?? 0;
  // The largest first, while there is room for it.
  const bySize = leaving.toSorted((a, b) => memory(b) - memory(a));
  const byChoice = bySize.toSorted((a, b) => placesOf(a).size - placesOf(b).size);
  const ways = [bySize, byChoice].flatMap((order) => [false, true].map((spread) => ({ order, spread })));
  const results = ways.map(({ order, spread }) => place(node, order, new Room(uses), spread));
  const worst = ({ moves, stuck }: Placed) => stuck.length * 1000 + moves.filter(({ tight }) => tight).length;
  return results.reduce((best, each) => (worst(each) < worst(best) ? each : best));
}

/** `spread`: to where most memory is left, even if a better place could still take it. */
function place(node: string, leaving: readonly Leaving[], room: Room, spread: boolean): Placed {
  const able = new Map(leaving.map((one) => [one, placesOf(one)] as const));
  const moves: Move[] = [];
  const stuck: Stuck[] = [];
  for (const one of leaving) {
    const { guest, around, before } = one;
    const places = migrationTargets(guest, room.left(around));
    const fits = ({ node: to }: Place) => room.spare(to, guest, around) >= 0;
    const others = besides(one, leaving);
    const sent = moves.find((move) => others.some(({ guest: other }) => other.vmid === move.guest.vmid));
    const allowed = places.filter(
      ({ node: to, against }) =>
        against.length === 0 &&
        others.every((other) => able.get(other)!.has(to)) &&
        (sent === undefined || sent.place.node === to),
    );
    // Spare memory is no reason to harm backups.
    const possible = allowed.filter(({ backupHarm }) => backupHarm <= allowed[0]!.backupHarm);
    if (spread) possible.sort((a, b) => room.spare(b.node, guest, around) - room.spare(a.node, guest, around));
    const pinned = [one, ...others].some((each) => isPinned(each, node));
    const free = pinned ? undefined : (allowed.find(({ node: to }) => to === before) ?? possible.find(fits));
    const found = free ?? possible[0];
    const wrong = pinned ? places.find((each) => isBest(one, each.node, places) && each.against.length > 0) : undefined;
    if (!found || wrong) {
      const alone = places.some(({ against }) => against.length === 0);
      const why = alone ? 'HA keeps it together with other guests, and no node can take them all' : reasonOf(places);
      stuck.push({ ...one, why: wrong ? `HA could move it to ${wrong.node}: ${wrong.against[0]!.why}` : why });
      continue;
    }
    const unsure = pinned && places.filter((each) => isBest(one, each.node, places)).length > 1;
    moves.push({ ...one, place: found, pinned, unsure, why: whyThere(found, places, pinned), tight: !fits(found) });
    room.take(found, guest);
  }
  return { moves, stuck };
}

/** Nobody waits for a guest that is off, so it keeps no node waiting for longer than this either. */
const LONGEST_COPY = 600;

/** Guests that are off go along where that is quick. `after`: the moves before them, which need room as well. */
export function placeStopped(node: string, guests: readonly Leaving[], after: readonly Move[]): Placed {
  const room = new Room(new Map());
  for (const move of after) room.take(move.place, move.guest);
  const moves: Move[] = [];
  const stuck: Stuck[] = [];
  for (const one of guests) {
    const { guest, around, before } = inMaintenance(one, node);
    const places = migrationTargets(guest, room.left(around));
    const possible = places.filter(({ against }) => against.length === 0);
    const found = possible.find(({ node: to }) => to === before) ?? possible[0];
    if (found && found.untold.length > 0) {
      stuck.push({ ...one, why: `the size of ${found.untold.join(' and ')} is unknown, so copying may take hours` });
      continue;
    }
    const copying = found ? copySeconds(toCopy(guest, found)) : 0;
    if (!found || copying > LONGEST_COPY) {
      const long =
        found && `copying its ${size(toCopy(guest, found))} would take about ${duration(Math.ceil(copying))}`;
      stuck.push({ ...one, why: long ?? reasonOf(places) });
      continue;
    }
    const { copies, replica } = found;
    const why = replica ? whyThere(found, places, false) : copies > 0 ? 'its disks are copied' : 'sees its disks';
    moves.push({ ...one, place: found, pinned: false, why, tight: false });
    room.take(found, guest);
  }
  return { moves, stuck };
}

/** As HA will see the node that is emptied. */
const inMaintenance = (one: Leaving, node: string): Leaving => ({ ...one, around: asEmptied(one.around, node) });

/** Nodes that can take it, whoever else comes. */
const placesOf = ({ guest, around }: Leaving): ReadonlySet<string> =>
  new Set(migrationTargets(guest, around).flatMap(({ node, against }) => (against.length === 0 ? [node] : [])));

/** HA takes them along: sent elsewhere, they would all move twice (Proxmox VE 9.2). */
function besides(one: Leaving, leaving: readonly Leaving[]): readonly Leaving[] {
  const together = (one.managed && homeOf(one)?.together) || [];
  return leaving.filter(({ guest, managed }) => managed && together.includes(haSid(guest)));
}

function reasonOf(places: readonly Place[]): string {
  const refusals = places.map(({ node, against }) => ({ node, why: against[0]!.why }));
  return reasons(refusals).join('; ') || 'there is no other node';
}

function whyThere(place: Place, places: readonly Place[], pinned: boolean): string {
  const { replica, copies, free } = place;
  if (pinned) return 'HA prefers it next';
  if (replica) return `its replica is there (${replica.id})`;
  if (sparesBackups(place, places)) return `best for its backups, ${size(free)} of memory free`;
  return `${copies > 0 ? 'no replica elsewhere' : 'sees its disks'}, ${size(free)} of memory free`;
}

const homeOf = ({ guest, around }: Leaving) => around.homes.find(({ sid }) => sid === haSid(guest));

const priority = (one: Leaving, node: string): number =>
  homeOf(one)?.nodes.find(({ name }) => name === node)?.priority ?? -1;

function isPinned(one: Leaving, node: string): boolean {
  const home = homeOf(one);
  if (!one.managed || !home?.failback) return false;
  return one.around.nodes.every(({ name }) => name === node || priority(one, name) < priority(one, node));
}

/** Where HA may send it: those that are up and that it prefers alike. */
function isBest(one: Leaving, node: string, places: readonly Place[]): boolean {
  const up = places.filter(({ against }) => !against.some(({ code }) => /^(offline|ha-node)$/.test(code)));
  const best = Math.max(...up.map((each) => priority(one, each.node)));
  return up.some((each) => each.node === node) && priority(one, node) === best;
}
