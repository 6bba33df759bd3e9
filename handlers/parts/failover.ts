import type {
  ClusterReader,
  GuestDetail,
  HaHome,
  Node,
  ReplicationJob,
  Storage,
  Volume,
} from '../../src/core/cluster.ts';
import { allInSlices } from '../../src/core/slices.ts';
import { attempt } from './guests.ts';
import { perNode } from './per-node.ts';

/**
 * What HA could do for a guest whose node fails. It moves only the configuration and does not look whether the disks are
 * there (pve-ha-manager 5.2, source): without them the guest does not start, and its node must bring it back.
 */

export interface Holdings {
  readonly nodes: readonly Node[];
  /** By node; missing where it did not answer. */
  readonly storages: ReadonlyMap<string, readonly Storage[]>;
  readonly jobs: readonly ReplicationJob[];
  /** Ids of jobs that have copied everything at least once. */
  readonly synced: ReadonlySet<string>;
  /** Nodes whose replication could not be read: nothing is known of the copies of their guests. */
  readonly silent: ReadonlySet<string>;
}

/** `reader`: one that sees everything. `guestNodes`: where the guests in question are. */
export async function readHoldings(reader: ClusterReader, guestNodes: readonly string[]): Promise<Holdings> {
  const nodes = await reader.nodes();
  const up = nodes.filter(({ online }) => online).map(({ name }) => name);
  const [jobs, storages, states] = await Promise.all([
    reader.replicationJobs(),
    perNode(up, (name) => reader.storages(name)),
    allInSlices(
      [...new Set(guestNodes)],
      async (name) => [name, await attempt(() => reader.replicationState(name))] as const,
    ),
  ]);
  const seen = states.flatMap(([, answer]) => ('value' in answer ? answer.value : []));
  return {
    nodes,
    storages,
    jobs,
    synced: new Set(seen.filter(({ lastSync }) => lastSync > 0).map(({ id }) => id)),
    silent: new Set(states.filter(([, answer]) => 'failed' in answer).map(([name]) => name)),
  };
}

export interface Landing {
  readonly node: string;
  /** Why it would not start there; undefined: it has all that it needs. */
  readonly lacks?: {
    readonly kind: 'disk' | 'storage' | 'mount' | 'medium' | 'device';
    readonly why: string;
    /** The disabled replication job that would bring it there. */
    readonly paused?: string;
  };
}

/** Every node, its own first. */
export function landings(guest: GuestDetail, holdings: Holdings): readonly Landing[] {
  const others = holdings.nodes.filter(({ name }) => name !== guest.node);
  const own = { ...holdings, jobs: holdings.jobs.filter((job) => job.guest === guest.vmid) };
  return [{ node: guest.node }, ...others.map(({ name }) => landing(guest, name, own))];
}

function landing(guest: GuestDetail, node: string, holdings: Holdings): Landing {
  const disks = guest.volumes.filter(({ key }) => !key.startsWith('unused'));
  const lacks =
    disks.map((disk) => lackOf(disk, guest, node, holdings)).find((lack) => lack !== undefined) ?? ofDevices(guest);
  return lacks ? { node, lacks } : { node };
}

function lackOf(disk: Volume, guest: GuestDetail, node: string, holdings: Holdings): Landing['lacks'] {
  const { key, volid, storage, everywhere } = disk;
  if (/[-:/]cloudinit/.test(volid) || volid === 'none') return undefined;
  if (storage === undefined) {
    if (volid === 'cdrom') return { kind: 'medium', why: `${key} is the CD drive of ${guest.node}` };
    return everywhere ? undefined : { kind: 'mount', why: `${key} is ${volid} of ${guest.node}` };
  }
  const [here, there] = [holdings.storages.get(guest.node), holdings.storages.get(node)];
  const kept = here?.find(({ id }) => id === storage);
  if (kept?.shared) {
    // A node that is off now has the storages that it had.
    const has = there === undefined || there.some(({ id, active }) => id === storage && active);
    return has ? undefined : { kind: 'storage', why: `${node} cannot use storage ${storage}` };
  }
  if (volid.includes(':iso/')) return { kind: 'medium', why: `${volid} in ${key} is only on ${guest.node}` };
  if (hasCopy(disk, guest, node, holdings)) return undefined;
  const paused = holdings.jobs.find((job) => job.guest === guest.vmid && job.target === node && job.disabled);
  if (!paused || paused.removing || !disk.replicate) return { kind: 'disk', why: `${node} has no copy of ${key}` };
  return { kind: 'disk', why: `replication ${paused.id} to ${node} is disabled`, paused: paused.id };
}

function hasCopy({ replicate }: Volume, guest: GuestDetail, node: string, { jobs, synced, silent }: Holdings): boolean {
  // What a disabled job copied once is old by now, and HA would start it without a question.
  const isKept = ({ disabled, removing }: ReplicationJob) => !disabled && !removing;
  const job = jobs.find((each) => each.guest === guest.vmid && each.target === node && isKept(each));
  return replicate && job !== undefined && (synced.has(job.id) || silent.has(guest.node));
}

/** Without a card that is passed through, a VM does not start; other devices may be missing. */
function ofDevices({ type, node, devices = [] }: GuestDetail): Landing['lacks'] {
  const own = devices.find(({ key, mapping }) => mapping === undefined && key.startsWith('hostpci'));
  return type === 'qemu' && own ? { kind: 'device', why: `${own.key} is hardware of ${node}` } : undefined;
}

export type Home = Pick<HaHome, 'nodes' | 'strict'>;

export interface Failover {
  /** Nodes among which HA chooses when the guest's own fails now; none: it waits until one is back. */
  readonly to: readonly string[];
  /** Those of them on which it would not start. */
  readonly astray: readonly Landing[];
  /** Further nodes it may get to when those fail as well, without what it needs. */
  readonly later: readonly Landing[];
}

/** HA takes the best nodes that are up, whatever they have. */
export function failover(guest: GuestDetail, home: Home, holdings: Holdings): Failover {
  const all = landings(guest, holdings).filter(({ node }) => node !== guest.node);
  const priority = ({ node }: Landing) => priorityOn(home, node);
  const allowed = all.filter(({ node }) => !home.strict || home.nodes.some(({ name }) => name === node));
  const taking = new Set(holdings.nodes.filter(takesGuests).map(({ name }) => name));
  const up = allowed.filter(({ node }) => taking.has(node));
  const best = Math.max(...up.map(priority));
  const first = up.filter((each) => priority(each) === best);
  return {
    to: first.map(({ node }) => node),
    astray: first.filter(({ lacks }) => lacks),
    later: allowed.filter((each) => each.lacks && !(taking.has(each.node) && priority(each) === best)),
  };
}

/** Whether HA starts guests there now. */
export const takesGuests = ({ online, hastate }: Node): boolean =>
  online && (hastate === undefined || hastate === 'online');

/** Nodes that its rule does not name come last. */
export const priorityOn = ({ nodes }: Pick<HaHome, 'nodes'>, node: string): number =>
  nodes.find(({ name }) => name === node)?.priority ?? -1;

/** `ovh2, then ovh3, nowhere else`. */
export function homeText({ nodes, strict }: Home): string {
  if (nodes.length === 0) return 'any node';
  const ranks = Map.groupBy(nodes, ({ priority }) => priority);
  const steps = [...ranks].sort(([a], [b]) => b - a).map(([, same]) => same.map(({ name }) => name).join(' or '));
  return `${steps.join(', then ')}, ${strict ? 'nowhere else' : 'then any other'}`;
}
