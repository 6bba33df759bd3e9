import type {
  BackupJob,
  GuestDetail,
  HaService,
  ReplicationJob,
  Storage,
  VisibleCluster,
} from '../../../src/core/cluster.ts';
import { allInSlices } from '../../../src/core/slices.ts';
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
  /** By node; one that did not answer has none. */
  readonly storages: ReadonlyMap<string, readonly Storage[]>;
}

export async function readKnown(reader: VisibleCluster): Promise<Known> {
  const [all, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const [services, jobs, backups, storages, looks] = await Promise.all([
    reader.haServices(),
    reader.replicationJobs(),
    jobsIfSeen(() => reader.backupJobs()),
    perNode(up, (name) => reader.storages(name)),
    allInSlices(all, (guest) => attempt(() => reader.guestDetail(guest))),
  ]);
  const guests = looks.flatMap((look) => ('value' in look ? [look.value] : []));
  return { guests, unread: all.length - guests.length, services, jobs, backups, storages };
}
