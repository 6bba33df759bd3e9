import type { GuestSettings } from './guest-settings.ts';
import type { Guest } from './guests.ts';

export type GuestLocation = Pick<Guest, 'node' | 'type' | 'vmid'>;

/** The guest that has a given vmid at this moment, as its node reports it. */
export interface CurrentGuest extends GuestLocation, Pick<Guest, 'name' | 'status' | 'lock' | 'pveIdentity'> {
  /** It tells this guest from another with the same vmid, as in the guests of a plan. */
  readonly identity: string | undefined;
  readonly description: string;
  /** It changes with each start. */
  readonly pid: number | undefined;
  /** Seconds. */
  readonly uptime: number | undefined;
  readonly settings: GuestSettings;
}

/** What a run asks about its guests between its calls. All methods throw Failed if the answer cannot be known. */
export interface GuestLookup {
  /** Searches the expected node first, and then the whole cluster. */
  find(expected: GuestLocation): Promise<CurrentGuest | undefined>;
  /** The node that has the guest's config, even if that node is off. */
  nodeOf(vmid: number): Promise<string | undefined>;
  /** Whether a guest with this vmid was destroyed on that node after `since`, which is in epoch milliseconds. */
  wasDestroyed(location: GuestLocation, since: number): Promise<boolean>;
  /** The UPID of the guest's newest start on that node after `since`, unless that start failed. */
  lastStart(location: GuestLocation, since: number): Promise<string | undefined>;
  /** Whether the guest has the lock of a backup although none runs, as after a backup that was killed. */
  hasLeftBackupLock(location: GuestLocation): Promise<boolean>;
  /** Of these vmids, those that the list of the cluster still shows with another name or state than their nodes do. */
  findOutdatedInList(vmids: readonly number[]): Promise<readonly number[]>;
}
