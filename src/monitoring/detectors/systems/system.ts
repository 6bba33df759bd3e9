import type { DetectorWorld, News, NewsKind, Observation } from '../../../core/news.ts';
import type { NodeQuestions, SystemName, SystemReport, SystemTrouble } from '../../../core/systems.ts';
import type { MarkedParts } from './of-guest.ts';

/** One of the systems that guests stand on: what to ask, what to keep of the answers, and what they mean. No clock, no wire. */
export interface System<M extends object = object> {
  readonly system: SystemName;
  /** Also the name of its memory. */
  readonly title: string;
  readonly kinds: { readonly bad: NewsKind; readonly ok: NewsKind };
  readonly blank: M;
  /** Besides what monitoring asks anyway (`endpoints.ts`). Called at every look, also with hundreds of nodes. */
  asks(memory: M, scene: Scene): readonly Ask[];
  wants(endpoint: string): boolean;
  /** Sees also what a node without quorum answers. */
  readonly frozen?: boolean;
  /** Changes `memory` in place. An answer that fails or cannot be read leaves the last good one there. */
  see(memory: M, observation: Observation, scene: Scene): void;
  /** After a look that brought answers, and each minute. Undefined: there is none here, or no more. */
  judge(memory: M, scene: Scene): Judged | undefined;
}

export interface Scene {
  /** Epoch seconds. */
  readonly at: number;
  readonly world: DetectorWorld;
}

/** Due `every` seconds after it was last asked; at once if it was not among those of the look before. */
export interface Ask {
  readonly endpoint: string;
  readonly every: number;
  /** Of a question to the program on a node. */
  readonly fields?: NodeQuestions[string];
}

export interface Judged
  extends Omit<SystemReport, 'system' | 'title' | 'troubles' | 'marks' | keyof MarkedParts>,
    MarkedParts {
  /** One that is no longer among them ends. It is told again when its title, severity, next step or parts change. */
  readonly troubles: readonly Trouble[];
  /**
   * Whether an answer shows that the very thing of this key is there and well. Only then is its alert resolved.
   * Otherwise it ends as no longer seen. To keep an alert open while answers fail, keep it among `troubles`.
   */
  isWell(key: string): boolean;
  /** By key, other words for the end than `over` or "no longer seen": the thing was removed, or mended in part. */
  readonly ended?: Readonly<Record<string, string>>;
  /** What only happens, and is posted as it is. */
  readonly news?: readonly Omit<News, 'cluster'>[];
}

export interface Trouble
  extends Omit<SystemTrouble, 'since'>,
    Pick<News, 'parts' | 'cause' | 'explainedBy' | 'offers' | 'picture'> {
  /** It is given where they are not those of the system. */
  readonly kinds?: System['kinds'];
  /** Where the system itself knows it; else it is when it was first seen. */
  readonly since?: number;
  /** Of the answer that shows it: one that only grows old ripens no alert. */
  readonly seenAt: number;
  /** Seconds that it must last before it is posted. `shown`: another alert tells of it, or of its cause. */
  readonly after: number | 'shown';
  /** A node that is away explains it: it waits up to so many seconds in all, for that node and its start. */
  readonly excusedFor?: number;
  /** It is about more than its `nodes`, so that a silence of one of them must not hide it. */
  readonly isWider?: boolean;
  /** In a few words, for a card of many: `bond0 on ovh1`. */
  readonly subject: string;
  /** The title of its end. */
  readonly over: string;
  /**
   * wire: a dead switch or line can do that, and what begins with it shares its card. data: they stand still or are lost,
   * which has a card of its own, and so a key of its own. Else it shares one with its kind.
   */
  readonly nature?: 'wire' | 'data';
  readonly facts?: News['facts'];
}
