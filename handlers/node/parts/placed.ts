import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { backupHarm } from '../../backup/parts/harm.ts';
import { surroundingsOf } from '../../parts/migration/read.ts';
import type { DrainIntent } from './drain-cards.ts';
import type { GuestsOn } from './guests-on.ts';
import { type Leaving, type Move, placeAll, placeStopped, type Stuck } from './placement.ts';

interface DrainTargets {
  readonly moves: readonly Move[];
  /** These guests run, and no node can take them. */
  readonly stuck: readonly Stuck[];
  /** These guests are off, and move along. */
  readonly off: readonly Move[];
  /** These guests are off, and stay. */
  readonly stay: readonly Stuck[];
}

/** Reads what is needed to say where each guest of a node goes. */
export async function placed(
  name: string,
  { running, stopped, services }: GuestsOn,
  context: PlanContext<DrainIntent>,
): Promise<DrainTargets> {
  const { everything, previous } = context;
  const approvedTargets = new Map(previous?.intent.moves.map(({ vmid, to }) => [vmid, to]));
  const read = async (listed: Guest): Promise<Leaving> => {
    const [guest, facts] = await Promise.all([everything.guestDetail(listed), surroundingsOf(listed, context)]);
    return { guest, facts, managed: services.has(guest.vmid), approvedTarget: approvedTargets.get(guest.vmid) };
  };
  const [leaving, leavingStopped, harm] = await Promise.all([
    fewAtOnce(running, read),
    fewAtOnce(stopped, read),
    backupHarm([...running, ...stopped], context),
  ]);
  const withHarm = (leavingGuest: Leaving): Leaving => ({
    ...leavingGuest,
    facts: { ...leavingGuest.facts, backupHarm: harm.get(leavingGuest.guest.vmid) },
  });
  const committedMemory = new Map<string, number>();
  for (const { node, status, memoryTotal = 0 } of await everything.guests()) {
    if (status !== 'stopped') committedMemory.set(node, (committedMemory.get(node) ?? 0) + memoryTotal);
  }
  const { moves, stuck } = placeAll(name, leaving.map(withHarm), committedMemory);
  const off = placeStopped(name, leavingStopped.map(withHarm), moves);
  return { moves, stuck, off: off.moves, stay: off.stuck };
}
