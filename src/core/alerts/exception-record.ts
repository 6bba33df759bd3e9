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
  /**
   * A subject was typed, or the button was pressed for this one time or for what happens regularly. Earlier releases stored
   * nothing from here on. They ignore these fields in a state, but could not read a silence that had new ones itself.
   */
  readonly declared?: 'typed' | 'once' | 'regular';
  /** The id of the alert in which the person saw it, and after its end for how many seconds the problem lasted. */
  readonly alert?: string;
  readonly lasted?: number;
  readonly cause?: string;
  /** Only the absence of a node has this. Its `guests` are then those that ran there. */
  readonly isOrderly?: boolean;
  readonly alwaysTold?: readonly string[];
};

/** The very problem that the person saw still lasts. */
export const isOngoing = ({ alert, lasted }: AcceptedState): boolean => alert !== undefined && lasted === undefined;
/** It was accepted for one time, which is over. */
export const isSpent = ({ declared, lasted }: AcceptedState): boolean => declared === 'once' && lasted !== undefined;
export const endsWithItsProblem = ({ accepted = [] }: Pick<Exception, 'accepted'>): boolean =>
  accepted.length > 0 && accepted.every(({ declared }) => declared === 'once');

/** How a node that is away has gone, and the guests that ran on it until then. */
export interface Absence {
  readonly node: string;
  readonly isOrderly: boolean;
  readonly guests: readonly { readonly vmid: number }[];
}

/** A node that went down in order has this many seconds to come back. */
export const LONGEST_REBOOT = 15 * MINUTE;

/** What monitoring knows of one node. These times are epoch seconds. */
export interface NodePresence {
  readonly name: string;
  readonly isAway: boolean;
  /** While it is away, when the other nodes last listed it as offline. */
  readonly missedAt?: number;
  /** When monitoring noticed its latest shutdown, and when that had stopped or moved its guests. */
  readonly shutdownSeenAt?: number;
  readonly shutDownAt?: number;
  readonly backAt: number;
  /** While it is away, the guests that ran on it until then. */
  readonly guests?: Absence['guests'];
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
  readonly absences?: readonly Absence[];
  readonly readAt?: number;
  readonly nodeBackFor?: number;
  /** The server of its storage, or the storages of its server. */
  readonly awayWith?: readonly Pick<ExceptionSubject, 'storage' | 'datastore'>[];
}

export interface Expectation {
  /** What is accepted allows green. What is only put off notifies nobody, but gets no tick. */
  readonly verdict: 'accepted' | 'put-off';
  readonly by: readonly [Exception, ...Exception[]];
}
