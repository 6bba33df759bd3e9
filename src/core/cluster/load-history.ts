/** The load of a guest or node over time, as Proxmox records it. */

export const HISTORY_PERIODS = ['hour', 'day', 'week', 'month'] as const;
export type HistoryPeriod = (typeof HISTORY_PERIODS)[number];

/** The averages of one stretch of time. A value is missing where nothing was recorded, as while a guest was stopped. */
export interface LoadSample {
  /** Epoch seconds. */
  readonly at: number;
  /** A fraction of all its cores. */
  readonly cpu?: number;
  readonly cores?: number;
  /** The fraction of their time that the processors of a node wait for disks. */
  readonly ioDelay?: number;
  /** These four are bytes. The disk is the root disk, and is unknown for a VM. */
  readonly memoryUsed?: number;
  readonly memoryTotal?: number;
  readonly diskUsed?: number;
  readonly diskTotal?: number;
  /** These four are bytes a second. Proxmox records no reads and writes of a node. */
  readonly diskRead?: number;
  readonly diskWritten?: number;
  readonly networkIn?: number;
  readonly networkOut?: number;
}
