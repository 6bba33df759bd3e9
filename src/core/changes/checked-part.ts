import type { PlanContext } from '../commands/command.ts';
import { fail } from '../failure.ts';
import type { PlanDangerCode } from '../plans/danger-codes.ts';
import { membersOfPlan } from '../plans/members.ts';
import { dangerKey, type Plan, type PlanDanger, type PlannedStep } from '../plans/plan.ts';
import { isGuestChange, type PlanChange } from './change.ts';
import { readGuestsWithDetail } from './changed-guests.ts';
import type { CheckContext, PlanCheck } from './check.ts';
import {
  createCheckContext,
  existingVmids,
  isInCluster,
  listChangedGuests,
  runChecks,
  withUnshownRisks,
} from './checked-plan.ts';
import type { PartKind, PlanPart } from './parts.ts';
import { isStageItem, stageItem, stagesOfPlan } from './stages.ts';
import { changesOfPlan } from './step-changes.ts';

/** The steps that a run is about to begin, and the part of the first one. */
export interface NextSteps {
  readonly part: PlanPart;
  readonly steps: readonly PlannedStep[];
}

/**
 * Runs the checks of every plan on the next steps of a run, with the cluster as it is now. Throws a refusal, also for a
 * danger that was not approved. Resolves what the policies have to be asked about.
 */
export async function checkNextSteps(
  approved: Plan,
  { part, steps }: NextSteps,
  context: PlanContext,
  checks: readonly PlanCheck[],
): Promise<Plan> {
  const member = approved.members && membersOfPlan(approved).find(({ first }) => first === part.first)?.plan;
  // The guests before it are part of the cluster by now, so one of several is checked as if it were alone.
  if (member) return checkNextSteps(member, { part, steps: member.steps }, { ...context, previous: member }, checks);

  const what = describeNotDone(part);
  const allChanges = changesOfPlan({ steps });
  const changes = allChanges.filter((change) => isInCluster(change, approved.cluster));
  // As at planning, checks see the node's whole turn. So they know that the run itself has emptied it, and returns it.
  const turn = stagesOfPlan(approved).find(({ plan }) => part.kind !== 'work' && plan.target.id === part.node);
  const subject = turn ?? { plan: { ...approved, steps }, changes };
  const guests = await readGuestsWithDetail(existingVmids(changes), context.everything);
  const checkContext = await createCheckContext(context, { ...subject, what }, guests);
  const open = changes.filter((change) => !isSoAlready(change, part, checkContext));
  const findings = await runChecks(checks, checkContext, open);
  assertGuestsWereRead(open, approved, checkContext);

  const risks = findings.flatMap((found) => found.risks ?? []);
  const unnamed = risks.filter(
    (danger) => !wasApproved(danger, approved, part) && !wasSoAtHome(danger, approved, part),
  );
  if (unnamed.length > 0) {
    const lines = new Set(unnamed.map(({ says }) => says));
    fail('changed', { what, why: ['a new risk has appeared since the approval.', ...lines].join('\n'), next: '' });
  }
  // A guest that the run has moved away still falls under the policies of the node that it was approved on.
  const changed = (await listChangedGuests(approved, { changes, allChanges }, findings, context)).map((guest) => ({
    ...guest,
    node: (part.kind === 'home' ? approvedGuest(approved, guest.vmid)?.node : undefined) ?? guest.node,
  }));
  return { ...withUnshownRisks(approved, findings), steps: part.kind === 'work' ? steps : part.steps, guests: changed };
}

/** Returns the first part of a refusal. */
export function describeNotDone({ kind, node = 'The node' }: PlanPart): string {
  const byKind: Partial<Record<PartKind, string>> = {
    install: `Nothing was installed on ${node}`,
    empty: `${node} was not drained`,
    reboot: `${node} was not rebooted`,
    restart: 'Not started again',
    home: `Not moved back to ${node}`,
  };
  return byKind[kind] ?? 'Not begun';
}

const approvedGuest = ({ cluster, guests }: Plan, vmid: number | undefined) =>
  guests?.find((guest) => guest.vmid === vmid && guest.cluster === cluster);

/** A boot starts guests by itself, and HA or people move them. */
function isSoAlready(change: PlanChange, { kind, node }: PlanPart, { guest }: CheckContext): boolean {
  if (change.kind === 'start') return kind === 'restart' && guest(change.vmid)?.status === 'running';
  if (change.kind !== 'move') return false;
  const place = guest(change.vmid)?.node;
  return place !== undefined && (place === change.target || (kind === 'empty' && place !== node));
}

/** Checks pass over settings that they cannot read, since a command reads those of its guests first. Here none does. */
function assertGuestsWereRead(changes: readonly PlanChange[], approved: Plan, context: CheckContext): void {
  for (const { vmid } of changes.filter(isGuestChange)) {
    const guest = context.guest(vmid);
    if (!guest || context.configured(vmid) || approvedGuest(approved, vmid)?.protected === 'unknown') continue;
    const why = `the settings of ${context.label(guest)} cannot be read`;
    fail('unavailable', { what: context.what, why, next: `check ${guest.node}` });
  }
}

/** That one node is a gateway does not approve the same of another. */
function wasApproved(danger: PlanDanger, { risks, target }: Plan, { node }: PlanPart): boolean {
  const keyOf = (one: PlanDanger) => dangerKey({ ...one, vmid: one.vmid ?? target.vmid });
  const named = risks.find((other) => keyOf(other) === keyOf(danger));
  if (!named) return danger.isForeseen === true;
  const { items } = named;
  if (!items) return true;
  if (node !== undefined && items.some(isStageItem) && !items.includes(stageItem(node))) return false;
  return (danger.items ?? []).every((item) => items.includes(item));
}

/** These compare a guest with the network of a node, and say nothing new about the one on which it ran before the run. */
const NETWORK_DOUBTS: ReadonlySet<PlanDangerCode> = new Set(['leaves-gateway', 'vlan-unknown', 'vlan-not-carried']);

const wasSoAtHome = ({ code, vmid }: PlanDanger, approved: Plan, { kind, node }: PlanPart): boolean =>
  kind === 'home' && NETWORK_DOUBTS.has(code) && approvedGuest(approved, vmid)?.node === node;
