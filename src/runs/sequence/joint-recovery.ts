import { type Clock, hasElapsed } from '../../core/clock.ts';
import type { GuestLocation } from '../../core/cluster/guest-lookup.ts';
import { isRestoreOfRecovery } from '../../core/operations/guest/recovery-calls.ts';
import type { MemberPlan } from '../../core/plans/members.ts';
import { isNodeCall, type PlannedStep } from '../../core/plans/plan.ts';
import type { StoredStep } from '../../core/store/store.ts';
import { within } from '../../core/waiting/within.ts';
import type { RunJournal } from '../steps/journal.ts';

/** The decisions of a recovery: which guests go together, which are given up, and which are given back. */

type Rows = Pick<RunJournal, 'row'>;

/**
 * The guests of a joint recovery are all down. So one that fails is undone as it would be alone, and the run goes on.
 * But the node program pings the old node and the guest before it takes the guest over. Its refusal may thus be a sign of
 * life, and ends the run. Of unknown results, only those of a start and a restore leave nothing half done.
 */
export function sparesOtherGuests(step: PlannedStep, { sent, state }: StoredStep): boolean {
  if (state === 'in-doubt') return step.probe.kind === 'guest-running' || isRestoreOfRecovery(step);
  return state === 'failed' && !(step.whileOff && isNodeCall(step.call) && sent > 0);
}

/** A restore that still comes finds its number taken once the guest is given back, so its unknown result is a failure. */
const hasFailed = (step: PlannedStep, row: StoredStep | undefined): row is StoredStep =>
  row?.state === 'failed' || (row?.state === 'in-doubt' && isRestoreOfRecovery(step));

const withRows = ({ first, plan }: MemberPlan, journal: Rows) =>
  plan.steps.map((step, index) => ({ step, row: journal.row(first + index) }));

/** Finds the step at which the run has given this guest up. It follows from the journal, so a restart finds it too. */
export function findGivenUpStep(member: MemberPlan, journal: Rows): StoredStep | undefined {
  const steps = withRows(member, journal);
  return steps.find(({ step, row }) => hasFailed(step, row) && !step.alone && sparesOtherGuests(step, row))?.row;
}

/** Whether the run has begun with the guest and not finished it. One that may run, or may be moving, is left as it is. */
export function isHalfWay(member: MemberPlan, journal: Rows): boolean {
  const steps = withRows(member, journal);
  const isOpen = steps.some(
    ({ step, row }) => row?.state === 'intent' || (row?.state === 'in-doubt' && !isRestoreOfRecovery(step)),
  );
  return !isOpen && steps.some(({ row }) => row && row.state !== 'pending') && steps.at(-1)?.row?.state !== 'done';
}

export const endOf = ({ first, plan }: MemberPlan): number => first + plan.steps.length;

const isStarted = ({ plan }: MemberPlan): boolean => plan.steps.at(-1)?.probe.kind === 'guest-running';

/** The number of a guest's start. For one that is not started, it is the number behind its last step. */
export const startOf = (member: MemberPlan): number => endOf(member) - (isStarted(member) ? 1 : 0);

/** The number of the step in which the node program takes the guest from the failed node. */
export const takeOverOf = ({ first, plan }: MemberPlan): number =>
  first + plan.steps.findIndex(({ call }) => isNodeCall(call) && call.verb === 'guest.adopt');

export const restoreOf = ({ first, plan }: MemberPlan): number => first + plan.steps.findIndex(isRestoreOfRecovery);

/** The number behind a guest's restore and the steps that complete it. */
export function afterRecordsOf(member: MemberPlan): number {
  let n = restoreOf(member) + 1;
  while (member.plan.steps[n - member.first]?.secures) n += 1;
  return n;
}

export const isRestored = ({ plan }: MemberPlan): boolean => plan.steps.some(isRestoreOfRecovery);

/** Where the guest is restored or started. */
export function newPlaceOf({ plan }: MemberPlan): GuestLocation | undefined {
  const [probe] = plan.steps.flatMap(({ probe }) =>
    probe.kind === 'guest-restored' || probe.kind === 'guest-running' ? probe : [],
  );
  return probe && { node: probe.node, type: probe.type, vmid: probe.vmid };
}

/** Proxmox starts guests of one order together too, and those without an order last (pve-manager 9.2, source). */
export const startOrderOf = ({ plan }: MemberPlan): number => plan.recovery?.startOrder ?? Number.MAX_SAFE_INTEGER;

/** With more, the pings for the first would be old by the time of its start, since a node answers four calls at a time. */
const GUESTS_PER_GROUP = 8;

/**
 * Puts the guests that need no restore into groups, which are taken over together and then started together. Two copies
 * of a guest on shared disks would destroy them, so each such guest is a group of its own, with a fresh check.
 */
export function groupsToStart(members: readonly MemberPlan[]): readonly (readonly MemberPlan[])[] {
  const joins = (member: MemberPlan) => member.plan.recovery?.source === 'replica' && isStarted(member);
  const ordered = members.filter((member) => !isRestored(member)).sort((a, b) => startOrderOf(a) - startOrderOf(b));
  return [...Map.groupBy(ordered, startOrderOf).values()].flatMap((same) => [
    ...Map.groupBy(same.filter(joins), (_, index) => Math.floor(index / GUESTS_PER_GROUP)).values(),
    ...same.filter((member) => !joins(member)).map((member) => [member]),
  ]);
}

/** These are a judgement: the source of the backups is usually the bottleneck. */
const RESTORES_AT_ONCE = { perNode: 2, inAll: 4 } as const;

export function restoreNodeOf({ plan }: MemberPlan): string | undefined {
  const { probe } = plan.steps.find(isRestoreOfRecovery) ?? {};
  return probe?.kind === 'guest-restored' ? probe.node : undefined;
}

const mayNotFit = ({ plan }: MemberPlan): boolean => plan.risks.some(({ code }) => code === 'may-not-fit');

/**
 * Picks the first of the waiting guests whose restore may begin beside those that are running. One that may not fit waits
 * for those of its node that surely do, since it could take their room.
 */
export function nextToRestore(waiting: readonly MemberPlan[], running: readonly MemberPlan[]): MemberPlan | undefined {
  if (running.length >= RESTORES_AT_ONCE.inAll) return undefined;
  const byNode = Map.groupBy(running, restoreNodeOf);
  const nodesOfSureOnes = new Set([...waiting, ...running].filter((member) => !mayNotFit(member)).map(restoreNodeOf));
  return waiting.find((member) => {
    const node = restoreNodeOf(member);
    if (mayNotFit(member) && nodesOfSureOnes.has(node)) return false;
    return (byNode.get(node)?.length ?? 0) < RESTORES_AT_ONCE.perNode;
  });
}

/** A start usually takes seconds, but before pve-storage 9.1.14, one that waits for a missing zvol takes five minutes. */
const SLOW_START_MS = 30_000;

/** Waits until a guest's turn has ended, or until only its start is left and has taken long. */
export async function isStartSlow(
  turn: Promise<unknown>,
  member: MemberPlan,
  journal: Rows,
  clock: Clock,
): Promise<boolean> {
  if (!isStarted(member)) return false;
  const hasEnded = turn.then(() => true);
  while (!(await within(1000, hasEnded, clock))) {
    const start = journal.row(startOf(member));
    if (start?.state === 'intent' && hasElapsed(SLOW_START_MS, start.startedAt ?? 0, clock.now())) return true;
  }
  return false;
}
