/** What a running guest has moved between two of monitoring's polls. A rate is missing where Proxmox has no total. */
export interface GuestTraffic {
  readonly vmid: number;
  /** Bytes a second, read and written together. */
  readonly disk?: number | undefined;
  /** Bytes a second, in and out together. */
  readonly network?: number | undefined;
  /** The seconds between the two readings. */
  readonly seconds: number;
  /** When the later one was seen, in epoch seconds. */
  readonly at: number;
}
