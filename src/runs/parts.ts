import type { Clock } from '../core/clock.ts';
import type { ClusterConnection } from '../core/cluster.ts';
import type { Failure } from '../core/failure.ts';
import type { Log } from '../core/log.ts';
import type { SshConnection } from '../core/nodes.ts';
import type { OffNode } from '../core/plan.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Store, StoredStep } from '../core/store.ts';

/** What the runner asks of the rest before the first step, and tells it while it goes. */
export interface RunnerSide {
  /** Plans again, checks guards and votes once more. A failure ends the request with nothing changed; `superseded` means a new card was made; `waiting`: votes fell away. */
  lastCheck(
    request: RequestRecord,
  ): Promise<
    | { readonly go: true }
    | { readonly go: false; readonly failure?: Failure; readonly became?: 'superseded' | 'waiting' }
  >;
  /** Something people see has changed. */
  changed(id: string, log?: string): Promise<void>;
  /** A step or an undo ended. */
  stepEnded(request: RequestRecord, step: StoredStep, log: readonly string[]): Promise<void>;
  /**
   * Why guests of that node may run there by now; undefined: it is still off. `unseen`: seconds in which no bot watched it.
   */
  mayRunAgain(cluster: string, off: OffNode, unseen: number): Promise<string | undefined>;
  /** Of a person, by id. */
  nameOf(id: string): string;
}

export interface RunnerParts {
  readonly store: Store;
  readonly clusters: ReadonlyMap<string, ClusterConnection>;
  /** By our name of the cluster; only those whose nodes can be reached over SSH. */
  readonly ssh: ReadonlyMap<string, SshConnection>;
  readonly clock: Clock;
  readonly log: Log;
  readonly side: RunnerSide;
  /** Only the requests of this cluster are looked at. */
  readonly cluster?: string;
  /** Whether the requests of a cluster are left to another runner. */
  readonly leaves?: (cluster: string) => boolean;
  /** The journal can no longer be written (another leader, disk gone): the process must end. */
  readonly onBroken: (error: unknown) => void;
}
