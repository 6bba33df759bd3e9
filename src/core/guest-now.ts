import type { Settings } from './guest-settings.ts';
import type { Guest } from './guests.ts';

export type GuestSpot = Pick<Guest, 'node' | 'type' | 'vmid'>;

/** The guest that has a given vmid at this moment, as its node reports it. */
export interface GuestNow extends GuestSpot, Pick<Guest, 'name' | 'status' | 'lock'> {
  /** It tells this guest from another with the same vmid, as in the guests of a plan. */
  readonly identity: string | undefined;
  readonly description: string;
  /** It changes with each start. */
  readonly pid: number | undefined;
  /** Seconds. */
  readonly uptime: number | undefined;
  readonly settings: Settings;
}

/** What a run asks about its guests between its calls. Both methods throw Failed if the answer cannot be known. */
export interface GuestLookout {
  /** Searches the expected node first, and then the whole cluster. */
  now(expected: GuestSpot): Promise<GuestNow | undefined>;
  /** Whether a guest with this vmid was destroyed on that node after `since`, which is in epoch milliseconds. */
  wasDestroyed(location: GuestSpot, since: number): Promise<boolean>;
}
