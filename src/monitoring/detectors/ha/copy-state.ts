import { cachePerObject } from '../../../core/basics/cache-per-object.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import type { CopySwitch, EndangeredCopy } from '../../../core/ha/endangered-copy.ts';
import { type HaView, haMoveTo, haPlacementOf, withHaSettings } from '../../../core/ha/ha-moves.ts';
import { type CopyFacts, judgeCopy } from '../../../core/ha/judge-copy.ts';
import { findAwaitedNodes } from '../../../core/ha/rejoin.ts';
import { toBotClock, weighAbsence } from '../nodes/evidence.ts';
import { type EndangeredJob, type HaContext, type HaMemory, type NodeMemory, sidOfVmid } from './memory.ts';
import { findLossOfOldDisks } from './old-disks.ts';

/** Gathers what monitoring has seen of an endangered copy, and of the settings that keep it. */

/** A list that lacks a job once may come from a service that restarts. */
const MISSES_TO_COUNT_AS_REMOVED = 2;

export type CopyContext = HaContext & { readonly view: HaView };

export interface FollowedCopy {
  readonly node: string;
  readonly id: string;
  readonly job: EndangeredJob;
}

export const followedCopies = ({ aftermath = {} }: HaMemory): FollowedCopy[] =>
  Object.entries(aftermath)
    .flatMap(([node, { jobs }]) => Object.entries(jobs).map(([id, job]) => ({ node, id, job })))
    .sort((a, b) => (a.id < b.id ? -1 : 1));

const serviceOf = (memory: HaMemory, vmid: number) => memory.services[sidOfVmid(memory, vmid)];

export const wasJobRemoved = ({ missed = 0 }: EndangeredJob): boolean => missed >= MISSES_TO_COUNT_AS_REMOVED;

function membershipOf(context: HaContext, name: string): EndangeredCopy['nodeIs'] {
  const node = context.memory.nodes[name];
  if (!node) return 'removed';
  return node.open && weighAbsence(node, context).isAway ? 'away' : 'joined';
}

/** Notes what later answers would no longer show: that the job has run, or how the guest came home. */
export function noteFateOfCopy(context: HaContext, copy: FollowedCopy): void {
  const { memory, world } = context;
  const { node, id, job } = copy;
  const configured = memory.jobs[id];
  if (configured) job.disabled = configured.disabled === true;
  if (job.disabled && job.backAt !== undefined) job.wasLeftDisabled = true;

  const host = serviceOf(memory, job.vmid)?.node ?? world.guests[job.vmid]?.node;
  // The job can show that its guest has left before the list of guests does. That is no move home.
  if (host === node && job.host === undefined && job.run?.source !== node) return;
  // A recovery that was undone may be tried again during the same outage.
  if (job.fate === 'in-use' && host !== node && membershipOf(context, node) === 'away' && job.backAt === undefined)
    delete job.fate;
  if (hasReplicatedThere(memory, copy)) job.fate ??= 'overwritten';
  else if (host === node) job.fate ??= fateByWayHome(context, copy);
  job.host = host;
  if (findLossOfOldDisks(memory, node, job) === 'gone') job.fate ??= 'gone';
  if (job.fate && !job.disabled && job.backAt !== undefined) job.replicatesAgain = true;
}

function hasReplicatedThere(memory: HaMemory, { node, id, job }: FollowedCopy): boolean {
  const replica = memory.replicas[id];
  return replica?.target === node && toBotClock(memory, replica.source, replica.lastSync) > (job.lostAt ?? job.since);
}

/** A migration replicates first, even by a disabled job. A failover or a recovery moves only the config. */
function fateByWayHome(context: HaContext, { node, job }: FollowedCopy): EndangeredJob['fate'] {
  const { memory, at } = context;
  const move = serviceOf(memory, job.vmid)?.move;
  const wasFailover = move?.kind === 'failover' && (move.from !== node || move.failed);
  if (move?.to === node) return wasFailover ? 'in-use' : 'overwritten';
  const ends = [node, job.host ?? node];
  if (ends.some((name) => membershipOf(context, name) !== 'joined')) return 'in-use';
  // If one of the two has only just rejoined, the guest may have moved before that or after it.
  const isJustBack = ({ open, backAt = 0 }: NodeMemory = {}) => open?.wasAway || at - backAt < MINUTE;
  return ends.some((name) => isJustBack(memory.nodes[name])) ? 'unseen-return' : 'overwritten';
}

/** The copies of one node share the answer, which takes a pass over all services. */
const awaitedByNode = cachePerObject((context: CopyContext) => {
  const replicated = new Set(Object.values(context.memory.jobs).map(({ guest }) => guest));
  const known = {
    isAway: (name: string) => membershipOf(context, name) === 'away',
    isReplicated: (vmid: number) => replicated.has(vmid),
  };
  const found = new Map<string, readonly string[] | undefined>();
  return (node: string) => {
    if (!found.has(node)) found.set(node, findAwaitedNodes(context.view, node, known));
    return found.get(node);
  };
});

export function observeCopy(context: CopyContext, copy: FollowedCopy): EndangeredCopy {
  const { memory, world } = context;
  const { node, id, job } = copy;
  const { vmid } = job;
  const nodeIs = membershipOf(context, node);
  const switchedOff = findSwitchedOff(context, job, nodeIs);
  const guest = world.guests[vmid];
  const awaited = nodeIs === 'away' ? awaitedByNode(context)(node) : undefined;
  const place = { vmid, name: guest?.name, type: guest?.type, node, nodeIs, ...(awaited && { awaited }) };
  const common = { ...judgeCopy(place, gatherFacts(context, copy, nodeIs), context.view), job: id, switchedOff };
  if (!job.fate) return { ...common, isGivenUp: (job.wasLeftDisabled && !job.disabled) || undefined };
  // The card has a button to move the guest home only if HA will not do that.
  const staysAway = nodeIs === 'joined' && job.host !== node && haMoveTo(context.view, vmid, node).moves !== 'will';
  return {
    ...common,
    protectsAnother: (switchedOff.length > 0 && protectsAnother(memory, job)) || undefined,
    mayMoveHome: (staysAway && switchedOff.length === 0 && !prefersPresentNode(context, copy)) || undefined,
  };
}

/** A second failover can bring a guest to the node that its rule prefers. It is then at home already. */
function prefersPresentNode({ view }: CopyContext, { node, job: { vmid, host } }: FollowedCopy): boolean {
  if (host === undefined) return false;
  return haMoveTo(withHaSettings(view, vmid, { failback: true }), vmid, host, node).moves === 'will';
}

function gatherFacts(context: HaContext, copy: FollowedCopy, nodeIs: EndangeredCopy['nodeIs']): CopyFacts {
  const { node, job } = copy;
  // What a node said of the job no longer counts once the guest has left that node.
  const run = job.run?.source === job.host ? job.run : undefined;
  // The job may have begun a run just before it was disabled, which only the guest's node can rule out.
  const isHostAway = job.host !== undefined && membershipOf(context, job.host) !== 'joined';
  const disabled = job.disabled && ((nodeIs === 'away' && isHostAway) || run?.isDisabled !== false);
  return {
    seen: job.fate ?? findWrites(context.memory, copy, nodeIs),
    // A job turns towards the node that had the config last, which after two moves is not the one that failed.
    jobs: job.fate || (run && run.target !== node) ? [] : [{ disabled, removing: run?.isBeingRemoved }],
    dueAt: run?.dueAt && run.dueAt > context.at ? run.dueAt : undefined,
    hosts: job.host === undefined ? [] : [job.host],
    isHostAway,
    isRunWaiting: nodeIs === 'away' && !isHostAway && run?.isRunning,
  };
}

function findWrites(memory: HaMemory, { node, job }: FollowedCopy, nodeIs: EndangeredCopy['nodeIs']) {
  if (wasJobRemoved(job)) return 'job-removed';
  const service = serviceOf(memory, job.vmid);
  const isComingHome = service?.leaving !== undefined && (service.target ?? node) === node;
  if (nodeIs === 'joined' && (isComingHome || (job.run?.target === node && job.run.isRunning))) return 'being-written';
  return job.wasWrittenTo ? 'failed-run' : (findLossOfOldDisks(memory, node, job) ?? 'untouched');
}

/** Returns the guest's settings that allow HA to move it. */
export function haSwitchesOn(view: HaView, vmid: number): ('failback' | 'balancer')[] {
  const { failback, autoRebalance } = haPlacementOf(view, vmid) ?? {};
  return [...(failback ? (['failback'] as const) : []), ...(autoRebalance ? (['balancer'] as const) : [])];
}

/** What was off before the outage is the site's own choice, and nobody is asked to switch it on. */
function findSwitchedOff(
  { memory, view }: CopyContext,
  job: EndangeredJob,
  nodeIs: EndangeredCopy['nodeIs'],
): CopySwitch[] {
  const switchedOff: CopySwitch[] = [];
  if (job.disabled && !job.replicatesAgain && !wasJobRemoved(job)) switchedOff.push('replication');
  if (nodeIs === 'removed') return switchedOff;
  const placement = haPlacementOf(view, job.vmid);
  const service = serviceOf(memory, job.vmid);
  // A setting that cannot be read stays as last reported. Earlier releases stored only that the job was left disabled.
  const isOff = (name: CopySwitch, isOn: boolean | undefined) =>
    isOn === undefined ? service && (job.said?.switchedOff.includes(name) ?? job.wasLeftDisabled) : !isOn;
  if (job.failback && isOff('failback', placement?.failback ?? service?.failback)) switchedOff.push('failback');
  if (job.balancer && isOff('balancer', placement && placement.autoRebalance !== false)) switchedOff.push('balancer');
  if (job.hadToLeaveHa && !service && !wasJobRemoved(job)) switchedOff.push('ha');
  return switchedOff;
}

/** A guest may have a copy from another outage, and on Proxmox VE 8 the guests of a group share one failback setting. */
function protectsAnother(memory: HaMemory, { vmid, disabled }: EndangeredJob): boolean {
  const group = disabled ? undefined : serviceOf(memory, vmid)?.group;
  return followedCopies(memory).some(({ node, job: other }) => {
    if (other.fate || wasJobRemoved(other) || !(node in memory.nodes)) return false;
    // Nothing will ever overwrite a copy that was given up while its job leads to a third node.
    if (other.wasLeftDisabled && !other.disabled && other.run && other.run.target !== node) return false;
    return other.vmid === vmid || (group !== undefined && serviceOf(memory, other.vmid)?.group === group);
  });
}
