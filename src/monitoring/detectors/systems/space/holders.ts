import { z } from 'zod';
import type { DetectorWorld, Observation } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import { guestName } from '../../guest-names.ts';

/** What takes the space, as the program on a node tells it. Of folders it knows only a fixed list, such as /var/log. */

const bytes = z.number().nonnegative();
const named = z.array(z.object({ name: z.string().max(200), bytes })).max(20);

const facts = z.object({
  pools: z.array(
    z.object({ name: z.string(), snapshots: bytes, guests: z.array(z.object({ vmid: z.int(), bytes })), sets: named }),
  ),
  root: named,
  containers: z.array(z.object({ vmid: z.int(), folders: named })),
});

/** It has no facts where the node could not say. */
export type Holders = { readonly at: number } & Partial<z.output<typeof facts>>;

export const holdersOf = ({ at, status, data }: Observation): Holders => ({
  at,
  ...(status === 200 ? facts.safeParse(data).data : {}),
});

/** What was measured half a day ago no longer says what takes the space. */
export function recentHolders(
  byNode: Record<string, Holders>,
  node: string | undefined,
  at: number,
): Holders | undefined {
  const holders = node === undefined ? undefined : byNode[node];
  return holders && at - holders.at < 12 * 3600 ? holders : undefined;
}

const NAMED = 3;
/** What takes less than this part of the used space explains nothing. */
const WORTH_NAMING = 0.05;

function largest(says: string, all: z.output<typeof named>, used: number): string[] {
  const some = all.filter((one) => one.bytes >= WORTH_NAMING * used).sort((a, b) => b.bytes - a.bytes);
  const names = some.slice(0, NAMED).map((one) => `${one.name} (${size(one.bytes)})`);
  return names.length > 0 ? [`${says}: ${names.join(', ')}.`] : [];
}

/** The guests have a line of their own, which is left out for people who may not see one of them. */
export function poolHolders(holders: Holders | undefined, pool: string, world: DetectorWorld): string[] {
  const found = holders?.pools?.find(({ name }) => name === pool);
  if (!found) return [];
  const guests = found.guests.map(({ vmid, bytes }) => ({ name: guestName(world.guests[vmid] ?? { vmid }), bytes }));
  const used = [...guests, ...found.sets].reduce((sum, one) => sum + one.bytes, 0);
  return [
    ...largest('Largest guests', guests, used),
    ...largest('Largest data sets that belong to no guest', found.sets, used),
    ...(found.snapshots > WORTH_NAMING * used ? [`Snapshots hold ${size(found.snapshots)}.`] : []),
  ];
}

export const rootHolders = (holders: Holders | undefined, used: number): string[] =>
  largest('Large folders', holders?.root ?? [], used);

export const containerHolders = (holders: Holders | undefined, vmid: number, used: number): string[] =>
  largest('Large folders', holders?.containers?.find((one) => one.vmid === vmid)?.folders ?? [], used);
