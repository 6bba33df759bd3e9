import { z } from 'zod';
import type { Incident } from '../core/incident.ts';

/** This file reads from a failed node's news which of its guests a person has started elsewhere. */

export const guestFact = z.object({
  vmid: z.number(),
  type: z.enum(['lxc', 'qemu']).optional(),
  name: z.string().optional(),
});
const lossFact = z.object({
  basis: z.string(),
  lastSync: z.number().optional(),
  lastAlive: z.number().optional(),
  seconds: z.tuple([z.number(), z.number()]).nullable(),
});
const recoveredFact = z.array(
  guestFact.extend({ to: z.string(), dataLoss: lossFact.optional(), upAt: z.number().optional() }),
);
export type RecoveredGuest = z.output<typeof recoveredFact>[number];

export function recoveredGuestsOf({ news }: Pick<Incident, 'news'>): readonly RecoveredGuest[] {
  const fact = news.findLast(({ facts }) => Array.isArray(facts?.['recovered']))?.facts?.['recovered'];
  return recoveredFact.safeParse(fact).data ?? [];
}
