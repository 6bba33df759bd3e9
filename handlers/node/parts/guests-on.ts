import type { Fact } from '../../../src/core/card.ts';
import type { Guest, HaService } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { guestNames, type Named } from '../../parts/guest-names.ts';
import { yesNo } from '../../parts/options.ts';
import { serviceOf } from '../../parts/risks.ts';

/** The guests of a node that is to be emptied or switched off. */

export const down = yesNo('down', 'Shut down guests that cannot move; default: no');

/** One node at a time: two that leave together could each be spared, but not both. */
export const nodesLock = (cluster: string): string => `nodes/${cluster}`;

/** While nobody knows how it ended, that run keeps all others of this kind waiting. */
export async function noneUnclear({ reader, records }: PlanContext, what: string): Promise<void> {
  const unclear = await records.requests({ states: ['in-doubt'], limit: 500 });
  const run = unclear.find(({ plan, state }) => state === 'in-doubt' && plan.locks.includes(nodesLock(reader.name)));
  if (!run) return;
  fail('conflict', {
    what,
    why: `The result of "${run.plan.title}" is UNKNOWN, and until somebody has checked it, other nodes and their guests wait`,
    next: `look at ${run.plan.target.name} in Proxmox, then close that run: {root}run cancel id:${run.id}, and ask again`,
  });
}

export interface GuestsOn {
  /** Also those that the asker may not see: they are never named. */
  readonly running: readonly Guest[];
  readonly stopped: readonly Guest[];
  /** Guests of other nodes whose copy is kept up to date here. */
  readonly copied: readonly Guest[];
  /** HA's entries of the running ones; those that it is told to ignore are as if there were none. */
  readonly services: ReadonlyMap<number, HaService>;
  readonly named: Named;
  readonly sees: (guest: Pick<Guest, 'vmid'>) => boolean;
}

export async function guestsOn(node: string, { everything, reader }: PlanContext): Promise<GuestsOn> {
  const [all, here, visible, named, services, jobs] = await Promise.all([
    everything.guests(),
    everything.guestsOf(node),
    reader.guests(),
    guestNames(reader),
    everything.haServices(),
    everything.replicationJobs(),
  ]);
  const copied = new Set(jobs.filter(({ target, disabled }) => target === node && !disabled).map(({ guest }) => guest));
  const seen = new Set(visible.map(({ vmid }) => vmid));
  return {
    running: here.filter(({ status }) => status !== 'stopped'),
    stopped: here.filter(({ status }) => status === 'stopped'),
    copied: all.filter((guest) => guest.node !== node && copied.has(guest.vmid)),
    services: new Map(
      here.flatMap((guest) => {
        const service = serviceOf(guest, services);
        return service ? [[guest.vmid, service] as const] : [];
      }),
    ),
    named,
    sees: ({ vmid }) => seen.has(vmid),
  };
}

export const HIDDEN = 'Guests that you may not see';

/** A line for each guest. Those that the asker may not see share one, which says nothing of them but `ofHidden`. */
export function ofEach<T extends { readonly guest: Guest }>(
  all: readonly T[],
  { named, sees }: GuestsOn,
  say: (one: T) => string,
  ofHidden: string,
): readonly Fact[] {
  const visible = all.filter(({ guest }) => sees(guest));
  return [
    ...visible.map((one) => ({ label: named([one.guest]), value: say(one) })),
    ...(visible.length < all.length ? [{ label: HIDDEN, value: ofHidden }] : []),
  ];
}

/** Their last copy grows old while the node is away. */
export const copiesStop = ({ copied, named }: GuestsOn): readonly Fact[] =>
  copied.length === 0 ? [] : [{ label: 'Not replicated meanwhile', value: named(copied) }];
