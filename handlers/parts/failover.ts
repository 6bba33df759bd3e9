import type { ClusterReader, GuestDetail, HaHome, Node, ReplicationJob, Volume } from '../../src/core/cluster.ts';
import { atNextStart } from '../../src/core/guests.ts';
import type { Risk } from '../../src/core/plan.ts';
import { isMedium } from '../../src/core/pve/volumes.ts';
import { allInSlices } from '../../src/core/slices.ts';
import { type Arrival, mappedBy, restarted } from './fit/arrival.ts';
import { canRunOn } from './fit/can-run.ts';
import { type Equipment, readEquipment } from './fit/equipment.ts';
import { withFiles } from './fit/files.ts';
import { kindOf, type Obstacle } from './fit/verdict.ts';
import { attempt } from './guests.ts';

/**
 * What HA could do for a guest whose node fails. It moves only the configuration and does not look whether the disks are
 * there (pve-ha-manager 5.2, source): without them the guest does not start, and its node must bring it back.
 */

export interface Holdings extends Equipment {
  readonly jobs: readonly ReplicationJob[];
  /** Ids of jobs that have copied everything at least once. */
  readonly synced: ReadonlySet<string>;
  /** Nodes whose replication could not be read: nothing is known of the copies of their guests. */
  readonly silent: ReadonlySet<string>;
  /** Only where they were read for one guest. */
  readonly mappedOn?: Arrival['mappedOn'];
}

/** `reader`: one that sees everything. `guestNodes`: where the guests in question are. */
export async function readHoldings(reader: ClusterReader, guestNodes: readonly string[]): Promise<Holdings> {
  const [equipment, jobs, states] = await Promise.all([
    readEquipment(reader),
    reader.replicationJobs(),
    allInSlices(
      [...new Set(guestNodes)],
      async (name) => [name, await attempt(() => reader.replicationState(name))] as const,
    ),
  ]);
  const seen = states.flatMap(([, answer]) => ('value' in answer ? answer.value : []));
  return {
    ...equipment,
    jobs,
    synced: new Set(seen.filter(({ lastSync }) => lastSync > 0).map(({ id }) => id)),
    silent: new Set(states.filter(([, answer]) => 'failed' in answer).map(([name]) => name)),
  };
}

/** One guest in full, with all that is needed to say where it would start. */
export async function readWithHoldings(
  guest: Pick<GuestDetail, 'vmid' | 'node' | 'type'>,
  reader: ClusterReader,
): Promise<readonly [GuestDetail, Holdings]> {
  const [detail, holdings] = await Promise.all([reader.guestDetail(guest), readHoldings(reader, [guest.node])]);
  const [equipped, objections] = await Promise.all([
    withFiles(holdings, [atNextStart(detail)], reader),
    detail.devices?.some(({ mapping }) => mapping) ? attempt(() => reader.moveObjections(guest)) : undefined,
  ]);
  const mappedOn = mappedBy(detail, objections && 'value' in objections ? objections.value : undefined);
  return [detail, { ...equipped, mappedOn }];
}

export interface Landing {
  readonly node: string;
  /** Why it would not start there; undefined: nothing that it needs is known to be missing. */
  readonly lacks?: Lack;
  /** What may keep it from starting there. */
  readonly doubts: readonly Risk[];
}

interface Lack extends Obstacle {
  /** `disk`: the node has no copy of one. */
  readonly kind: string;
  /** The disabled replication job that would bring it there. */
  readonly paused?: string;
}

/** HA does not ask how old the disks are that a disabled job has left. Where there are none, the guest stays down. */
export const WITH_OLD_DATA = 'starts with OLD data, or not at all';

/** Every node, its own first. */
export function landings(guest: GuestDetail, holdings: Holdings): readonly Landing[] {
  const others = holdings.nodes.filter(({ name }) => name !== guest.node);
  const own = { ...holdings, jobs: holdings.jobs.filter((job) => job.guest === guest.vmid) };
  // How much memory is free on the day of a failure, nobody knows today.
  const starting = { ...restarted(guest, false), mappedOn: holdings.mappedOn };
  return [{ node: guest.node, doubts: [] }, ...others.map((node) => landing(guest, starting, node, own))];
}

function landing(guest: GuestDetail, starting: Arrival, node: Node, holdings: Holdings): Landing {
  const disks = starting.setup.volumes.filter(({ key }) => !key.startsWith('unused'));
  const uncopied = disks.map((disk) => lackOfCopy(disk, guest, node.name, holdings)).find((lack) => lack !== undefined);
  if (uncopied) return { node: node.name, lacks: uncopied, doubts: [] };
  const { against, risks } = canRunOn(starting, node, holdings);
  const [first] = against;
  return { node: node.name, lacks: first && { ...first, kind: kindOf(first) }, doubts: risks };
}

function lackOfCopy(disk: Volume, guest: GuestDetail, node: string, holdings: Holdings): Lack | undefined {
  const { key, volid, storage, owner = guest.vmid } = disk;
  const isShared = holdings.storages.get(guest.node)?.find(({ id }) => id === storage)?.shared;
  if (storage === undefined || isShared || isMedium(volid)) return undefined;
  const code = `disk:${key}`;
  if (owner !== guest.vmid) {
    const why = `${key} belongs to the number ${owner}, and replication copies only a guest's own disks`;
    return { kind: 'foreign-disk', code, why, next: 'move that disk to shared storage, or take it out, in Proxmox' };
  }
  if (hasCopy(disk, guest, node, holdings)) return undefined;
  const paused = holdings.jobs.find((job) => job.guest === guest.vmid && job.target === node && job.disabled);
  if (!paused || paused.removing || !disk.replicate)
    return { kind: 'disk', code, why: `${node} has no copy of ${key}` };
  return { kind: 'disk', code, why: `replication ${paused.id} to ${node} is disabled`, paused: paused.id };
}

function hasCopy({ replicate }: Volume, guest: GuestDetail, node: string, { jobs, synced, silent }: Holdings): boolean {
  // What a disabled job copied once is old by now, and HA would start it without a question.
  const isKept = ({ disabled, removing }: ReplicationJob) => !disabled && !removing;
  const job = jobs.find((each) => each.guest === guest.vmid && each.target === node && isKept(each));
  return replicate && job !== undefined && (synced.has(job.id) || silent.has(guest.node));
}

export type Home = Pick<HaHome, 'nodes' | 'strict'>;

export const ANYWHERE: Home = { nodes: [], strict: false };

/** Only the order of the priorities counts, and not their numbers. */
export function isSameHome(one: Home, other: Home): boolean {
  const ranks = ({ nodes }: Home) =>
    nodes.map(({ name, priority }) => `${name}:${nodes.filter((each) => each.priority > priority).length}`).sort();
  return one.strict === other.strict && ranks(one).join() === ranks(other).join();
}

export interface Failover {
  /** Nodes among which HA chooses when the guest's own fails now; none: it waits until one is back. */
  readonly to: readonly string[];
  /** Those of them on which it would not start. */
  readonly astray: readonly Landing[];
  /** Further nodes it may get to when those fail as well, without what it needs. */
  readonly later: readonly Landing[];
  /** What may keep it from starting on the first of the others. */
  readonly doubts: readonly Risk[];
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
    doubts: first.find(({ lacks, doubts }) => !lacks && doubts.length > 0)?.doubts ?? [],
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
