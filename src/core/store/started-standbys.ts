import { z } from 'zod';

/** `recover` has started a standby, whose start then counts as that of a restored guest. The key is `<cluster>/<vmid>`. */
export const STARTED_STANDBY_RECORDS = 'started-standbys';

export const startedStandbySchema = z.object({
  cluster: z.string(),
  vmid: z.number(),
  /** Its disks that the sender writes to, as its config names them. */
  volumes: z.array(z.string()).readonly(),
  /** When the lost cluster last answered, in epoch seconds. */
  lastSeenAt: z.number(),
});
export type StartedStandby = z.infer<typeof startedStandbySchema>;
