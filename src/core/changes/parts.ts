import type { Plan, PlannedStep } from '../plans/plan.ts';
import { isGuestChange, type PlanChange } from './change.ts';
import { changesOfPlan, changesOfStep } from './step-changes.ts';

/**
 * A long run is a row of short ones under one approval. Its parts follow from the steps and are not stored, so every
 * command has them, and so has a plan that an earlier version began.
 */
export interface PlanPart {
  readonly kind: PartKind;
  /** The node whose turn it is, in a plan about nodes. */
  readonly node: string | undefined;
  /** The index of its first step in the plan. The others follow without a gap. */
  readonly first: number;
  readonly steps: readonly PlannedStep[];
  /** The guests that its steps change, also by way of HA or of a boot. */
  readonly vmids: readonly number[];
}

/**
 * - `reboot`: the node reboots or shuts down.
 * - `restart`: the guests that went down with it are started again.
 * - `wait`: the steps only wait, read, or write the bot's own records.
 * - `work`: anything else, such as all that a plan over several guests does to one of them.
 */
export type PartKind = 'install' | 'empty' | 'reboot' | 'restart' | 'home' | 'wait' | 'work';

type PlanSteps = Pick<Plan, 'steps' | 'target' | 'members'>;

/** Every step is in exactly one part. A plan about one guest is one part, since it is done or undone as a whole. */
export function partsOfPlan({ steps, target, members }: PlanSteps): readonly PlanPart[] {
  if (members) {
    let end = 0;
    return members.map(({ stepCount }) => {
      const first = end;
      end += stepCount;
      return createPart('work', undefined, first, steps.slice(first, end));
    });
  }
  if (target.vmid !== undefined) return [createPart('work', undefined, 0, steps)];
  const parts: PlanPart[] = [];
  const targetNode = target.kind === 'node' ? target.id : undefined;
  for (const turn of splitWhere(steps, (n) => steps[n]?.stage !== steps[n - 1]?.stage)) {
    const node = turn.steps[0]?.stage ?? targetNode;
    const kinds = node === undefined ? [] : kindsInTurn(node, turn.steps);
    const isAboutNode = kinds.some((kind) => kind !== 'work' && kind !== 'wait');
    const beginsPart = isAboutNode ? (n: number) => kinds[n] !== kinds[n - 1] : beginsNextSubject(turn.steps);
    for (const piece of splitWhere(turn.steps, beginsPart)) {
      const kind = isAboutNode ? kinds[piece.first] : undefined;
      parts.push(createPart(kind ?? 'work', node, turn.first + piece.first, piece.steps));
    }
  }
  return parts;
}

export const partOfStep = (parts: readonly PlanPart[], n: number): PlanPart | undefined =>
  parts.find(({ first, steps }) => n >= first && n < first + steps.length);

/** Whether the change leaves the cluster as it is. */
export const isBookkeeping = ({ kind }: PlanChange): boolean => kind === 'record' || kind === 'look';

function createPart(kind: PartKind, node: string | undefined, first: number, steps: readonly PlannedStep[]): PlanPart {
  const ofGuests = changesOfPlan({ steps }).filter(isGuestChange);
  return { kind, node, first, steps, vmids: [...new Set(ofGuests.map(({ vmid }) => vmid))] };
}

function splitWhere(steps: readonly PlannedStep[], begins: (n: number) => boolean) {
  const firsts = [...steps.keys()].filter((n) => n === 0 || begins(n));
  return firsts.map((first, index) => ({ first, steps: steps.slice(first, firsts[index + 1]) }));
}

function kindsInTurn(node: string, steps: readonly PlannedStep[]): readonly PartKind[] {
  const inTurn = new Set(changesOfPlan({ steps }).map(({ kind }) => kind));
  return steps.map((step): PartKind => {
    // The step's own change stands before those that it causes.
    const change = changesOfStep(step).find((candidate) => !isBookkeeping(candidate));
    if (!change) return 'wait';
    if (change.kind === 'node-update') return 'install';
    if (change.kind === 'node-off') return 'reboot';
    if (change.kind === 'node-emptied') return 'empty';
    if (change.kind === 'node-returned') return 'home';
    if (change.kind === 'maintenance') return change.enable ? 'empty' : 'home';
    if (change.kind === 'move' && change.target === node) return 'home';
    if ((change.kind === 'move' || change.kind === 'stop') && inTurn.has('node-emptied')) return 'empty';
    if (change.kind === 'start' && inTurn.has('node-off')) return 'restart';
    if (change.kind === 'start' && inTurn.has('node-returned')) return 'home';
    return 'work';
  });
}

/** A part begins with another guest or node, but only where no earlier one is left half done. */
function beginsNextSubject(steps: readonly PlannedStep[]): (n: number) => boolean {
  const subjects = steps.map((step) => changesOfStep(step).flatMap(subjectsOfChange));
  const lastStepOf = new Map(subjects.flatMap((ofStep, n) => ofStep.map((subject) => [subject, n] as const)));
  const firsts = new Set<number>();
  let busyUntil: number | undefined;
  for (const [n, ofStep] of subjects.entries()) {
    if (ofStep.length > 0 && busyUntil !== undefined && n > busyUntil) firsts.add(n);
    for (const subject of ofStep) busyUntil = Math.max(busyUntil ?? n, lastStepOf.get(subject) ?? n);
  }
  return (n) => firsts.has(n);
}

function subjectsOfChange(change: PlanChange): readonly (number | string)[] {
  if (isGuestChange(change)) return [change.vmid];
  if (change.kind === 'ha-rule') return change.vmids ?? [];
  // The keys of the jump host belong to the guest that they lead to.
  return 'node' in change && change.kind !== 'jump-keys' ? [change.node] : [];
}
