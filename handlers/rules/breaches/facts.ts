import type {
  BackupJob,
  ClusterReader,
  Guest,
  GuestDetail,
  HaService,
  ReplicationJob,
  Storage,
} from '../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { DiskCopyStatus } from '../../../src/core/systems/zfs-copies.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { askEachNode } from '../../cluster/reading/per-node.ts';
import type { OldSnapshot } from './old-snapshots.ts';

/** The house rules are checked against these facts, which are read once for all guests. */
export interface RuleFacts {
  readonly guests: readonly GuestDetail[];
  /** So many guests are on a node that did not answer. */
  readonly unread: number;
  readonly services: readonly HaService[];
  readonly jobs: readonly ReplicationJob[];
  /** These jobs are disabled and have not run from their guest's node, as `recover` leaves them to keep lost changes. */
  readonly keeping?: readonly ReplicationJob[];
  /** The backup jobs are undefined where the token may not see them. */
  readonly backups: readonly BackupJob[] | undefined;
  /** The key is the node; one that did not answer is missing. The list is empty, without asking, where no guest can lack replication. */
  readonly storages: ReadonlyMap<string, readonly Storage[]>;
  /** It returns the state of a guest's copy by syncoid or zfs send, where one was seen. */
  readonly sent?: (guest: Guest) => DiskCopyStatus | undefined;
  /** The forgotten snapshots by vmid. They are read only for the rule `snapshots`. */
  readonly oldSnapshots?: ReadonlyMap<number, readonly OldSnapshot[]>;
}

/** `replicates` says that the rules ask for replication. With `only`, just those guests are read. */
export async function readRuleFacts(
  reader: ClusterReader,
  replicates: boolean,
  only?: readonly Guest[],
): Promise<RuleFacts> {
  const [listed, nodes, jobs] = await Promise.all([only ?? reader.guests(), reader.nodes(), reader.replicationJobs()]);
  const onlineNodes = nodes.filter(({ online }) => online).map(({ name }) => name);
  const replicated = new Set(jobs.filter(({ disabled, removing }) => !disabled && !removing).map(({ guest }) => guest));
  const nodesToAsk = new Set(listed.filter(({ vmid }) => replicates && !replicated.has(vmid)).map(({ node }) => node));
  const [services, backups, storages, answers] = await Promise.all([
    reader.haServices(),
    unlessFailed(() => reader.backupJobs(), 'no-privilege'),
    askEachNode(onlineNodes, async (name) => (nodesToAsk.has(name) ? reader.storages(name) : [])),
    mapWithLimit(listed, (guest) => attempt(() => reader.guestDetailFromConfig(guest))),
  ]);
  const guests = answers.flatMap((answer) => answerOf(answer) ?? []);
  const keeping = replicates ? await findKeepingJobs(reader, jobs, guests) : [];
  return { guests, unread: listed.length - guests.length, services, jobs, keeping, backups, storages };
}

async function findKeepingJobs(reader: ClusterReader, jobs: readonly ReplicationJob[], guests: readonly Guest[]) {
  const hosts = new Map(guests.map(({ vmid, node }) => [vmid, node]));
  const disabled = jobs.filter((job) => job.disabled);
  const nodes = new Set(disabled.flatMap(({ guest }) => hosts.get(guest) ?? []));
  const states = [...(await askEachNode([...nodes], (name) => reader.replicationState(name))).values()].flat();
  const notRun = new Set(states.filter(({ lastGoodRun }) => lastGoodRun === 0).map(({ id }) => id));
  // A job that has not turned round yet leads to the guest's own node.
  return disabled.filter(({ id, guest, target }) => notRun.has(id) || target === hosts.get(guest));
}
