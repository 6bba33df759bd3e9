import { MINUTE } from '../basics/time-units.ts';
import type { NewsKind } from './news-kinds.ts';
import type { Severity } from './severity.ts';

/** Whatever says that a state is expected becomes this one kind of record. Times are epoch milliseconds. */

/** Everything that a subject names must match. */
export interface ExceptionSubject {
  readonly node?: string;
  readonly vmid?: number;
  /** A storage, or a Backup Server as `pbs:<name>`. */
  readonly storage?: string;
  readonly datastore?: string;
  readonly job?: string;
  /** One alert, by the keys of its members, which are the same when it comes back. */
  readonly alerts?: readonly string[];
  readonly kind?: NewsKind;
}

/** How bad one member of an alert was when somebody accepted it. */
export type AcceptedState = {
  readonly key: string;
  readonly kind: NewsKind;
  readonly severity: Severity;
  readonly parts: readonly string[];
  readonly guests: readonly { readonly vmid: number }[];
};

/** A node that went down in order has this many seconds to come back. */
export const LONGEST_REBOOT = 15 * MINUTE;

/** What monitoring knows of one node. These times are epoch seconds. */
export interface NodePresence {
  readonly name: string;
  readonly isAway: boolean;
  /** While it is away, when the other nodes last listed it as offline. */
  readonly missedAt?: number;
  readonly shutDownAt?: number;
  readonly backAt: number;
}

export interface Exception extends ExceptionSubject {
  readonly source: 'silence' | 'run' | 'shutdown' | 'usual-absence' | 'rule' | 'tag' | 'config';
  /** The id of the silence or the run. */
  readonly id?: string;
  /** The entry of `systems.ignore`. */
  readonly ignored?: string;
  readonly reason: string;
  readonly by?: string;
  readonly since?: number;
  readonly until?: number;
  readonly accepted?: readonly AcceptedState[];
  /** The id of an alert about a past event, which it closes. It covers nothing else. */
  readonly closes?: string;
  /** It covers nothing more severe, and nothing that began later. */
  readonly upTo?: Severity;
  readonly begunBy?: number;
  /** A run covers only these, which follow from the steps that it has taken. */
  readonly effects?: readonly (ExceptionSubject & Pick<Exception, 'upTo' | 'begunBy'>)[];
  /** The rest is filled in when it is read: the cluster's nodes, and for how many seconds its own is back (0 while away). */
  readonly allNodes?: readonly string[];
  readonly nodeBackFor?: number;
  /** The server of its storage, or the storages of its server. */
  readonly awayWith?: readonly Pick<ExceptionSubject, 'storage' | 'datastore'>[];
}

export interface Expectation {
  /** What is accepted allows green. What is only put off notifies nobody, but gets no tick. */
  readonly verdict: 'accepted' | 'put-off';
  readonly by: readonly [Exception, ...Exception[]];
}
