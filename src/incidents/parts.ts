import type { Config } from '../config/schema.ts';
import type { Exception, NodePresence } from '../core/alerts/exception-record.ts';
import type { Outcome } from '../core/alerts/outcome.ts';
import type { ChatService } from '../core/chat/platforms.ts';
import type { ClusterMemories } from '../core/cluster/last-seen.ts';
import type { Log } from '../core/log.ts';
import type { Store } from '../core/store/store.ts';
import type { SystemReport } from '../core/systems/systems.ts';
import type { ClusterSetups } from '../messages/cluster-setups.ts';
import type { OfferChecks } from '../messages/offer-checks.ts';
import type { Outbox } from '../messages/outbox.ts';
import type { OldestBackup } from '../monitoring/detectors/backups/last-backups.ts';
import type { SharedCauseParts } from './across-clusters/shared-causes.ts';
import type { AdminLookup, GuestRoutingFacts } from './routes.ts';

export interface IncidentMessagesParts {
  readonly config: Pick<Config, 'clusters' | 'deadMan' | ChatService> &
    Partial<Pick<Config, 'scripts' | 'pbs' | 'automations' | 'readonly'>>;
  readonly store: Pick<Store, 'message' | 'saveOffers' | 'requests' | 'incidents' | 'incident'>;
  readonly outbox: Pick<Outbox, 'show' | 'firstTryResult'>;
  readonly clock: { now(): number };
  readonly log: Log;
  readonly known: (command: string) => boolean;
  /** Whether the command makes a plan, instead of only showing something. */
  readonly isChange?: (command: string) => boolean;
  /** A command's `replaces` names those whose buttons a request of it makes needless. */
  readonly commands?: ReadonlyMap<string, { readonly name: string; readonly replaces?: readonly string[] }>;
  /** Returns the nodes on which monitoring would find an unfinished receive. */
  readonly checkedForReceives?: (cluster: string) => readonly string[] | undefined;
  /** Without it, as in a replay, cards are written for a bot that can do everything. */
  readonly setups?: Pick<ClusterSetups, 'fit' | 'nodeOfBot'>;
  readonly offerChecks?: Pick<OfferChecks, 'judgeFor'>;
  readonly nameOf: (person: string) => string;
  readonly adminsOn?: AdminLookup;
  /** Returns the time of a guest's last successful backup, in epoch seconds. */
  readonly lastGood?: (cluster: string, vmid: number) => number | undefined;
  /** Returns undefined until monitoring has listed the guests. `checkedAt` is when it last did, in epoch seconds. */
  readonly outcomes?: (cluster: string) => { readonly checkedAt: number; readonly all: readonly Outcome[] } | undefined;
  readonly hasAgentAnswered?: (cluster: string, vmid: number) => boolean | Promise<boolean>;
  readonly lastSeen?: ClusterMemories['lastSeen'];
  readonly isSilent?: ClusterMemories['isSilent'];
  readonly remoteStorages?: ClusterMemories['remoteStorages'];
  /** Returns a guest's tags, pool and node as monitoring last saw them. */
  readonly marks?: (cluster: string, vmid: number) => GuestRoutingFacts | undefined;
  /** Returns the guests as monitoring last saw them, without templates. */
  readonly guests?: (cluster: string) => readonly { readonly vmid: number; readonly name?: string }[];
}

/** The oldest replica and the oldest backup among the guests that should have one. Times are epoch seconds. */
export interface OldestCopies {
  readonly replication?: { readonly job: string; readonly lastSync: number };
  readonly backup?: OldestBackup;
}

export interface IncidentParts
  extends IncidentMessagesParts,
    Pick<SharedCauseParts, 'remoteStorages'>,
    Partial<ClusterMemories> {
  readonly store: Store;
  readonly redrawRequests?: (cluster: string) => Promise<void>;
  readonly vitals?: (cluster: string) => OldestCopies | undefined;
  readonly exceptions?: (cluster: string) => readonly Exception[];
  readonly systems?: (cluster: string) => readonly SystemReport[] | undefined;
  readonly presence?: (cluster: string) => readonly NodePresence[] | undefined;
  /** Returns the nodes that monitoring has seen online within the last minute. */
  readonly nodesUp?: (cluster: string) => readonly string[] | undefined;
  /** Returns undefined until monitoring has completed its first check. */
  readonly size?: (cluster: string) => { readonly nodes: number; readonly guests: number } | undefined;
}
