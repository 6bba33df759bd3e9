import type { Config } from '../config/schema.ts';
import type { Clock } from '../core/clock.ts';
import type { ClusterConnection } from '../core/cluster.ts';
import type { KubernetesConnection } from '../core/kubernetes.ts';
import type { Log } from '../core/log.ts';
import type { News } from '../core/news.ts';
import type { NodeReader } from '../core/nodes.ts';
import type { PbsConnection } from '../core/pbs.ts';
import type { Store } from '../core/store.ts';
import type { AskAddress } from '../core/web.ts';
import type { LinkView } from './node-links.ts';

export interface PollerParts {
  readonly config: Config;
  readonly clusters: ReadonlyMap<string, ClusterConnection>;
  readonly pbs: ReadonlyMap<string, PbsConnection>;
  /** By cluster, where its nodes can be asked over SSH. */
  readonly nodes?: ReadonlyMap<string, LinkView & Pick<NodeReader, 'systemFacts'>>;
  /** By cluster. */
  readonly kubernetes?: ReadonlyMap<string, KubernetesConnection>;
  readonly askAddress?: AskAddress;
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  /** Must bear the same news twice; resolves when they are kept. None: the cluster was looked at. */
  readonly onNews: (cluster: string, news: readonly News[]) => Promise<void>;
  /** The journal is out of reach or another process leads. */
  readonly onBroken: (error: unknown) => void;
}

export interface PollCounts {
  /** Looks, and those that got no answer at all. */
  looks: number;
  missed: number;
  /** Epoch milliseconds of the last look that got an answer. */
  seenAt: number;
  /** Milliseconds that the last look came late. */
  lag: number;
  /** Answers that broke a watcher: a defect of ours. */
  broken: number;
  news: number;
}
