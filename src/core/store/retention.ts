import { DAY, toMs } from '../basics/time-units.ts';

/** How long deliveries are remembered, so that repeats are ignored. No platform repeats one for longer than some hours. */
export const DELIVERIES_KEPT_MS = toMs(7 * DAY);
/** How long resolved incidents are listed. */
export const INCIDENTS_KEPT_MS = toMs(90 * DAY);
/** Finished requests are kept with their plans and steps for those who ask what was done a year ago. The audit is never deleted. */
export const REQUESTS_KEPT_MS = toMs(400 * DAY);
