import { z } from 'zod';
import { type KeptRecords, readRecords } from './kept-records.ts';

/**
 * A guest's config was set aside under another name, so that a backup could be restored under its number. The disks that
 * it names are kept, and may hold the newest data. The key is `<cluster>/<vmid>/<digest>`.
 */
export const SET_ASIDE_RECORDS = 'set-aside';

export const setAsideSchema = z.strictObject({
  cluster: z.string(),
  vmid: z.number(),
  type: z.enum(['lxc', 'qemu']),
  name: z.string(),
  /** The node that has the kept config and its disks. */
  node: z.string(),
  /** The node program knows the kept config by this. */
  digest: z.string(),
  mac: z.string().optional(),
  /** Its fixed addresses, without their prefixes. */
  addresses: z.array(z.string()).readonly(),
  /** The volids of its disks. One may be gone, and its name given to a later disk: see `keptVolumes`. */
  volumes: z.array(z.string()).readonly(),
  /** The guest ran on these disks until then, in epoch seconds. */
  until: z.number(),
  /** Its restore has not ended. If no guest has the number, the guest is neither destroyed nor new. */
  isNumberHeld: z.boolean(),
});
export type SetAside = z.infer<typeof setAsideSchema>;

export const setAsideKey = ({ cluster, vmid, digest }: Pick<SetAside, 'cluster' | 'vmid' | 'digest'>): string =>
  `${cluster}/${vmid}/${digest}`;

/** Lists the records of a cluster, the newest first. */
export async function readSetAside(kept: Pick<KeptRecords, 'entries'>, cluster: string): Promise<readonly SetAside[]> {
  const all = await readRecords(kept, SET_ASIDE_RECORDS, setAsideSchema);
  return all.filter((record) => record.cluster === cluster).sort((a, b) => b.until - a.until);
}
