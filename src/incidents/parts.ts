import type { Config } from '../config/schema.ts';
import type { Log } from '../core/log.ts';
import type { ChatService } from '../core/platforms.ts';
import type { Store } from '../core/store.ts';
import type { SystemReport } from '../core/systems.ts';
import type { Outbox } from '../messages/outbox.ts';
import type { OldestBackup } from '../monitoring/detectors/backups/last-backups.ts';
import type { GuestMarks } from './routes.ts';

/** What the parts of incidents need of the bot. */

export interface IncidentMessagesParts {
  readonly config: Pick<Config, 'clusters' | ChatService>;
  readonly store: Pick<Store, 'message' | 'saveOffers' | 'requests' | 'incidents'>;
  readonly outbox: Pick<Outbox, 'show' | 'fate'>;
  readonly clock: { now(): number };
  /** Whether there is such a command. */
  readonly known: (command: string) => boolean;
  readonly nameOf: (person: string) => string;
  /** Its last successful backup, epoch seconds. */
  readonly lastGood?: (cluster: string, vmid: number) => number | undefined;
  /** Of a guest, as last seen. */
  readonly marks?: (cluster: string, vmid: number) => GuestMarks | undefined;
}

/** The oldest copies there are of what should have one; epoch seconds. */
export interface Vitals {
  readonly replication?: { readonly job: string; readonly lastSync: number };
  readonly backup?: OldestBackup;
}

export interface IncidentParts extends IncidentMessagesParts {
  readonly store: Store;
  readonly log: Log;
  /** Without templates, as last seen. */
  readonly guests?: (cluster: string) => readonly { readonly vmid: number; readonly name?: string }[];
  /** The oldest copies of a cluster, as monitoring knows them. */
  readonly vitals?: (cluster: string) => Vitals | undefined;
  readonly systems?: (cluster: string) => readonly SystemReport[] | undefined;
  /** How many there are; undefined before the first look has ended. */
  readonly size?: (cluster: string) => { readonly nodes: number; readonly guests: number } | undefined;
}
