import type {
  BackupJob,
  Guest,
  GuestDetail,
  HaService,
  ReplicationJob,
  Storage,
  VisibleCluster,
} from '../../../src/core/cluster.ts';
import type { CopyStanding } from '../../../src/core/copies.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';
import { jobsIfSeen } from '../../parts/backups.ts';
import { attempt } from '../../parts/guests.ts';
import { perNode } from '../../parts/per-node.ts';

/** What the rules are held against, read once for all guests. */
export interface Known {
  readonly guests: readonly GuestDetail[];
  /** Guests whose node did not answer. */
  readonly unread: number;
  readonly services: readonly HaService[];
  readonly jobs: readonly ReplicationJob[];
  /** Undefined: our token may not see them. */
  readonly backups: readonly BackupJob[] | undefined;
  /** By node; one that did not answer has none. Empty, without asking, where no guest can lack replication. */
  readonly storages: ReadonlyMap<string, readonly Storage[]>;
  /** How its copy by syncoid or zfs send stands, where one was seen. */
  readonly sent?: (guest: Guest) => CopyStanding | undefined;
}

/** `replicates`: the rules ask for replication. `only`: these guests instead of all. */
export async function readKnown(reader: VisibleCluster, replicates: boolean, only?: readonly Guest[]): Promise<Known> {
  const [all, nodes, jobs] = await Promise.all([only ?? reader.guests(), reader.nodes(), reader.replicationJobs()]);
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const copied = new Set(jobs.filter(({ disabled, removing }) => !disabled && !removing).map(({ guest }) => guest));
  const inQuestion = new Set(all.filter(({ vmid }) => replicates && !copied.has(vmid)).map(({ node }) => node));
  const [services, backups, storages, looks] = await Promise.all([
    reader.haServices(),
    jobsIfSeen(() => reader.backupJobs()),
    perNode(up, async (name) => (inQuestion.has(name) ? reader.storages(name) : [])),
    fewAtOnce(all, (guest) => attempt(() => reader.guestConfigured(guest))),
  ]);
  const guests = looks.flatMap((look) => ('value' in look ? [look.value] : []));
  return { guests, unread: all.length - guests.length, services, jobs, backups, storages };
}
