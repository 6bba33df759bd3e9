import type { Json } from '../../../core/plan.ts';

/** What is kept of backup servers. Plain JSON; times are epoch seconds. */

export type Work = 'verify' | 'prune' | 'gc' | 'sync' | 'tape-backup';

/** One thing that works or fails by itself. */
export interface Job {
  readonly server: string;
  readonly datastore: string;
  readonly work: Work;
  /** What tells it from the others of its datastore. Empty where there is only one, as of garbage collection. */
  readonly id: string;
  /** It was started by hand or by a client, so that it may never run again. */
  readonly isUnscheduled?: true;
}

/** One run of a job, from its task or from its mail. */
export interface Run extends Job {
  readonly good: boolean;
  /** Done, but not all is well. */
  readonly doubtful?: boolean;
  readonly at: number;
  readonly startedAt?: number;
  /** Absent in a mail. */
  readonly upid?: string;
  readonly reason?: string;
  /** Prune jobs of one namespace have the same id in the list of tasks. Only their logs and mails have their names. */
  readonly name?: string;
  /** Of a verification that found damage: the damaged backups, so far as they are named. */
  readonly damaged?: readonly string[];
  /** The verification after an upload names its backup without the namespace. */
  readonly lacksNamespace?: boolean;
  /** A new backup that passed the verification after its upload, which skips nothing. */
  readonly passed?: string;
  readonly facts: { readonly [name: string]: Json };
}

export interface Damage {
  /** As the server names them: `ns/office/vm/101/2026-12-01T01:00:00Z`. */
  backups: string[];
  /**
   * Runs that found damage and have not said where, each by its UPID or by the backup that it named without a namespace,
   * and the namespaces that were searched for it since.
   */
  unnamed: string[];
  searched: string[];
  /** Backups that were found after the first ones. */
  later: string[];
  /** Backups that passed a later verification, and those that are no longer listed. */
  passed: string[];
  gone: string[];
}

/** An open alert. */
export interface Trouble {
  readonly incident: string;
  /** The newest run that failed. */
  run: Run;
  /** The job itself does not work. The next good run ends that, but says nothing of `damage`. */
  isFailing: boolean;
  /** Those that fail, of the jobs that share the id. */
  names: string[];
  damage?: Damage;
  /** The gist of why it fails now, once that is no longer why it failed at first. */
  newReason?: string;
  /** `to offsite/mirror`, and the groups that were not synced. */
  way?: string;
  groups?: readonly string[];
}

export interface PbsMemory {
  /** UPIDs that were told, and when they began. */
  told: Record<string, number>;
  /** By `pbs:<server>`: the end of the newest task seen. */
  newest: Record<string, number>;
  /** Incidents of earlier releases that are still open, one for each datastore and work. */
  open: string[];
  /** The latest runs, since each may come both as a task and as a mail. */
  heard: { key: string; at: number; good: boolean; server?: string; isMail?: boolean }[];
  troubles?: Trouble[];
  /** By job: when it last worked. */
  worked?: Record<string, number>;
  /** By UPID: runs whose log says more, until it was read or refused. */
  unread?: Record<string, Run>;
  /** By server and endpoint: when it was last answered, for so long as it is not asked again. */
  answered?: Record<string, number>;
  /** By server and datastore, while it has damage. Empty: they could not be read. */
  namespaces?: Record<string, string[]>;
}

/** The same with the fields that earlier releases did not keep. */
export type Kept = Required<PbsMemory>;

export function kept(memory: PbsMemory): Kept {
  memory.troubles ??= [];
  memory.worked ??= {};
  memory.unread ??= {};
  memory.answered ??= {};
  memory.namespaces ??= {};
  return memory as Kept;
}

/** Seconds for which a run is remembered. */
export const KEPT = 8 * 86_400;

type Place = Pick<Job, 'server' | 'datastore'>;

export const placeOf = ({ server, datastore }: Place): string => `${server}/${datastore}`;

export const keyOf = (job: Job): string => `pbs/${placeOf(job)}/${job.work}${job.id && `/${job.id}`}`;

export const troublesIn = ({ troubles }: Kept, place: Place): Trouble[] =>
  troubles.filter(({ run }) => placeOf(run) === placeOf(place));
