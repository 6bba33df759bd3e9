import type { PlannedStep } from '../../core/plans/plan.ts';
import { Interrupted } from '../abort-signal.ts';

/** A step with its index `n` in the plan. */
export interface NumberedStep {
  readonly n: number;
  readonly planned: PlannedStep;
}

/** Neighbours that may run beside each other are one group; every other step is by itself. They count from `first`. */
export function groupParallelSteps(steps: readonly PlannedStep[], first = 0): readonly (readonly NumberedStep[])[] {
  const groups: NumberedStep[][] = [];
  for (const [index, planned] of steps.entries()) {
    const n = first + index;
    const last = groups.at(-1);
    if (planned.beside && last?.at(-1)?.planned.beside) last.push({ n, planned });
    else groups.push([{ n, planned }]);
  }
  return groups;
}

/** Works through the steps in their order, as many at once as each allows. A light step may overtake a heavy one. */
export async function runStepsInParallel(
  steps: readonly NumberedStep[],
  work: (step: NumberedStep) => Promise<void>,
): Promise<void> {
  const waiting = [...steps];
  const running = new Map<NumberedStep, Promise<void>>();
  const mayStart = ({ planned: { beside } }: NumberedStep): boolean => {
    const isHeavyRunning = [...running.keys()].some(({ planned }) => planned.beside?.heavy);
    if (beside?.heavy && isHeavyRunning) return false;
    return running.size < (beside?.most ?? 1);
  };
  try {
    while (waiting.length + running.size > 0) {
      const next = waiting.find(mayStart);
      if (!next) {
        await Promise.race(running.values());
        continue;
      }
      waiting.splice(waiting.indexOf(next), 1);
      const ended = work(next).then(() => void running.delete(next));
      running.set(next, ended);
    }
  } catch (error) {
    // The other steps are being interrupted too, and the journal must stay open until the last of them has ended.
    if (error instanceof Interrupted) await Promise.allSettled(running.values());
    throw error;
  }
}
