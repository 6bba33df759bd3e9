import { z } from 'zod';
import type { Incident } from '../core/incident.ts';

/** The guests of a failed node that a person started elsewhere, as its news tell of them. */

export const guestFact = z.object({
  vmid: z.number(),
  type: z.enum(['lxc', 'qemu']).optional(),
  name: z.string().optional(),
});
const lossFact = z
  .object({
    basis: z.string(),
    lastSync: z.number().optional(),
    lastAlive: z.number().optional(),
    seconds: z.tuple([z.number(), z.number()]).nullable(),
  })
  .transform(({ lastSync, lastAlive, ...loss }) => ({
    ...loss,
    ...(lastSync === undefined ? {} : { lastSync }),
    ...(lastAlive === undefined ? {} : { lastAlive }),
  }));
const recoveredFact = z.array(
  guestFact.extend({ to: z.string(), dataLoss: lossFact.optional(), upAt: z.number().optional() }),
);
export type Recovered = z.output<typeof recoveredFact>[number];

export function recoveredOf({ news }: Pick<Incident, 'news'>): readonly Recovered[] {
  const said = news.findLast(({ facts }) => Array.isArray(facts?.['recovered']))?.facts?.['recovered'];
  return recoveredFact.safeParse(said).data ?? [];
}
