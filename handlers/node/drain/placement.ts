import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { haSid } from '../../../src/core/ha/ha.ts';
import { haChoicesFor, haMovesBecause, haMoveTo, haPlacementOf } from '../../../src/core/ha/ha-moves.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { formatBytes, formatDuration } from '../../../src/core/text/format.ts';
import { nodeRefusalLines } from '../../cards/node-refusals.ts';
import { estimateBytesToCopy, secondsToCopy } from '../../guest/migration/downtime.ts';
import type { MigrationFacts, MigrationTarget } from '../../guest/migration/facts.ts';
import { haPreferenceFor, haViewOfFacts } from '../../guest/migration/ha.ts';
import { migratesLive } from '../../guest/migration/live.ts';
import { assumeNodeEmptied } from '../../guest/migration/read-facts.ts';
import { isBetterForBackups, migrationTargets } from '../../guest/migration/targets.ts';
import { obstacleKind } from '../../guest/placement/verdict.ts';
import { RemainingCapacity } from './capacity.ts';

/** This file decides where each guest of a node goes when that is drained. Nothing is read from the cluster here. */

export interface LeavingGuest {
  readonly guest: GuestDetail;
  readonly facts: MigrationFacts;
  /** The guest is under HA, so HA does the move, also when the bot asks for it. */
  readonly managed: boolean;
  readonly approvedTarget?: string;
  /** By node, the step that deletes the VM's old cloud-init drive there. `facts` count on them. */
  readonly driveRemovals?: ReadonlyMap<string, PlannedStep>;
  /** Where its own node is updated before it leaves, these are the nodes that are updated too. */
  readonly updated?: ReadonlySet<string>;
}

export interface DrainMove extends LeavingGuest {
  readonly place: MigrationTarget;
  /** Why this target was chosen, for the card. */
  readonly why: string;
  /** HA prefers the node that is emptied: it would carry the guest back at once, so it leaves with maintenance mode. */
  readonly pinned: boolean;
  /** The guest is pinned, and HA prefers several nodes equally, so it may choose another one. */
  readonly unsure?: boolean;
  /** The guests of the target may come to use more memory than it has. */
  readonly tight: boolean;
}

export interface StuckGuest extends LeavingGuest {
  readonly why: string;
  readonly isHeldByCd?: boolean;
  readonly hasCdInSnapshot?: boolean;
  /** What to do if nothing but its ZFS snapshots, or a copy from before its restore, keeps it from a node. */
  readonly ownAdvice?: CardText;
}

export interface DrainPlacement {
  readonly moves: readonly DrainMove[];
  readonly stuck: readonly StuckGuest[];
}

/**
 * Places the running guests in several orders, and takes the result that leaves the fewest stuck. `committedMemory` has
 * the bytes that the running guests of each node may use.
 */
export function placeRunningGuests(
  node: string,
  guests: readonly LeavingGuest[],
  committedMemory: ReadonlyMap<string, number>,
): DrainPlacement {
  const memoryOf = ({ guest }: LeavingGuest) => guest.memoryTotal ?? 0;
  // The largest guest goes first, while there is room for it.
  const largestFirst = guests
    .map((leaving) => assumeMaintenance(leaving, node))
    .sort((a, b) => memoryOf(b) - memoryOf(a));
  const fewestChoicesFirst = largestFirst.toSorted((a, b) => possibleNodes(a).size - possibleNodes(b).size);
  const results: DrainPlacement[] = [];
  for (const order of [largestFirst, fewestChoicesFirst]) {
    for (const spread of [false, true])
      results.push(placeInOrder(order, new RemainingCapacity(committedMemory), spread));
  }
  const penalty = ({ moves, stuck }: DrainPlacement) => stuck.length * 1000 + moves.filter(({ tight }) => tight).length;
  return results.reduce((best, result) => (penalty(result) < penalty(best) ? result : best));
}

/** With `spread` a guest goes to where most memory is left, even if a better target could still take it. */
function placeInOrder(guests: readonly LeavingGuest[], capacity: RemainingCapacity, spread: boolean): DrainPlacement {
  const candidates = guests.map((leaving) => ({ leaving, nodes: possibleNodes(leaving) }));
  const moves: DrainMove[] = [];
  const stuck: StuckGuest[] = [];
  for (const leaving of guests) {
    const { guest, facts, approvedTarget } = leaving;
    const targets = migrationTargets(guest, capacity.factsAfterMoves(facts));
    const spareMemory = (target: MigrationTarget) => capacity.spareMemory(target.node, guest, facts);
    const fits = (target: MigrationTarget) => spareMemory(target) >= 0;
    const companions = candidates.filter((other) => isKeptTogether(leaving, other.leaving));
    const companionMove = moves.find((move) =>
      companions.some((other) => other.leaving.guest.vmid === move.guest.vmid),
    );
    const allowed = targets.filter(
      (target) =>
        target.against.length === 0 &&
        companions.every(({ nodes }) => nodes.has(target.node)) &&
        (companionMove === undefined || companionMove.place.node === target.node),
    );
    const ranked = harmlessToBackups(allowed);
    if (spread) ranked.sort((a, b) => spareMemory(b) - spareMemory(a));
    const pinned = isPinned(leaving) || companions.some((other) => isPinned(other.leaving));
    let choicesOfHa: readonly MigrationTarget[] = [];
    let [chosen] = ranked;
    const nodesOfHa = pinned ? nodesHaChooses(leaving) : [];
    if (pinned) choicesOfHa = targets.filter((target) => nodesOfHa.includes(target.node));
    else
      chosen =
        allowed.find((target) => target.node === approvedTarget) ??
        bestOrUpdated(leaving, ranked.filter(fits)) ??
        chosen;
    const [badChoice] = refusalsOf(choicesOfHa);
    const kinds = targets.flatMap(({ against }) => against.map(obstacleKind));
    const media = { isHeldByCd: kinds.includes('medium'), hasCdInSnapshot: kinds.includes('snapshot-medium') };
    if (badChoice) {
      const why = `HA could move it to ${badChoice.node}: ${badChoice.why}`;
      stuck.push({ ...leaving, why, ...media, ownAdvice: adviceForStuckGuest(choicesOfHa) });
    } else if (!chosen) {
      stuck.push({ ...leaving, why: whyStuck(targets), ...media, ownAdvice: adviceForStuckGuest(targets) });
    } else {
      const why = whyThisTarget(chosen, targets, pinned);
      moves.push({ ...leaving, place: chosen, pinned, unsure: choicesOfHa.length > 1, why, tight: !fits(chosen) });
      capacity.take(chosen, guest);
    }
  }
  return { moves, stuck };
}

/**
 * Proxmox supports a live migration from an older version to a newer one, but not the other way. So a running VM takes
 * an updated node before the best one, unless that costs it a replica, a longer copy, a danger or the favour of HA.
 */
function bestOrUpdated(leaving: LeavingGuest, bestFirst: readonly MigrationTarget[]): MigrationTarget | undefined {
  const { guest, facts, updated } = leaving;
  const [best] = bestFirst;
  if (!best || !updated || !migratesLive(guest)) return best;
  const isAsGood = ({ node, replica, copies, risks }: MigrationTarget) =>
    (replica !== undefined || best.replica === undefined) &&
    copies <= best.copies &&
    risks.length <= best.risks.length &&
    haPreferenceFor(guest, node, facts) >= haPreferenceFor(guest, best.node, facts);
  return bestFirst.find((target) => updated.has(target.node) && isAsGood(target)) ?? best;
}

/** Spare memory is no reason to harm backups, so only targets that harm them no more than the best one are left. */
function harmlessToBackups(bestFirst: readonly MigrationTarget[]): MigrationTarget[] {
  const [best] = bestFirst;
  if (!best) return [];
  return bestFirst.filter(({ backupHarm }) => backupHarm <= best.backupHarm);
}

/** Nobody waits for a guest that is off, so it keeps no node waiting for longer than this either. */
const LONGEST_COPY = 10 * MINUTE;

/** Guests that are off go along where that is quick. The moves before them need room as well. */
export function placeStoppedGuests(
  node: string,
  guests: readonly LeavingGuest[],
  earlierMoves: readonly DrainMove[],
): DrainPlacement {
  const capacity = new RemainingCapacity(new Map());
  for (const move of earlierMoves) capacity.take(move.place, move.guest);
  const moves: DrainMove[] = [];
  const stuck: StuckGuest[] = [];
  for (const leaving of guests) {
    const { guest, facts, approvedTarget } = assumeMaintenance(leaving, node);
    const targets = migrationTargets(guest, capacity.factsAfterMoves(facts));
    const possible = targets.filter(({ against }) => against.length === 0);
    const chosen = possible.find((target) => target.node === approvedTarget) ?? possible[0];
    if (!chosen) {
      stuck.push({ ...leaving, why: whyNoTarget(targets) });
      continue;
    }
    const tooSlow = whyCopyIsTooSlow(guest, chosen);
    if (tooSlow) {
      stuck.push({ ...leaving, why: tooSlow });
      continue;
    }
    let why = chosen.copies > 0 ? 'its disks are copied' : 'sees its disks';
    if (chosen.replica) why = whyThisTarget(chosen, targets, false);
    moves.push({ ...leaving, place: chosen, pinned: false, why, tight: false });
    capacity.take(chosen, guest);
  }
  return { moves, stuck };
}

function whyCopyIsTooSlow(guest: GuestDetail, target: MigrationTarget): string | undefined {
  if (target.unknownSizes.length > 0)
    return `the size of ${target.unknownSizes.join(' and ')} is unknown, so copying may take hours`;
  const bytes = estimateBytesToCopy(guest, target);
  const seconds = secondsToCopy(bytes);
  if (seconds > LONGEST_COPY)
    return `copying its ${formatBytes(bytes)} would take about ${formatDuration(Math.ceil(seconds))}`;
  return undefined;
}

/** Returns the guest with the cluster as HA will see it once the node is in maintenance. */
function assumeMaintenance(leaving: LeavingGuest, node: string): LeavingGuest {
  return { ...leaving, facts: assumeNodeEmptied(leaving.facts, node) };
}

/** Returns the nodes that could take the guest if it were the only one to move. */
function possibleNodes({ guest, facts }: LeavingGuest): ReadonlySet<string> {
  const possible = migrationTargets(guest, facts).filter(({ against }) => against.length === 0);
  return new Set(possible.map(({ node }) => node));
}

/** HA takes such a guest along: sent elsewhere, they would all move twice (Proxmox VE 9.2). */
function isKeptTogether(leaving: LeavingGuest, other: LeavingGuest): boolean {
  if (!leaving.managed || !other.managed) return false;
  return homeOf(leaving)?.together.includes(haSid(other.guest)) === true;
}

function refusalsOf(targets: readonly MigrationTarget[]): readonly { readonly node: string; readonly why: string }[] {
  return targets.flatMap(({ node, against }) => against.slice(0, 1).map(({ why }) => ({ node, why })));
}

const adviceForStuckGuest = (targets: readonly MigrationTarget[]): CardText | undefined =>
  targets
    .map(({ against }) => against[0])
    .find((obstacle) => obstacle?.code === 'zfs-snapshots' || obstacle?.code === 'old-copy')?.next;

function whyStuck(targets: readonly MigrationTarget[]): string {
  const couldMoveAlone = targets.some(({ against }) => against.length === 0);
  if (couldMoveAlone) return 'HA keeps it together with other guests, and no node can take them all';
  return whyNoTarget(targets);
}

function whyNoTarget(targets: readonly MigrationTarget[]): string {
  return nodeRefusalLines(refusalsOf(targets)).join('; ') || 'there is no other node';
}

function whyThisTarget(place: MigrationTarget, places: readonly MigrationTarget[], pinned: boolean): string {
  const { replica, copies, freeMemory } = place;
  if (pinned) return 'HA prefers it next';
  if (replica) return `its replica is there (${replica.id})`;
  if (isBetterForBackups(place, places)) return `best for its backups, ${formatBytes(freeMemory)} of memory free`;
  if (copies > 0) return `no replica elsewhere, ${formatBytes(freeMemory)} of memory free`;
  return `sees its disks, ${formatBytes(freeMemory)} of memory free`;
}

const homeOf = ({ guest, facts }: LeavingGuest) => haPlacementOf(facts.ha, guest.vmid);

const nodesHaChooses = ({ guest, facts }: LeavingGuest): readonly string[] =>
  haChoicesFor(haViewOfFacts(facts), guest.vmid, guest.node);

/** Whether HA takes the guest back to its own node from `target`, as long as that node is not in maintenance. */
export const failsBackFrom = ({ guest, facts }: LeavingGuest, target: string): boolean =>
  haMovesBecause(haMoveTo(haViewOfFacts(facts), guest.vmid, guest.node, target), 'failback');

function isPinned(leaving: LeavingGuest): boolean {
  const [bestOther] = leaving.managed ? nodesHaChooses(leaving) : [];
  return bestOther !== undefined && failsBackFrom(leaving, bestOther);
}
