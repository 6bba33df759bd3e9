import type { GuestDetail, Node } from '../../../src/core/cluster/cluster.ts';
import type { PlanDangerCode } from '../../../src/core/plans/danger-codes.ts';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { arrivingRestarted, arrivingUnchanged, mappedDeviceLookup } from '../placement/arrival.ts';
import { checkCanRunOn } from '../placement/can-run.ts';
import { checkArchitecture, freeMemoryOf } from '../placement/hardware.ts';
import { TOO_OLD_REASON, tooOldObstacle } from '../placement/identity.ts';
import {
  dangerVerdict,
  mergeVerdicts,
  NO_OBJECTION,
  obstacleVerdict,
  type PlacementVerdict,
} from '../placement/verdict.ts';
import { NO_DISKS_TO_MOVE, planDiskMove } from './disks.ts';
import type { MigrationFacts, MigrationTarget } from './facts.ts';
import { haObstacles, haPreferenceFor, haSideEffectDangers } from './ha.ts';
import { checkProcessor, checkVmDevices, migratesLive } from './live.ts';
import { checkOldCloudInitDrive } from './old-cloud-init.ts';
import { checkZfsSnapshots } from './zfs-snapshots.ts';

/**
 * This file says where a guest can go, what speaks against each node, and what a move there means. It reads nothing:
 * the caller has read the cluster (read-facts.ts), and may change the facts to count in guests that are on their way.
 */

/**
 * Returns every other node, the best first. In this order count: that the guest can go there, what HA prefers, a
 * replica, safe backups, a sure start, the least to copy, the most free memory.
 */
export function migrationTargets(guest: GuestDetail, facts: MigrationFacts): readonly MigrationTarget[] {
  const rank = (target: MigrationTarget) => [
    target.against.length === 0 ? 0 : 1,
    -haPreferenceFor(guest, target.node, facts),
    target.replica ? 0 : 1,
    target.backupHarm,
    target.risks.filter(({ code }) => UNSURE_START_CODES.has(code)).length,
    target.copies,
    -target.freeMemory,
  ];
  return facts.nodes
    .filter(({ name }) => name !== guest.node)
    .map((node) => judgeMigrationTarget(node, guest, facts))
    .map((target) => ({ place: target, ranks: rank(target) }))
    .toSorted((a, b) => compareRanks(a.ranks, b.ranks) || naturalOrder(a.place.node, b.place.node))
    .map(({ place: target }) => target);
}

/** Whether another node that could take the guest is worse for its backups. */
export const isBetterForBackups = ({ backupHarm }: MigrationTarget, targets: readonly MigrationTarget[]): boolean =>
  targets.some((other) => other.against.length === 0 && other.backupHarm > backupHarm);

const UNSURE_START_CODES = new Set<PlanDangerCode>(['bridge-unknown', 'snippet', 'next-start', 'processor-unknown']);

/** The first rank that differs decides. */
function compareRanks(ranks: readonly number[], others: readonly number[]): number {
  for (const [index, rank] of ranks.entries()) {
    const other = others[index];
    if (other !== undefined && rank !== other) return rank - other;
  }
  return 0;
}

export function judgeMigrationTarget(node: Node, guest: GuestDetail, facts: MigrationFacts): MigrationTarget {
  const { name } = node;
  const base = { node: name, freeMemory: freeMemoryOf(node), backupHarm: facts.backupHarm?.get(name) ?? 0 };
  const ruledOut = node.online
    ? checkArchitecture(facts.nodes, guest.node, name)
    : obstacleVerdict('offline', `${name} is offline`, 'wait until it is back');
  if (ruledOut.against.length > 0) return { ...base, ...NO_DISKS_TO_MOVE, ...ruledOut };
  const disks = planDiskMove(guest, name, facts);
  const ha = { against: haObstacles(guest, node, facts), risks: haSideEffectDangers(guest, node, facts) };
  const verdict = mergeVerdicts([
    ha,
    ha.against.length > 0 ? NO_OBJECTION : checkNotEmptied(name, facts),
    disks,
    ...checkVmDevices(guest, name, facts),
    checkProcessor(guest, name, facts),
    checkStartThere(guest, node, facts),
    ...reportedObstacles(name, facts),
    checkOldCloudInitDrive(name, facts),
    // It stands last, so that a replica is advised on a node against which nothing else speaks.
    checkZfsSnapshots(guest, name, facts),
  ]);
  return { ...base, ...disks, ...verdict };
}

/** Without HA nothing would keep a guest from a node that is about to go off. */
function checkNotEmptied(node: string, { emptied }: MigrationFacts): PlacementVerdict {
  const found = emptied.get(node);
  return found ? obstacleVerdict('maintenance', found.why, found.next) : NO_OBJECTION;
}

/** A container is started anew there, with what is pending. A running VM takes that up only at some later start. */
function checkStartThere(guest: GuestDetail, node: Node, facts: MigrationFacts): PlacementVerdict {
  const mappedOn = mappedDeviceLookup(guest, facts.objections);
  if (!migratesLive(guest))
    return checkCanRunOn({ ...arrivingRestarted(guest, guest.status !== 'stopped'), mappedOn }, node, facts);
  const now = checkCanRunOn({ ...arrivingUnchanged(guest, true), mappedOn }, node, facts);
  if (!guest.next) return now;
  const later = checkCanRunOn({ ...arrivingRestarted(guest, false), mappedOn }, node, facts);
  const nextStartDangers = later.against.map(({ why }) =>
    dangerVerdict('next-start', `With its pending settings, the guest will fail to start there: ${why}.`),
  );
  return mergeVerdicts([now, { against: [], risks: later.risks }, ...nextStartDangers]);
}

/** Proxmox also knows the storages that only a snapshot or a saved state of the VM lies on. */
function reportedObstacles(node: string, { objections, tooOld }: MigrationFacts): readonly PlacementVerdict[] {
  const { storages = [], devices = [], others = [] } = objections?.nodes.get(node) ?? {};
  const unknown = others.filter((reason) => reason !== TOO_OLD_REASON).join(', ');
  const whyRefused = `Proxmox refuses ${node} for a reason that Bascule does not know: ${unknown.slice(0, 200)}`;
  return [
    tooOld?.includes(node) ? { against: [tooOldObstacle(node)], risks: [] } : NO_OBJECTION,
    unknown ? obstacleVerdict('refused', whyRefused, 'see what the Migrate dialog in Proxmox says') : NO_OBJECTION,
    ...storages.map((id) => obstacleVerdict(`storage:${id}`, `${node} has no storage ${id}, which it needs`)),
    ...devices.map((key) => obstacleVerdict(`device:${key}`, `${node} lacks the mapped device that its ${key} needs`)),
  ];
}
