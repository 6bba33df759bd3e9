import type { Settings } from './guest-settings.ts';
import type { Guest } from './guests.ts';

export type GuestSpot = Pick<Guest, 'node' | 'type' | 'vmid'>;

/** Whichever guest has a number at this moment, as its node tells it. */
export interface GuestNow extends GuestSpot, Pick<Guest, 'name' | 'status' | 'lock'> {
  /** As in the guests of a plan. */
  readonly identity: string | undefined;
  readonly description: string;
  /** It is another one after each start. */
  readonly pid: number | undefined;
  /** Seconds. */
  readonly uptime: number | undefined;
  readonly settings: Settings;
}

/** What a run asks about its guests between its calls. Both throw Failed when nobody can tell. */
export interface GuestLookout {
  /** Looks where it is expected first, and then in the whole cluster. */
  now(expected: GuestSpot): Promise<GuestNow | undefined>;
  /** Whether a guest with this number was destroyed on that node since then, in epoch milliseconds. */
  wasDestroyed(spot: GuestSpot, since: number): Promise<boolean>;
}
