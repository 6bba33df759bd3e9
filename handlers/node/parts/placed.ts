import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { backupHarm } from '../../backup/parts/harm.ts';
import { surroundingsOf } from '../../parts/migration/read.ts';
import type { DrainIntent } from './drain-cards.ts';
import type { GuestsOn } from './guests-on.ts';
import { type Leaving, type Move, placeAll, placeStopped, type Stuck } from './placement.ts';

interface Places {
  readonly moves: readonly Move[];
  /** They run, and no node can take them. */
  readonly stuck: readonly Stuck[];
  /** Of guests that are off: those that go along, and those that stay. */
  readonly off: readonly Move[];
  readonly stay: readonly Stuck[];
}

/** Reads what is needed to say where each guest of a node goes. */
export async function placed(
  name: string,
  { running, stopped, services }: GuestsOn,
  context: PlanContext<DrainIntent>,
): Promise<Places> {
  const { everything, previous } = context;
  const approved = new Map(previous?.intent.moves.map(({ vmid, to }) => [vmid, to]));
  const read = async (each: Guest): Promise<Leaving> => {
    const [guest, around] = await Promise.all([everything.guestDetail(each), surroundingsOf(each, context)]);
    return { guest, around, managed: services.has(guest.vmid), before: approved.get(guest.vmid) };
  };
  const [leaving, resting, harm] = await Promise.all([
    fewAtOnce(running, read),
    fewAtOnce(stopped, read),
    backupHarm([...running, ...stopped], context),
  ]);
  const withHarm = (one: Leaving): Leaving => ({
    ...one,
    around: { ...one.around, backupHarm: harm.get(one.guest.vmid) },
  });
  const uses = new Map<string, number>();
  for (const { node: on, status, memoryTotal = 0 } of await everything.guests())
    if (status !== 'stopped') uses.set(on, (uses.get(on) ?? 0) + memoryTotal);
  const { moves, stuck } = placeAll(name, leaving.map(withHarm), uses);
  const off = placeStopped(name, resting.map(withHarm), moves);
  return { moves, stuck, off: off.moves, stay: off.stuck };
}
