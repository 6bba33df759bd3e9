import type { ClusterReader, GuestDetail, HaHome, Node, ReplicationJob, Volume } from '../../src/core/cluster.ts';
import { atNextStart } from '../../src/core/guests.ts';
import type { Risk } from '../../src/core/plan.ts';
import { isMedium } from '../../src/core/pve/volumes.ts';
import { allInSlices } from '../../src/core/slices.ts';
import { answerOf, attempt } from './attempt.ts';
import { type Arrival, mappedBy, restarted } from './fit/arrival.ts';
import { canRunOn } from './fit/can-run.ts';
import { type Equipment, readEquipment } from './fit/equipment.ts';
import { withFiles } from './fit/files.ts';
import { kindOf, type Obstacle } from './fit/verdict.ts';

/**
 * This file forecasts what HA does for a guest whose node fails. HA moves only the configuration and does not check
 * whether the disks are there (pve-ha-manager 5.2, source). Without them the guest does not start, and its node must
 * bring it back.
 */

export interface Holdings extends Equipment {
  readonly jobs: readonly ReplicationJob[];
  /** The ids of the jobs that have copied everything at least once. */
  readonly synced: ReadonlySet<string>;
  /** Nodes whose replication could not be read: nothing is known of the copies of their guests. */
  readonly silent: ReadonlySet<string>;
  /** It says which nodes have the mapped devices, and is set only where the facts were read for one guest. */
  readonly mappedOn?: Arrival['mappedOn'];
}

/** The reader must see everything. `guestNodes` are the nodes of the guests in question. */
export async function readHoldings(reader: ClusterReader, guestNodes: readonly string[]): Promise<Holdings> {
  const [equipment, jobs, states] = await Promise.all([
    readEquipment(reader),
    reader.replicationJobs(),
    allInSlices(
      [...new Set(guestNodes)],
      async (name) => [name, await attempt(() => reader.replicationState(name))] as const,
    ),
  ]);
  const jobStates = states.flatMap(([, answer]) => answerOf(answer) ?? []);
  return {
    ...equipment,
    jobs,
    synced: new Set(jobStates.filter(({ lastSync }) => lastSync > 0).map(({ id }) => id)),
    silent: new Set(states.filter(([, answer]) => 'failed' in answer).map(([name]) => name)),
  };
}

/** Reads one guest in full, with all that is needed to say where it would start. */
export async function readWithHoldings(
  guest: Pick<GuestDetail, 'vmid' | 'node' | 'type'>,
  reader: ClusterReader,
): Promise<readonly [GuestDetail, Holdings]> {
  const [detail, facts] = await Promise.all([reader.guestDetail(guest), readHoldings(reader, [guest.node])]);
  const hasMappedDevices = detail.devices?.some(({ mapping }) => mapping);
  const [equipped, objections] = await Promise.all([
    withFiles(facts, [atNextStart(detail)], reader),
    hasMappedDevices ? attempt(() => reader.moveObjections(guest)) : undefined,
  ]);
  const mappedOn = mappedBy(detail, objections && answerOf(objections));
  return [detail, { ...equipped, mappedOn }];
}

export interface Landing {
  readonly node: string;
  /** Why the guest would not start there. It is undefined when nothing that the guest needs is known to be missing. */
  readonly lacks?: Lack;
  /** What may keep it from starting there. */
  readonly doubts: readonly Risk[];
}

interface Lack extends Obstacle {
  /** The kind `disk` means that the node has no copy of a disk. */
  readonly kind: string;
  /** The disabled replication job that would bring it there. */
  readonly paused?: string;
}

/** HA does not ask how old the disks are that a disabled job has left. Where there are none, the guest stays down. */
export const WITH_OLD_DATA = 'starts with OLD data, or not at all';

/** Judges every node as a place for the guest. Its own node comes first. */
export function landings(guest: GuestDetail, facts: Holdings): readonly Landing[] {
  const others = facts.nodes.filter(({ name }) => name !== guest.node);
  const ownFacts = { ...facts, jobs: facts.jobs.filter((job) => job.guest === guest.vmid) };
  // How much memory is free on the day of a failure, nobody knows today.
  const starting = { ...restarted(guest, false), mappedOn: facts.mappedOn };
  return [{ node: guest.node, doubts: [] }, ...others.map((node) => judgeCandidate(guest, starting, node, ownFacts))];
}

function judgeCandidate(guest: GuestDetail, starting: Arrival, node: Node, facts: Holdings): Landing {
  const disks = starting.setup.volumes.filter(({ key }) => !key.startsWith('unused'));
  const uncopied = disks.map((disk) => missingCopy(disk, guest, node.name, facts)).find((lack) => lack !== undefined);
  if (uncopied) return { node: node.name, lacks: uncopied, doubts: [] };
  const { against, risks } = canRunOn(starting, node, facts);
  const [first] = against;
  return { node: node.name, lacks: first && { ...first, kind: kindOf(first) }, doubts: risks };
}

function missingCopy(disk: Volume, guest: GuestDetail, node: string, facts: Holdings): Lack | undefined {
  const { key, volid, storage, owner = guest.vmid } = disk;
  const isShared = facts.storages.get(guest.node)?.find(({ id }) => id === storage)?.shared;
  if (storage === undefined || isShared || isMedium(volid)) return undefined;
  const code = `disk:${key}`;
  if (owner !== guest.vmid) {
    const why = `${key} belongs to the number ${owner}, and replication copies only a guest's own disks`;
    return { kind: 'foreign-disk', code, why, next: 'move that disk to shared storage, or take it out, in Proxmox' };
  }
  if (hasCopy(disk, guest, node, facts)) return undefined;
  const paused = facts.jobs.find((job) => job.guest === guest.vmid && job.target === node && job.disabled);
  if (!paused || paused.removing || !disk.replicate) {
    return { kind: 'disk', code, why: `${node} has no copy of ${key}` };
  }
  return { kind: 'disk', code, why: `replication ${paused.id} to ${node} is disabled`, paused: paused.id };
}

function hasCopy(
  { replicate }: Volume,
  guest: GuestDetail,
  node: string,
  { jobs, synced, silent: unreachable }: Holdings,
): boolean {
  // What a disabled job copied once is old by now, and HA would start it without a question.
  const isActive = ({ disabled, removing }: ReplicationJob) => !disabled && !removing;
  const job = jobs.find(
    (candidate) => candidate.guest === guest.vmid && candidate.target === node && isActive(candidate),
  );
  return replicate && job !== undefined && (synced.has(job.id) || unreachable.has(guest.node));
}

export type Home = Pick<HaHome, 'nodes' | 'strict'>;

export const ANYWHERE: Home = { nodes: [], strict: false };

/** Only the order of the priorities counts, and not their numbers. */
export function isSameHome(preference: Home, other: Home): boolean {
  const ranks = ({ nodes }: Home) =>
    nodes.map(({ name, priority }) => `${name}:${nodes.filter((node) => node.priority > priority).length}`).sort();
  return preference.strict === other.strict && ranks(preference).join() === ranks(other).join();
}

export interface Failover {
  /** HA chooses among these nodes if the guest's own fails now. Without any, it waits until one is back. */
  readonly to: readonly string[];
  /** The nodes of `to` on which the guest would not start. */
  readonly astray: readonly Landing[];
  /** The guest may get to these nodes when those of `to` fail as well, and would lack something there. */
  readonly later: readonly Landing[];
  /** What may keep the guest from starting on a node of `to` that lacks nothing; the first such node counts. */
  readonly doubts: readonly Risk[];
}

/** HA takes the best nodes that are up, whatever they have. */
export function failover(guest: GuestDetail, home: Home, facts: Holdings): Failover {
  const candidates = landings(guest, facts).filter(({ node }) => node !== guest.node);
  const priority = ({ node }: Landing) => priorityOn(home, node);
  const allowed = candidates.filter(({ node }) => !home.strict || home.nodes.some(({ name }) => name === node));
  const startingGuests = new Set(facts.nodes.filter(takesGuests).map(({ name }) => name));
  const up = allowed.filter(({ node }) => startingGuests.has(node));
  const bestPriority = Math.max(...up.map(priority));
  const preferred = up.filter((candidate) => priority(candidate) === bestPriority);
  return {
    to: preferred.map(({ node }) => node),
    astray: preferred.filter(({ lacks }) => lacks),
    later: allowed.filter(
      (candidate) => candidate.lacks && !(startingGuests.has(candidate.node) && priority(candidate) === bestPriority),
    ),
    doubts: preferred.find(({ lacks, doubts }) => !lacks && doubts.length > 0)?.doubts ?? [],
  };
}

/** Whether HA starts guests there now. */
export const takesGuests = ({ online, hastate }: Node): boolean =>
  online && (hastate === undefined || hastate === 'online');

/** Nodes that its rule does not name come last. */
export const priorityOn = ({ nodes }: Pick<HaHome, 'nodes'>, node: string): number =>
  nodes.find(({ name }) => name === node)?.priority ?? -1;

/** Gives a text such as `ovh2, then ovh3, nowhere else`. */
export function homeText({ nodes, strict }: Home): string {
  if (nodes.length === 0) return 'any node';
  const ranks = Map.groupBy(nodes, ({ priority }) => priority);
  const steps = [...ranks].sort(([a], [b]) => b - a).map(([, same]) => same.map(({ name }) => name).join(' or '));
  const otherNodes = strict ? 'nowhere else' : 'then any other';
  return `${steps.join(', then ')}, ${otherNodes}`;
}
