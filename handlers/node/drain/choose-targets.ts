import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { scoreBackupHarm } from '../../backup/losses/harm-by-node.ts';
import { assumeOldDrivesRemoved, planOldDriveRemovals } from '../../guest/migration/old-cloud-init.ts';
import { assumeNodesUpgraded, readMigrationFacts } from '../../guest/migration/read-facts.ts';
import type { NodeGuests } from '../maintenance/guests.ts';
import { committedMemoryByNode } from './capacity.ts';
import {
  type DrainMove,
  type LeavingGuest,
  placeRunningGuests,
  placeStoppedGuests,
  type StuckGuest,
} from './placement.ts';

interface DrainTargets {
  readonly moves: readonly DrainMove[];
  /** These guests run, and no node can take them. */
  readonly stuck: readonly StuckGuest[];
  /** These guests are off, and move along. */
  readonly off: readonly DrainMove[];
  /** These guests are off, and stay. */
  readonly stay: readonly StuckGuest[];
}

/** Reads what is needed to say where each guest of a node goes. Running VMs prefer the `updated` nodes. */
export async function chooseDrainTargets(
  name: string,
  { running, stopped, services }: NodeGuests,
  approvedMoves: readonly { readonly vmid: number; readonly to: string }[],
  context: PlanContext,
  updated?: ReadonlySet<string>,
  upgraded: readonly string[] = [],
): Promise<DrainTargets> {
  const { everything } = context;
  const approvedTargets = new Map(approvedMoves.map(({ vmid, to }) => [vmid, to]));
  const read = async (listed: Guest): Promise<LeavingGuest> => {
    const [guest, facts] = await Promise.all([everything.guestDetail(listed), readMigrationFacts(listed, context)]);
    const driveRemovals = await planOldDriveRemovals(guest, facts, context);
    return {
      guest,
      facts: assumeNodesUpgraded(assumeOldDrivesRemoved(facts, guest.vmid, driveRemovals.values()), upgraded),
      driveRemovals,
      managed: services.has(guest.vmid),
      approvedTarget: approvedTargets.get(guest.vmid),
      updated,
    };
  };
  const [leaving, leavingStopped, harm] = await Promise.all([
    mapWithLimit(running, read),
    mapWithLimit(stopped, read),
    scoreBackupHarm([...running, ...stopped], context),
  ]);
  const withHarm = (leavingGuest: LeavingGuest): LeavingGuest => ({
    ...leavingGuest,
    facts: { ...leavingGuest.facts, backupHarm: harm.get(leavingGuest.guest.vmid) },
  });
  const committedMemory = committedMemoryByNode(await everything.guests());
  const { moves, stuck } = placeRunningGuests(name, leaving.map(withHarm), committedMemory);
  const off = placeStoppedGuests(name, leavingStopped.map(withHarm), moves);
  return { moves, stuck, off: off.moves, stay: off.stuck };
}
