import type { Json } from '../../core/basics/json.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { Clock } from '../../core/clock.ts';
import type { Plan, PlannedStep } from '../../core/plans/plan.ts';
import { formatDuration } from '../../core/text/format.ts';
import { throwIfInterrupted } from '../abort-signal.ts';
import type { RunJournal } from './journal.ts';

const PAUSE_SECONDS = 2;
/** A card drops a line that comes too soon after the last, and loses its line when it is drawn anew. */
const REPEAT_LINE_MS = 30_000;

interface GateTools {
  readonly journal: RunJournal;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  isCancelled(evidence: string): Promise<boolean>;
  onWait(line: string): Promise<void>;
  /** It gets the result of the probe with which the wait has ended. */
  onResult(result: Json): Promise<void>;
}

/**
 * Waits until the gate of a step is open, or somebody stops the run. Resolves why the step must not begin, if its time
 * is up. Nothing is written meanwhile, so a bot that is restarted looks again.
 */
export async function waitAtGate({ gate }: Pick<PlannedStep, 'gate'>, tools: GateTools): Promise<string | undefined> {
  if (!gate) return undefined;
  const { clock, journal, signal } = tools;
  const giveUpAt = clock.now() + toMs(gate.seconds);
  let shown: { readonly evidence: string; readonly at: number } | undefined;
  for (;;) {
    const seen = await Promise.all(gate.probes.map((probe) => journal.probe(probe)));
    const lacking = seen.filter(({ state }) => state !== 'done');
    const evidence = lacking.map((answer) => answer.evidence).join('; ');
    throwIfInterrupted(signal);
    if (lacking.length > 0 && (await tools.isCancelled(evidence))) return undefined;
    const isTimeUp = clock.now() >= giveUpAt;
    const result = seen.find((answer) => answer.result !== undefined)?.result;
    const isInVain = lacking.some(({ gaveUp }) => gaveUp !== undefined);
    if (result !== undefined && (lacking.length === 0 || isTimeUp || isInVain)) await tools.onResult(result);
    if (lacking.length === 0) return undefined;
    if (gate.seconds === 0 || isInVain) return evidence;
    if (isTimeUp) return `waited ${formatDuration(gate.seconds)} in vain: ${evidence}`;
    if (evidence !== shown?.evidence || clock.now() - shown.at >= REPEAT_LINE_MS) {
      shown = { evidence, at: clock.now() };
      await tools.onWait(`waiting: ${evidence}`);
    }
    await clock.wait(toMs(gate.pauseSeconds ?? PAUSE_SECONDS), signal);
    throwIfInterrupted(signal);
  }
}

/** Only a clear "no" of the earlier step counts. If its answer was lost, the approved step runs. */
export function isStepNeedless({ onlyIf }: PlannedStep, journal: RunJournal): boolean {
  if (!onlyIf) return false;
  const result = journal.rows.find(({ name }) => name === onlyIf.step)?.result;
  if (result === null || typeof result !== 'object') return false;
  return Object.entries(result).some(([key, value]) => key === onlyIf.reports && value === false);
}

/** Lists the earlier steps that must have succeeded before this one, with those that they need. */
export function stepsNeededBy({ needs = [] }: PlannedStep, { steps }: Plan): readonly string[] {
  const needed = new Set(needs);
  for (const step of steps.toReversed()) {
    if (needed.has(step.name)) for (const name of step.needs ?? []) needed.add(name);
  }
  return [...needed];
}
