import { z } from 'zod';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { knownFindingSchema } from './compare.ts';

/** What the three schedules remember that look into guests. They share it, under `access-ended`. Times are epoch milliseconds. */

const { ended, afterStart, nightly } = ACCESS_SCHEDULES;

const closerSchema = z.enum([ended, afterStart, nightly]);
export type Closer = z.infer<typeof closerSchema>;

/** Who has to close an account that is open. */
const ownerSchema = z.enum([ended, afterStart, 'person']);
export type Owner = z.infer<typeof ownerSchema>;

/** The first and the last try since anything changed that could let one work. */
export const pauseSchema = z.object({ first: z.number(), last: z.number() });
export type Pause = z.infer<typeof pauseSchema>;

/** What a guest's alert shows, from `showAt` on. */
const problemSchema = z.object({
  showAt: z.number(),
  headline: z.string(),
  guest: z.object({ vmid: z.number(), type: z.enum(['lxc', 'qemu']), name: z.string() }),
  findings: z.array(knownFindingSchema),
  lines: z.array(z.string()),
  offers: z.array(z.object({ label: z.string(), command: z.string(), options: z.record(z.string(), z.string()) })),
});
export type AccessProblem = z.infer<typeof problemSchema>;

const guestCheckSchema = z.object({
  /** The guest was read after all that happened to grants up to then. */
  seenUntil: z.number().optional(),
  /** The accounts that have not been seen closed since. */
  owners: z.record(z.string(), ownerSchema).optional(),
  start: z.object({ node: z.string(), at: z.number(), isChecked: z.boolean() }).optional(),
  mac: z.string().optional(),
  /** The last try to read it, and whether that failed. */
  triedAt: z.number().optional(),
  isUnread: z.boolean().optional(),
  /** Stands for the verdict on its sighting at that time. */
  verdict: z.string().optional(),
  pause: pauseSchema.optional(),
  /** The schedules that have something to close, those of them that have asked since the last pause, and under what conditions. */
  closers: z.array(closerSchema).optional(),
  hadTurn: z.array(closerSchema).optional(),
  under: z.string().optional(),
  /** The requests whose result has not been read yet, and what is to be posted if they work. */
  asked: z
    .object({
      at: z.number(),
      requests: z.array(z.string()),
      cameBack: z.array(z.string()),
      disabled: z.array(z.string()),
    })
    .optional(),
  whyNotClosed: z.string().optional(),
  problem: problemSchema.optional(),
  /** It is not listed, and the bot asks whether it is gone. */
  absence: pauseSchema.optional(),
});
export type GuestAccessCheck = z.infer<typeof guestCheckSchema>;

export const accessMemorySchema = z.object({
  /** The first round. An account whose grant ended earlier may be in use, so it stays open until a person closes it. */
  since: z.number().optional(),
  /** It counts for the guests that have none of their own. */
  seenUntil: z.number(),
  guests: z.record(z.string(), guestCheckSchema),
  /** The keys of open notices from before the alert existed. */
  notices: z.array(z.string()).optional(),
});
export type AccessMemory = z.infer<typeof accessMemorySchema> & { since: number };
