import type { GuestSetup, GuestType } from '../cluster/guests.ts';
import { connectedCards } from '../network/network-cards.ts';
import type { StandbyConfig } from '../recovery/sent-copy.ts';

/**
 * Guests of two clusters with the same number, type and MAC address are twins: copies of one guest, as after a restore on
 * a spare. This is what monitoring keeps of each cluster to tell them apart. Times are epoch seconds.
 */

export interface GuestRun {
  /** When the guest started, by its uptime. */
  readonly from: number;
  /** When monitoring first saw this run. */
  readonly seenAt: number;
  /** When it was last seen running. A run that lasts has none. */
  until?: number;
  /** When it was first seen to have ended. That is much later if the bot was off. */
  endSeenAt?: number;
  /** The guest was out of sight, and has turned out to be still running. */
  readonly wasUnseen?: true;
  /** It is the first run since the guest was created or restored. */
  isFirst?: true;
  /** When the restore before a first run began. It is written here once a later restore takes its place. */
  restoredAt?: number;
}

export interface NetworkMarks {
  /** In lower case. */
  readonly macs: readonly string[];
  /** Those of the cards that are plugged in. */
  readonly connectedMacs: readonly string[];
}

export interface GuestHistory {
  readonly type: GuestType;
  name: string;
  node: string;
  /** The cluster did not have it before this time. It is 0 for a guest that is older than its history. */
  readonly absentUntil: number;
  restoredAt?: number;
  /** When it was last started as a standby, which counts as a restore. */
  tookOverAt?: number;
  goneAt?: number;
  /** Oldest first. */
  runs: GuestRun[];
  /** Runs before this time were dropped. */
  runsSince?: number;
  /** It ran when its node or cluster last answered. */
  isUnseen?: true;
  /** It is undefined until its config has been read. */
  network?: NetworkMarks & { readonly readAt: number };
  /** The configs outside this cluster that name ZFS copies of its disks. */
  standbys?: readonly KnownStandby[] | undefined;
}

export interface KnownStandby extends Pick<StandbyConfig, 'cluster' | 'node' | 'vmid' | 'sentAt'> {
  readonly volumes: readonly string[];
  readonly isNewerThanBackups: boolean;
}

/** A backup task of the cluster. Without `vmid` it was for several guests. */
export interface BackupWindow {
  readonly from: number;
  readonly until?: number | undefined;
  readonly vmid?: number | undefined;
}

export interface ClusterHistory {
  /** When the bot first looked for twins in this cluster. */
  readonly since: number;
  /** When its guests were last listed. */
  readonly listedAt: number;
  /** It changes whenever a guest comes or goes, or gets other MAC addresses. */
  readonly edition: number;
  readonly guests: Readonly<Record<number, Readonly<GuestHistory>>>;
  readonly backupWindows: readonly BackupWindow[];
  /** The windows before this time are not all known. */
  readonly windowsSince: number;
  /** By the other cluster, the twins that this one has an alert about. */
  readonly reported: Readonly<Record<string, readonly number[]>>;
}

/** It is undefined for a cluster that monitoring has not seen, and on a site with one cluster. */
export type HistoryOf = (cluster: string) => ClusterHistory | undefined;

export const currentRun = ({ runs }: Readonly<GuestHistory>): GuestRun | undefined =>
  runs.at(-1)?.until === undefined ? runs.at(-1) : undefined;

type Restores = Readonly<Pick<GuestHistory, 'absentUntil' | 'restoredAt'>>;

/** Only a restore or a copy makes a twin, so its arrival stands in for a task that monitoring has missed. */
export const lastRestoreOf = ({ absentUntil, restoredAt = 0 }: Restores, until = Infinity): number | undefined =>
  Math.max(0, ...[absentUntil, restoredAt].filter((at) => at <= until)) || undefined;

/** When the guest was restored for this run. It is undefined if the run went on with the data of an earlier one. */
export const restoreBefore = (run: GuestRun, guest: Restores): number | undefined =>
  run.isFirst && (run.restoredAt ?? lastRestoreOf(guest, run.seenAt));

export function networkMarksOf(setup: Pick<GuestSetup, 'networks'>): NetworkMarks {
  const macsOf = (cards: GuestSetup['networks']) => cards.flatMap(({ mac }) => mac?.toLowerCase() ?? []);
  return { macs: macsOf(setup.networks), connectedMacs: macsOf(connectedCards(setup)) };
}

export const haveCommonMac = (one: readonly string[], other: readonly string[]): boolean =>
  one.some((mac) => other.includes(mac));

type Identity = Pick<GuestHistory, 'type' | 'name'> & { readonly network?: Pick<NetworkMarks, 'macs'> | undefined };

/**
 * For two guests with one number. A dead host cannot be asked for a MAC address, so the name then stands in, if their
 * clusters share a backup storage.
 */
export function mayBeTwins(one: Identity, other: Identity, shareBackups: boolean): boolean {
  if (one.type !== other.type) return false;
  if (one.network && other.network) return haveCommonMac(one.network.macs, other.network.macs);
  return shareBackups && one.name.toLowerCase() === other.name.toLowerCase();
}
