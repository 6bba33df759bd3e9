import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { Guest, Node, ReplicationJob } from '../../src/core/cluster/cluster.ts';
import { REBOOT_LOSES_QUORUM } from '../../src/core/cluster/regain-quorum.ts';
import type { PlanBody, PlanContext } from '../../src/core/commands/command.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { startStep } from '../../src/core/operations/guest/power.ts';
import { nodeProgramStep, nodeProgramUndo } from '../../src/core/operations/node-verb.ts';
import { thenCheckOldCopies } from '../../src/core/operations/old-copies.ts';
import type { NodeCall, PlanDanger, PlannedStep } from '../../src/core/plans/plan.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { copiedDisks, diskCopyStatusOf } from '../../src/core/systems/zfs-copies.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { formatAge, formatClockTime } from '../../src/core/text/format.ts';
import { nodeCall } from '../../src/core/verbs/call.ts';
import { asOptional, involve } from '../../src/core/waiting/bystanders.ts';
import { guestTarget } from '../cards/change-cards.ts';
import { requireNode, requireNodeOnline } from '../operations/preconditions.ts';
import { chooseBestReplica } from './best-copy.ts';
import { linesToStart } from './by-hand.ts';
import { type HaHold, pauseStep } from './keep-steps.ts';
import { setupOfLostGuest } from './lost-guest.ts';
import {
  type NodeSeenOff,
  requireNodeUnreachable,
  requireNotManagedByHa,
  requireProofNodeIsOff,
  requireQuorum,
} from './proof.ts';
import { type GuestReplica, readReplicaOn } from './replicas.ts';

/** This file plans to start the guest of a node that is off on another node, from what was replicated there. */

export interface RecoveryRequest {
  readonly vmid: string;
  readonly seen?: string;
  readonly target?: string;
}

export type RecoverIntent = NodeSeenOff & {
  readonly to: string;
  /** HA has put the guest on this node without its disks. `from` then names the nodes that may have newer data. */
  readonly noDisksOn?: string;
  /** The line of the card that says why the old node is surely off. */
  readonly proof: string;
  /** When its disks were replicated there, in epoch seconds. It is null when they are on shared storage. */
  readonly copy: number | null;
  /** The ids of its replication jobs, all of which are disabled afterwards. */
  readonly replication: readonly string[];
  /** The settings of HA that would take the guest to its newer data. It is missing if there are none. */
  readonly holds?: readonly HaHold[];
  /** The lock that the guest had when its node failed. A locked guest is not started. */
  readonly lock: string | null;
};

const FORCED_QUORUM = { label: 'Quorum', value: REBOOT_LOSES_QUORUM, stands: 'in-summary', isInResult: true } as const;

export async function planRecovery(
  guest: Guest,
  wanted: RecoveryRequest,
  context: PlanContext<RecoverIntent>,
): Promise<PlanBody<RecoverIntent>> {
  const { reader, everything, zone } = context;
  const { node: from, vmid } = guest;
  const label = guestLabel(guest);
  const what = `${label} was not started on another node`;
  const nodes = await everything.nodes();
  const membership = await reader.membership();
  const guards = [
    await requireQuorum(membership, what, context),
    await requireNodeUnreachable(guest, what, context),
    await requireNotManagedByHa(guest, what, context),
  ];
  const jobs = (await everything.replicationJobs()).filter((job) => job.guest === vmid);
  assertNoJobBeingRemoved(jobs, from, what);
  const { copy, newer } = await chooseCopy(guest, wanted.target, jobs, nodes, what, context);
  const to = copy.node;
  involve([to]);
  const lock = requireHarmlessLock(copy, guest, what);
  const { since, ...proven } = await requireProofNodeIsOff(guest, wanted.seen, what, context);
  const whileOff = { node: from, since };
  const takeOver = takeOverStep(guest, to, context);
  await rehearseTakeOver(takeOver, from, context);
  const steps = jobs.filter(({ disabled }) => !disabled).map((job) => pauseStep(job, from));
  steps.push({ ...takeOver, whileOff });
  if (lock === null) steps.push({ ...startStep({ ...guest, node: to }), whileOff });
  return {
    refusal: what,
    target: guestTarget(guest, { identity: setupOfLostGuest(copy.guest).mac }),
    title: `Start ${label} on ${to} instead of ${from}`,
    intent: { from, to, ...proven, copy: copy.taken ?? null, replication: jobs.map(({ id }) => id).sort(), lock },
    guards: [...guards, `copy:${to}`],
    observations: [
      { label: `Why ${from} is off`, value: proven.proof, stands: 'in-summary' },
      { label: `Disks on ${to}`, value: describeCopyAge(copy, context) },
      ...(membership.present < membership.needed ? [FORCED_QUORUM] : []),
    ],
    risks: [...lostChangesDangers(copy, from, zone), ...newer],
    steps: thenCheckOldCopies(steps, jobs.length > 0 ? [from] : [], [vmid]),
  };
}

/**
 * Such a job turns round with the guest as well, runs even if disabled, and deletes the disks of its target: those with the
 * newest data, as soon as their node is back (pve-guest-common 6.0, source).
 */
export function assertNoJobBeingRemoved(jobs: readonly ReplicationJob[], from: string, what: string): void {
  const job = jobs.find(({ removing }) => removing);
  if (!job) return;
  fail('conflict', {
    what,
    why: `Replication ${job.id} is being removed. Once the guest runs elsewhere, that deletes its newest data on ${from}`,
    next: cardText`remove only the job and keep all disks, on a node that is up: ${asCode(`pvesr delete ${job.id} --force 1`)}, then ask again`,
  });
}

/** Returns the copy to start from, and the risk that another one is newer. */
async function chooseCopy(
  guest: Guest,
  wanted: string | undefined,
  jobs: readonly ReplicationJob[],
  nodes: readonly Node[],
  what: string,
  context: PlanContext<RecoverIntent>,
): Promise<{ readonly copy: GuestReplica; readonly newer: readonly PlanDanger[] }> {
  const { node: from } = guest;
  const named = wanted === undefined ? undefined : requireNode(nodes, wanted, what, 'target');
  const others = nodes.filter(({ name }) => name !== from);
  if (named) requireNodeOnline(named, others, what, 'target');
  const up = nodes.filter((node) => node.online).map(({ name }) => name);
  const replicas = jobs.map(({ target }) => target).filter((name) => up.includes(name));
  const usual = replicas.length > 0 ? replicas : up;
  const candidates = named ? [named.name] : [...new Set(usual)].sort();
  if (!candidates.some((name) => context.nodes.has(name))) refuseWithoutSsh(guest, jobs, candidates, what);
  // A node that people have approved is waited for, however slow it is.
  if (context.previous) involve([context.previous.intent.to]);
  const copies = await readCopies([...new Set([...candidates, ...replicas])], candidates, guest, context);
  const possible = copies.filter(({ node }) => candidates.includes(node));
  const complete = possible.filter(({ missing }) => missing.length === 0);
  const best = await chooseBestReplica(guest, complete, copies, what, context);
  if (best) return { copy: best, newer: newerCopyDangers(best, copies, jobs, from) };
  const lacks = possible.map(({ node, missing }) => `${node} lacks ${missing.join(', ')}`);
  const zfsCopy = diskCopyStatusOf(copiedDisks(guest, context.copies), toSeconds(context.clock.now()));
  if (zfsCopy)
    return fail('conflict', {
      what,
      why: `The bot starts only replicas of Proxmox, and this guest has none. By zfs send: ${zfsCopy.says}`,
      next: cardText`bring ${from} back; if that is impossible, ${asCode('{root}recovery plan')} says what to type`,
      needs: [from],
      otherwise: cardText`${asCode('{root}recovery plan')} says what to type.`,
    });
  return fail('conflict', {
    what,
    why: `No other node has a copy of all its disks: ${lacks.join('; ')}`,
    next: cardText`bring ${from} back; if that is impossible, restore its last backup: ${asCode('{root}backup list')}`,
    needs: [from],
    otherwise: cardText`You can restore its last backup: ${asCode('{root}backup list')}`,
  });
}

/**
 * A node that cannot be read does not prevent a start from another one. It throws if none of `required` can be read.
 */
async function readCopies(
  nodes: readonly string[],
  required: readonly string[],
  { node: from, vmid, type }: Guest,
  context: PlanContext,
): Promise<readonly GuestReplica[]> {
  const copies: GuestReplica[] = [];
  const failures: Failed[] = [];
  const reached = nodes.filter((name) => context.nodes.has(name));
  // With a single node to start from, that one is no bystander.
  if (required.length === 1) involve(required);
  await Promise.all(
    reached.map(async (name) => {
      try {
        copies.push(await asOptional(() => readReplicaOn(name, { vmid, type, from }, context)));
      } catch (error) {
        if (!(error instanceof Failed)) throw error;
        if (required.includes(name)) failures.push(error);
      }
    }),
  );
  if (failures[0] && !copies.some(({ node }) => required.includes(node))) throw failures[0];
  return copies.sort((a, b) => a.node.localeCompare(b.node, 'en'));
}

/** Shared disks have one state. Of replicas, another node may have a newer one, and may be off or unread. */
function newerCopyDangers(
  { node, taken }: GuestReplica,
  copies: readonly GuestReplica[],
  jobs: readonly ReplicationJob[],
  from: string,
): readonly PlanDanger[] {
  if (taken === undefined) return [];
  const others = [...new Set(jobs.map(({ target }) => target))].filter((name) => name !== node && name !== from).sort();
  const says = others.flatMap((name) => {
    const other = copies.find((copy) => copy.node === name);
    if (!other) return [`${name} may have a newer copy: it cannot be checked now.`];
    const isNewer = other.missing.length === 0 && (other.taken ?? 0) > taken;
    return isNewer ? [`${name} has a newer copy.`] : [];
  });
  if (says.length === 0) return [];
  return [{ code: 'newer-copy', says: says.join(' ') }];
}

function refuseWithoutSsh(
  { node, vmid, type }: Guest,
  jobs: readonly ReplicationJob[],
  candidates: readonly string[],
  what: string,
): never {
  const to = candidates[0] ?? 'the other node';
  const lines = linesToStart({ vmid, type, from: node, to, jobs: jobs.map(({ id }) => id) });
  return fail('unavailable', {
    what,
    why: `The bot has no SSH access to ${candidates.join(' or ') || 'any node that is up'}, and Proxmox has no API call for this`,
    next: cardText`if you have seen that ${node} is off, on ${to}: ${asCode(lines.join(' && '))}`,
  });
}

/**
 * The task that held the lock ended with its node. A backup leaves the disks whole; other locks need a person's check.
 */
function requireHarmlessLock({ guest }: GuestReplica, { node: from }: Guest, what: string): string | null {
  const { lock } = guest.config;
  if (lock === undefined || lock === 'backup') return lock ?? null;
  return fail('conflict', {
    what,
    why: `The guest is locked (${lock}), so a change to its disks may be unfinished`,
    next: cardText`bring ${from} back; if that is impossible, restore its last backup: ${asCode('{root}backup list')}`,
    needs: [from],
    otherwise: cardText`You can restore its last backup: ${asCode('{root}backup list')}`,
  });
}

/** The node checks once more: it asks the old one and the guest's own address. It may advise reconnecting the old one. */
async function rehearseTakeOver({ call }: PlannedStep, from: string, { nodes }: PlanContext): Promise<void> {
  try {
    await nodes.dryRun(call as NodeCall);
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'conflict') throw error;
    const otherwise = `Make sure that ${from} is switched off, then ask again.`;
    throw new Failed({ ...error.failure, needs: [from], otherwise }, { cause: error });
  }
}

function takeOverStep({ vmid, type, name, node: from }: Guest, to: string, { reader }: PlanContext): PlannedStep {
  const place = { cluster: reader.name, node: to };
  const label = guestLabel({ type, vmid, name });
  return nodeProgramStep(nodeCall(place, 'guest.adopt', { vmid, type, from }), {
    name: 'take',
    says: `Moving the configuration of ${label} from ${from} to ${to}`,
    // The node refuses this once anything was written there: then two states exist, and a person decides.
    undo: [
      nodeProgramUndo(nodeCall(place, 'guest.return', { vmid, type, to: from }), `Giving ${label} back to ${from}`),
    ],
  });
}

export function describeCopyAge({ taken }: Pick<GuestReplica, 'taken'>, { clock: { now }, zone }: PlanContext): string {
  if (taken === undefined) return 'on shared storage, nothing is missing';
  return `replicated at ${formatClockTime(taken, zone, now())}, ${formatAge(Math.max(0, toSeconds(now()) - taken))} ago`;
}

export function lostChangesDangers(
  { taken, node, uneven }: Pick<GuestReplica, 'taken' | 'node' | 'uneven'>,
  from: string,
  zone: string,
): readonly PlanDanger[] {
  if (taken === undefined) return [];
  const says = `Data written after ${formatClockTime(taken, zone)} is missing on ${node}. Only ${from} may still have it.`;
  const risks: PlanDanger[] = [{ code: 'older-copy', says }];
  if (uneven) {
    risks.push({
      code: 'uneven-copy',
      says: `The disks on ${node} were copied at different times: a database that uses several of them may be damaged.`,
    });
  }
  return risks;
}
