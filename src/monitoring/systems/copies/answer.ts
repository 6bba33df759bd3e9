import { z } from 'zod';

/** Describes what a machine answers to the question `copies`. Times are epoch seconds. */

const name = z.string().min(1).max(400);

export interface SnapshotStamp {
  readonly guid: string;
  readonly at: number;
}

/**
 * A series is `GUID@TIME GUID@TIME`, the newest first. The node program writes and reads one text much faster than a
 * list.
 */
const series = z
  .string()
  .regex(/^(\d{1,20}@\d{1,11}( |$))*$/)
  .transform((text): SnapshotStamp[] =>
    // Both groups of the pattern take part in every match.
    [...text.matchAll(/(\d+)@(\d+)/g)].map(([, guid, at]) => ({ guid: guid!, at: Number(at) })),
  );

const dataset = z.object({
  name,
  /** Its own guid, which is another one when it was destroyed and made again. */
  id: name,
  /** Its snapshots, by their name without the digits. */
  series: z.record(z.string(), series),
  /** The rest is reported only for what a guest uses. This is the guid of its newest snapshot. */
  newest: name.optional(),
  /** Nothing was written since that snapshot. */
  unchanged: z.boolean().optional(),
  /** The guids of more snapshots, with blanks between them. */
  older: z.string().optional(),
});

const disk = z.object({
  key: z.string().regex(/^[a-z]+\d{0,3}$/),
  source: name,
  dataset: name.optional(),
  mountpoint: name.optional(),
  excluded: z.boolean().optional(),
});

export const copiesAnswer = z.object({
  /** The ranges of guests that this machine may report on. */
  vmids: z.array(z.tuple([z.number(), z.number()])),
  /** Pools that cannot be read. */
  suspended: z.array(name),
  guests: z.array(z.object({ vmid: z.int(), disks: z.array(disk) })),
  datasets: z.array(dataset),
});

export type CopiesAnswer = z.output<typeof copiesAnswer>;
export type ReportedDataset = z.output<typeof dataset>;
export type ReportedDisk = z.output<typeof disk>;

export const poolOfDatasetName = (dataset: string): string => dataset.replace(/\/.*/s, '');
