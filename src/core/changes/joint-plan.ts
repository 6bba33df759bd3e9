import { MINUTE } from '../basics/time-units.ts';
import type { ChangeCommand, CommandOptions, ParsedOptions, PlanContext } from '../commands/command.ts';
import type { JointPlanning } from '../commands/command-contexts.ts';
import { Failed } from '../failure.ts';
import type { PlanDangerCode } from '../plans/danger-codes.ts';
import { joinMembers, membersOfPlan } from '../plans/members.ts';
import { canonicalJson, isRecordWrite, type Plan } from '../plans/plan.ts';
import { rebootAwaitedBy } from '../plans/power-results.ts';
import type { PlanChange } from './change.ts';
import type { PlanCheck } from './check.ts';
import { makeCheckedPlan } from './checked-plan.ts';
import { expectedSecondsOf } from './duration.ts';
import {
  asLeftOut,
  asLeftOutGuest,
  describeLeftOut,
  isLeftOut,
  jointRefusal,
  jointTitle,
  notesBesideLeftOut,
  type PlannedGuest,
  type RefusedGuest,
} from './joint-text.ts';
import { changesOfPlan } from './step-changes.ts';

/** What would be requested for one guest alone. */
export interface MemberRequest {
  readonly command: ChangeCommand;
  readonly values: ParsedOptions<CommandOptions>;
  readonly guest: PlannedGuest['guest'];
}

/** Plans one request for several guests. Those that are already as wanted are left out; any other refusal holds for all. */
export async function makeJointPlan(
  members: readonly MemberRequest[],
  context: PlanContext,
  checks: readonly PlanCheck[],
): Promise<Plan> {
  const outcomes = await planMembers(members, context, checks);
  const planned = outcomes.filter((outcome) => 'plan' in outcome);
  const unplanned = outcomes.filter((outcome) => 'failure' in outcome);
  if (planned.length === 0 || unplanned.some(({ failure }) => !isLeftOut(failure)))
    throw jointRefusal(unplanned, planned);

  const ordered = planned.toSorted(
    (a, b) => compareRestores(a.plan, b.plan) || placeInRun(a.plan, context) - placeInRun(b.plan, context),
  );
  const plans = withoutRepeatedRecords(ordered.map(({ plan }) => plan));
  // At least one guest was planned.
  const { command, version, cluster } = plans[0]!;
  const union = (key: 'guards' | 'locks' | 'reserves') => [...new Set(plans.flatMap((plan) => plan[key]))];
  // The guests that an earlier plan has left out are not planned again, and are still to do.
  const partial = context.previous?.isPartial && context.previous;
  const leftOut = [...(partial?.leftOut ?? []), ...unplanned.map(asLeftOutGuest)];
  return {
    command,
    version,
    cluster,
    target: { kind: 'cluster', id: cluster, name: cluster },
    title: jointTitle(ordered, leftOut),
    intent: {},
    guards: union('guards'),
    locks: union('locks'),
    reserves: union('reserves'),
    observations: [],
    notes: [...notesBesideLeftOut(partial ?? {}), ...describeLeftOut(leftOut)],
    ...(leftOut.length > 0 && { leftOut }),
    ...((partial || unplanned.some(({ failure }) => !failure.needless)) && { isPartial: true }),
    risks: plans.flatMap(({ risks, target }) =>
      risks.map((danger) => ({ ...danger, vmid: danger.vmid ?? target.vmid })),
    ),
    guests: plans.flatMap(({ guests = [] }) => guests),
    also: plans.flatMap(({ also = [] }) => also),
    expectedSeconds: plans.reduce((total, plan) => total + expectedSecondsOf(plan), awaitedBootSeconds(plans)),
    ...joinMembers(plans),
  };
}

/** This is a guess on the slow side. Nobody waits for the boot of the last VM. */
const awaitedBootSeconds = (plans: readonly Plan[]): number =>
  plans.slice(0, -1).filter(({ steps }) => steps.some(rebootAwaitedBy)).length * 3 * MINUTE;

/** In a recovery, replicas choose first, then the restores that surely fit, and then the rest. */
const ROUNDS = 3;

export interface RoomChoice<T> {
  readonly choice: T;
  /** It has room whatever it and the earlier ones turn out to need. */
  readonly isSure: boolean;
}

/** Makes a choice in turn. A guest that may not fit chooses again after the others, so that it takes nobody's room. */
export async function chooseSureOnesFirst<T>(
  joint: JointPlanning,
  choose: (earlier: readonly T[]) => RoomChoice<T>,
): Promise<RoomChoice<T>> {
  const sure = await joint.inTurn<T | undefined>(async (earlier) => {
    const { choice, isSure } = choose(earlier);
    return isSure ? choice : undefined;
  });
  if (sure !== undefined) return { choice: sure, isSure: true };
  const ofSureOnes = await joint.afterOthers<T>();
  const choice = await joint.inTurn<T>(async (earlier) => choose([...ofSureOnes, ...earlier]).choice);
  return { choice, isSure: false };
}

type Outcome = PlannedGuest | RefusedGuest;

/** All are planned at once on one reader. They wait for each other only where they use `context.joint`. */
function planMembers(members: readonly MemberRequest[], context: PlanContext, checks: readonly PlanCheck[]) {
  const earlier = context.previous ? membersOfPlan(context.previous).map(({ plan }) => plan) : [];
  const open = members.map((member) => ({
    ...member,
    drafted: Promise.withResolvers<readonly PlanChange[]>(),
    /** Its choice in each round. A guest that lets the others go first moves on to the next one. */
    chosen: Array.from({ length: ROUNDS }, () => Promise.withResolvers<readonly unknown[]>()),
  }));
  const changes = Promise.all(open.map(({ drafted }) => drafted.promise)).then((lists) => lists.flat());
  const vmids = members.map(({ guest }) => guest.vmid);
  const choicesOf = async (some: typeof open, round: number) =>
    (await Promise.all(some.map(({ chosen }) => chosen[round]?.promise ?? []))).flat();

  const outcomes = open.map(async ({ command, values, guest, drafted, chosen }, index): Promise<Outcome> => {
    let round = 0;
    // Nobody may be left waiting for a guest that was refused, or that had nothing to choose.
    const release = () => {
      for (const { resolve } of [drafted, ...chosen]) resolve([]);
    };
    async function inTurn<T>(choose: (earlier: readonly NonNullable<T>[]) => Promise<T>): Promise<T> {
      const choice = await choose((await choicesOf(open.slice(0, index), round)) as NonNullable<T>[]);
      if (choice === undefined) return choice;
      chosen[round]?.resolve([choice]);
      for (const { resolve } of chosen) resolve([]);
      return choice;
    }
    function afterOthers<T>(): Promise<readonly T[]> {
      chosen[round]?.resolve([]);
      round += 1;
      return choicesOf(open, round - 1) as Promise<T[]>;
    }
    const previous = earlier.find(({ target }) => target.vmid === guest.vmid);
    // Its turn comes last, and has its own checks. Until then, no backup storage holds up the others or voids their approval.
    if (previous && isFromBackup(previous) && !(await isOnline(previous.target.node, context))) {
      release();
      return { guest, plan: previous };
    }
    let isRestore = false;
    const draft: ChangeCommand['plan'] = async (...given) => {
      try {
        const body = await command.plan(...given);
        isRestore = takesTurnOfRestore(body);
        drafted.resolve(changesOfPlan(body));
        return body;
      } finally {
        release();
      }
    };
    const own = { ...context, previous, joint: { vmids, changes, inTurn, afterOthers } };
    try {
      const plan = await makeCheckedPlan({ ...command, plan: draft }, values, own, checks);
      return { guest, plan: withGuestAsTarget(plan, guest) };
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      return { guest, failure: (isRestore && error.failure.kind !== 'no-quorum' ? asLeftOut(error) : error).failure };
    }
  });
  return Promise.all(outcomes);
}

const isFromBackup = ({ recovery }: Pick<Plan, 'recovery'>): boolean => recovery?.source === 'backup';

/** On a spare, standbys and restores have one start order, and a refusal of either leaves only that guest out. */
const takesTurnOfRestore = (plan: Pick<Plan, 'recovery'>): boolean =>
  isFromBackup(plan) || plan.recovery?.source === 'standby';

const isOnline = async (node: string | undefined, { everything }: PlanContext): Promise<boolean> =>
  (await everything.nodes()).some(({ name, online }) => name === node && online);

const mayNotFit = ({ risks }: Plan): boolean => risks.some(({ code }) => code === 'may-not-fit');

/** A recovery restores guests after all others: by start order, and the small ones first. A list begins with those that fit. */
function compareRestores(a: Plan, b: Plan): number {
  const [isOne, isOther] = [takesTurnOfRestore(a), takesTurnOfRestore(b)];
  if (!isOne && !isOther) return Number(mayNotFit(a)) - Number(mayNotFit(b));
  if (!isOne || !isOther) return Number(isOne) - Number(isOther);
  const orderOf = ({ recovery }: Plan) => recovery?.startOrder ?? Number.MAX_SAFE_INTEGER;
  return orderOf(a) - orderOf(b) || expectedSecondsOf(a) - expectedSecondsOf(b);
}

/** Members are told apart by their targets, but the removal of access that only waits has the person as its target. */
function withGuestAsTarget(plan: Plan, { vmid, name }: MemberRequest['guest']): Plan {
  if (plan.target.vmid !== undefined) return plan;
  // Its kind and id stay, since policies may read whom a request is about.
  return { ...plan, target: { ...plan.target, vmid, name } };
}

/** Guests with these dangers come last and in this order, since the others or the run itself need them. */
const NEEDED_BY_OTHERS: readonly PlanDangerCode[] = ['gateway', 'jump-host', 'carries-bot'];

/** An approved order stays, so that a danger which has gone changes no plan. */
function placeInRun({ risks, target }: Plan, { previous }: PlanContext): number {
  const approved = previous?.members?.find((member) => member.target.vmid === target.vmid);
  return Math.max(-1, ...[...risks, ...(approved?.risks ?? [])].map(({ code }) => NEEDED_BY_OTHERS.indexOf(code)));
}

/** Each first grant links the person to GitHub. If the second did so again, its undo would take the link from the first. */
function withoutRepeatedRecords(plans: readonly Plan[]): readonly Plan[] {
  const written = new Set<string>();
  return plans.map((plan) => {
    const steps = plan.steps.filter(({ call }) => !written.has(canonicalJson(call)));
    for (const { call } of steps) if (isRecordWrite(call)) written.add(canonicalJson(call));
    return { ...plan, steps };
  });
}
