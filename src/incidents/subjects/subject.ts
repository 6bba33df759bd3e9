import type { Incident } from '../../core/alerts/incident.ts';
import type { NodeOrders } from '../../core/alerts/keep-off.ts';
import type { News } from '../../core/alerts/news.ts';
import type { Outcome } from '../../core/alerts/outcome.ts';
import type { Card, CardText, CommandOffer } from '../../core/chat/card.ts';
import type { RequestAtWork } from '../requests-at-work.ts';
import type { SpareRecovery } from '../spare-offers.ts';

export interface AlertCardContext {
  readonly zone: string;
  readonly nameOf: (person: string) => string;
  readonly now: number;
  /** These nodes must stay off, whatever this card would advise. */
  readonly orders?: NodeOrders;
  /** The alert of the cluster's open outage. */
  readonly outage?: Incident;
  /** These requests are at work, so no button offers what they do. */
  readonly requests?: readonly RequestAtWork[];
  /** The one among them that has taken over the next step of this alert. */
  readonly handledBy?: RequestAtWork;
  /** These requests have restored guests of this cluster on a spare, while it did not answer. */
  readonly spareRecoveries?: readonly SpareRecovery[];
  /** Whether a request for the guests of the alert's node would leave out all that are down. */
  readonly isRecoveryRefused?: () => boolean;
  /** Returns the time of a guest's last successful backup in epoch seconds, or undefined if that is unknown. */
  readonly lastBackupAt?: (vmid: number) => number | undefined;
  readonly readOutcomes?: () => readonly Outcome[];
  readonly checkedForReceives?: readonly string[];
  /** It is false once monitoring has seen the guest without the lock that it had at that time, in epoch seconds. */
  readonly mayHaveLock?: (vmid: number, lock: string, at: number) => boolean;
  readonly nodeOfGuest?: (vmid: number) => string | undefined;
  /** Returns the buttons that the site's config gives these open problems. */
  readonly siteOffers?: (open: readonly News[]) => readonly CommandOffer[];
}

export type AlertBody = Pick<Card, 'title' | 'lines' | 'table' | 'code' | 'details' | 'picture'>;

/** What the alerts of one subject add to the general grouping and card. Each function is asked about every alert. */
export interface AlertSubject {
  /** Notes that the subject files itself, also in an alert that has ended. `file` returns the alert if it changes. */
  readonly notes?: { owns(news: News): boolean; file(known: readonly Incident[], note: News): Incident | undefined };
  /** The alert from which a new problem follows, and which it therefore joins. */
  findCause?(known: readonly Incident[], news: News): Incident | undefined;
  /** What tells news apart whose words are the same. */
  observationOf?(news: News): string | undefined;
  /** What keeps news from replacing earlier ones of the same kind and key. */
  topicOf?(news: News): string | undefined;
  staysInHistory?(news: News): boolean;

  /** Takes the place of the general body. */
  ownBody?(incident: Incident, scene: AlertCardContext): AlertBody | undefined;
  shownMembers?(members: readonly News[], incident: Incident, scene: AlertCardContext): readonly News[];
  /** Adapts the body of an alert with a single problem. */
  wrapBody?(usual: BodyOfProblem, incident: Incident, scene: AlertCardContext): BodyOfProblem;
  linesBeforeAdvice?(incident: Incident, scene: AlertCardContext): readonly CardText[];
  /** Keeps a resolved alert from turning green. */
  hasWorkLeft?(incident: Incident): boolean;
}

/** While the alert is open, `lines` take the place of those of the news. */
export type BodyOfProblem = (news: News, lines?: News['lines']) => AlertBody;
