import type { Outcome } from '../../../src/core/alerts/outcome.ts';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { ClusterReader, Guest, GuestDetail, ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import { setupAtNextStart } from '../../../src/core/cluster/guests.ts';
import type { HaPlacement, NodePreference } from '../../../src/core/ha/ha.ts';
import { type HaView, haPlacementOf, nodesAvailableToHa, readHaView } from '../../../src/core/ha/ha-moves.ts';
import { judgeSurvival, type Survival } from '../../../src/core/ha/survival.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { allInSlices, inSlices, mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { type Attempt, answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { type ArrivingGuest, arrivingRestarted, mappedDeviceLookup } from '../../guest/placement/arrival.ts';
import { checkCanRunOn } from '../../guest/placement/can-run.ts';
import { type NodeEquipment, readNodeEquipment } from '../../guest/placement/equipment.ts';
import { addStoredFiles } from '../../guest/placement/files.ts';
import { adviceToEnableJob } from '../../replication/status/job-states.ts';

/** This file reads the facts for the judge in src/core/ha/survival.ts, and says what mends its verdicts. */

export interface FailoverFacts extends NodeEquipment {
  readonly ha: HaView;
  readonly jobs: readonly ReplicationJob[];
  /** By id, the last sync of the jobs that have copied everything at least once. */
  readonly synced: ReadonlyMap<string, number>;
  /** Nodes whose replication could not be read: nothing is known of the copies of their guests. */
  readonly unreachable: ReadonlySet<string>;
  /** It says which nodes have the mapped devices, and is set only where the facts were read for one guest. */
  readonly mappedOn?: ArrivingGuest['mappedOn'];
  /** By vmid, what monitoring has found out about mapped devices and replicas, which would cost a card a round trip. */
  readonly monitored?: ReadonlyMap<number, Outcome['survival']>;
}

/** The reader must see everything. `guestNodes` are the nodes of the guests in question, and `only` those to ask what they have. */
export async function readFailoverFacts(
  reader: ClusterReader,
  guestNodes: readonly string[],
  only?: readonly string[],
): Promise<FailoverFacts> {
  const [equipment, ha, jobs, states] = await Promise.all([
    readNodeEquipment(reader, only),
    readHaView(reader),
    reader.replicationJobs(),
    allInSlices(
      [...new Set(guestNodes)],
      async (name) => [name, await attempt(() => reader.replicationState(name))] as const,
    ),
  ]);
  const jobStates = states.flatMap(([, answer]) => answerOf(answer) ?? []);
  return {
    ...equipment,
    ha,
    jobs,
    synced: new Map(jobStates.filter(({ replicaAt }) => replicaAt > 0).map(({ id, replicaAt }) => [id, replicaAt])),
    unreachable: new Set(states.filter(([, answer]) => 'failed' in answer).map(([name]) => name)),
  };
}

/** Reads one guest in full, with all that is needed to say where it would start. */
export async function readGuestWithFailoverFacts(
  guest: Pick<GuestDetail, 'vmid' | 'node' | 'type'>,
  reader: ClusterReader,
): Promise<readonly [GuestDetail, FailoverFacts]> {
  const [detail, facts] = await Promise.all([reader.guestDetail(guest), readFailoverFacts(reader, [guest.node])]);
  const hasMappedDevices = detail.devices?.some(({ mapping }) => mapping);
  const [equipped, objections] = await Promise.all([
    addStoredFiles(facts, [setupAtNextStart(detail)], reader),
    hasMappedDevices ? attempt(() => reader.migrationObstacles(guest)) : undefined,
  ]);
  const mappedOn = mappedDeviceLookup(detail, objections && answerOf(objections));
  return [detail, { ...equipped, mappedOn }];
}

export function withMonitoredFacts(facts: FailoverFacts, outcomes: readonly Outcome[]): FailoverFacts {
  const entries = outcomes.flatMap(({ guest, survival }) =>
    guest && survival ? [[guest.vmid, survival] as const] : [],
  );
  return { ...facts, monitored: new Map(entries) };
}

/** For judging the set-up instead of the moment: a node that is off or in maintenance will take guests again. */
export const withAllNodesUp = (facts: FailoverFacts): FailoverFacts => ({
  ...facts,
  nodes: facts.nodes.map((node) => ({ ...node, online: true, hastate: undefined })),
});

const jobsByGuest = cachePerObject((jobs: readonly ReplicationJob[]) => Map.groupBy(jobs, ({ guest }) => guest));

export const jobsOfGuest = ({ vmid }: GuestDetail, { jobs }: FailoverFacts) => jobsByGuest(jobs).get(vmid) ?? [];

const viewOfNow = cachePerObject(({ ha, nodes }: FailoverFacts) => ({ ...ha, available: nodesAvailableToHa(nodes) }));

/** Asks the judge. With `home`, the guest counts as managed by HA with that rule. */
export function survivalOf(guest: GuestDetail, facts: FailoverFacts, home?: NodePreference): Survival {
  const { absentReplicas, unmapped = {} } = facts.monitored?.get(guest.vmid) ?? {};
  const wasMappedOn: ArrivingGuest['mappedOn'] = (key, node) => {
    const mapping = setupAtNextStart(guest).devices?.find((device) => device.key === key)?.mapping;
    const lacking = mapping === undefined ? undefined : unmapped[mapping];
    return lacking && !lacking.includes(node);
  };
  // How much memory is free on the day of a failure, nobody knows today.
  const starting = { ...arrivingRestarted(guest, false), mappedOn: facts.mappedOn ?? wasMappedOn };
  return judgeSurvival(
    guest,
    {
      ...facts,
      ha: viewOfNow(facts),
      jobs: jobsOfGuest(guest, facts),
      absentReplicas,
      canRunOn: (node) => checkCanRunOn(starting, node, facts),
    },
    home,
  );
}

/** Judges the set-up of these guests from fresh answers. The answer for one whose config cannot be read says why. */
export async function readSurvivals(
  guests: readonly Guest[],
  reader: ClusterReader,
  outcomes: readonly Outcome[],
): Promise<ReadonlyMap<number, Attempt<Survival & { readonly detail: GuestDetail }>>> {
  const [read, details] = await Promise.all([
    readFailoverFacts(
      reader,
      guests.map(({ node }) => node),
    ),
    mapWithLimit(
      guests,
      async (guest) => [guest.vmid, await attempt(() => reader.guestDetailFromConfig(guest))] as const,
    ),
  ]);
  const setups = details.flatMap(([, detail]) => answerOf(detail) ?? []);
  const facts = withAllNodesUp(withMonitoredFacts(await addStoredFiles(read, setups, reader), outcomes));
  const judge = (detail: Attempt<GuestDetail>) =>
    'failed' in detail ? detail : { value: { ...survivalOf(detail.value, facts), detail: detail.value } };
  return new Map(await inSlices(details, (slice) => slice.map(([vmid, detail]) => [vmid, judge(detail)] as const), 10));
}

/** Says what mends a guest that HA may take to a node where it does not start. */
export function adviceToSurvive(guest: GuestDetail, survival: Survival, { ha }: FailoverFacts): CardText | undefined {
  const { vmid } = guest;
  const { node, lacks } = survival.wouldNotStart[0] ?? {};
  if (node === undefined || !lacks) return undefined;
  if (lacks.next && ['medium', 'absent-replica'].includes(lacks.kind)) return lacks.next;
  const unfit = new Set(survival.wouldNotStart.map((standby) => standby.node));
  const fit = survival.to.filter((name) => !unfit.has(name));
  if (fit.length > 0) {
    const placement = haPlacementOf(ha, vmid);
    const isFixed = placement !== undefined && whyNodesAreFixed(placement) !== undefined;
    return adviceToRestrictNodes(vmid, [guest.node, ...fit], isFixed);
  }
  if (lacks.pending) return waitForFirstCopy(lacks.pending);
  if (lacks.paused) return adviceToEnableJob(lacks.paused, node);
  if (lacks.kind === 'disk' && !lacks.next) return commandText('replication add', { vmid, target: node });
  const mend = lacks.next ?? `give ${node} what it lacks`;
  return cardText`${mend}, or give up its failover: ${commandText('ha remove', { vmid })}`;
}

export const waitForFirstCopy = (job: string): CardText =>
  cardText`wait until ${job} has finished; ${asCode('{root}replication list')} shows whether it runs or fails`;

/** Only the order of the priorities counts, and not their numbers. */
export function isSamePreference(preference: NodePreference, other: NodePreference): boolean {
  const ranks = ({ nodes }: NodePreference) =>
    nodes.map(({ name, priority }) => `${name}:${nodes.filter((node) => node.priority > priority).length}`).sort();
  return preference.strict === other.strict && ranks(preference).join() === ranks(other).join();
}

/** Gives a text such as `ovh2, then ovh3, nowhere else`. */
export function describePreference({ nodes, strict, avoids, unknown }: NodePreference): string {
  if (unknown) return 'unknown nodes';
  if (avoids) return `any node except ${avoids.join(' and ')}${strict ? '' : ', unless no other is up'}`;
  if (nodes.length === 0) return 'any node';
  const ranks = Map.groupBy(nodes, ({ priority }) => priority);
  const steps = [...ranks].sort(([a], [b]) => b - a).map(([, same]) => same.map(({ name }) => name).join(' or '));
  const otherNodes = strict ? 'nowhere else' : 'then any other';
  return `${steps.join(', then ')}, ${otherNodes}`;
}

export function adviceToRestrictNodes(vmid: number, nodes: readonly string[], onlyInProxmox: boolean): CardText {
  if (onlyInProxmox) return `in Proxmox, Datacenter → HA, allow it only on ${nodes.join(' and ')}`;
  return commandText('ha set', { vmid, nodes: nodes.join(','), strict: 'yes' });
}

/** Says why `ha set` cannot change the nodes of this guest. It writes only plain lists of preferred nodes. */
export function whyNodesAreFixed({ rule, nodes, avoids, unknown }: HaPlacement): string | undefined {
  if (unknown) return `The guest’s nodes are not known, because ${unknown}`;
  if (rule === undefined) return nodes.length > 0 ? ONE_RULE_FOR_ALL : undefined;
  return avoids && `HA rule ${rule} lists the nodes to avoid, and Bascule does not edit such a rule`;
}

export const ONE_RULE_FOR_ALL =
  'HA keeps this guest together with other guests, and Proxmox allows only one rule of nodes for all of them';
