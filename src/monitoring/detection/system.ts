import type { DetectedNews, DetectorWorld, News, NewsKind, Observation } from '../../core/alerts/news.ts';
import type { Advice, CardText } from '../../core/chat/card.ts';
import type { SystemName, SystemReport, SystemTrouble } from '../../core/systems/systems.ts';
import type { SystemQuery } from './system-query.ts';
import type { TroubleTiming } from './tracking.ts';

/**
 * One of the systems that guests stand on: what to ask, what to keep of the answers, and what they mean. It reads no
 * clock and makes no call. To add one, fill this interface in a folder of its own and list it in `index.ts`.
 */
export interface MonitoredSystem<M extends object = object> {
  readonly system: SystemName;
  readonly part?: SystemReport['part'];
  /** The title of its report. Its memory is stored under this name too. */
  readonly title: string;
  /** The kinds of news that open and end its alerts. */
  readonly kinds: { readonly bad: NewsKind; readonly ok: NewsKind };
  readonly initialMemory: M;
  /** What it needs besides what monitoring asks anyway. This is called at every poll, also with hundreds of nodes. */
  queries(memory: M, context: SystemContext): readonly SystemQuery[];
  readsEndpoint(endpoint: string): boolean;
  /** It also gets the answers of a node without quorum. */
  readonly seesWithoutQuorum?: boolean;
  /** Changes `memory` in place. An answer that fails or cannot be read leaves the last good one there. */
  record(memory: M, observation: Observation, context: SystemContext): void;
  /**
   * Runs after a poll that brought answers, and each minute. It returns undefined where the cluster has no such system.
   */
  assess(memory: M, context: SystemContext): SystemAssessment | undefined;
}

export interface SystemContext {
  /** The present, in epoch seconds. */
  readonly at: number;
  readonly world: DetectorWorld;
}

export interface SystemAssessment extends Omit<SystemReport, 'system' | 'part' | 'title' | 'troubles'> {
  /**
   * A trouble ends when it is no longer listed. It is posted again when its title, severity, next step or parts change.
   */
  readonly troubles: readonly DetectedTrouble[];
  /**
   * Whether an answer shows that the very thing of this key is there and healthy. Only then is its alert resolved.
   * Otherwise it ends as no longer seen. To keep an alert open while answers fail, keep it among `troubles`.
   */
  isHealthy(key: string): boolean;
  /** By key, other words for the end than `over` or "no longer seen": the thing was removed, or fixed in part. */
  readonly ended?: Readonly<Record<string, CardText>>;
  /** What is left to do after the end of this key. */
  lineAfterEnd?(key: string): CardText | undefined;
  /** What its alerts have been about. The end of one names the absent nodes among that. */
  readonly affected?: Readonly<Record<string, readonly string[]>>;
  /** Events that have no lasting state. They are posted as they are. */
  readonly news?: readonly DetectedNews[];
}

/** Unless it says otherwise, it needs the nodes of its trouble. */
export type TroubleAdvice = Omit<Advice, 'needs'> & Partial<Pick<Advice, 'needs'>>;

export interface DetectedTrouble
  extends Omit<SystemTrouble, 'since' | 'next'>,
    TroubleTiming,
    Pick<News, 'parts' | 'cause' | 'explainedBy' | 'offers' | 'picture'> {
  readonly next: TroubleAdvice;
  /** Lines to type on a node. They go with the advice. */
  readonly commands?: readonly string[];
  /** The kinds of its news, where they are not those of the system. */
  readonly kinds?: MonitoredSystem['kinds'];
  /** It is about more than its `nodes`, so a silence of one of them must not hide it. */
  readonly isWider?: boolean;
  /** What it is about in a few words, for a card that lists many: `bond0 on ovh1`. */
  readonly subject: string;
  /** The title of the card once it is resolved. */
  readonly over: CardText;
  /**
   * `wire`: a failed switch or line can cause it, so it shares a card with what began at the same time. `data`: data
   * cannot be used or is lost, which gets a card of its own and so needs a key of its own. Any other trouble shares a
   * card with those of its kind.
   */
  readonly nature?: 'wire' | 'data';
  /** Each node has its own alert about it, but those with this name that begin together have one cause. */
  readonly commonFault?: string;
  readonly facts?: DetectedNews['facts'];
}

/** Whether the thing of a trouble is proved healthy, and the words for its end if they are not the usual ones. */
export interface AlertEnd {
  readonly isHealthy: boolean;
  readonly says?: CardText;
  readonly line?: CardText;
}

export function assessEnds(byKey: ReadonlyMap<string, AlertEnd>) {
  const ended: Record<string, CardText> = {};
  for (const [key, { says }] of byKey) if (says) ended[key] = says;
  const lineAfterEnd = (key: string) => byKey.get(key)?.line;
  return { isHealthy: (key: string) => byKey.get(key)?.isHealthy ?? false, ended, lineAfterEnd };
}
