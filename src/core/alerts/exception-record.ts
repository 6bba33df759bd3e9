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
export interface AcceptedState {
  readonly key: string;
  readonly kind: NewsKind;
  readonly severity: Severity;
  readonly parts: readonly string[];
  readonly guests: readonly { readonly vmid: number }[];
}

/** What decides the consequences of an absent node. */
export interface NodePresence {
  readonly all: readonly string[];
  /** These are away, or have only just come back. */
  readonly away: readonly string[];
  /** HA resets these when they lose quorum. */
  readonly withHa: readonly string[];
}

export interface Exception extends ExceptionSubject {
  readonly source: 'silence' | 'run' | 'shutdown' | 'usual-absence' | 'rule' | 'tag' | 'config';
  /** The id of the silence or the run. */
  readonly id?: string;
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
  /** These two are filled in when it is read. `awayWith` has the server of its storage, or the storages of its server. */
  readonly nodes?: NodePresence;
  readonly awayWith?: readonly Pick<ExceptionSubject, 'storage' | 'datastore'>[];
}

export interface Expectation {
  /** What is accepted allows green. What is only put off notifies nobody, but gets no tick. */
  readonly verdict: 'accepted' | 'put-off';
  readonly by: readonly [Exception, ...Exception[]];
}
