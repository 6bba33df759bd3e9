import { keptBackupIn } from '../backups/kept-backups.ts';
import type { StoredStep } from '../store/store.ts';
import { quoteForShell } from '../text/shell-word.ts';
import { isNodeCall, type Plan, type PlannedStep } from './plan.ts';
import type { RequestRecord } from './request.ts';

/** The commands to type after a step went wrong. The node program logs every call of a run and how it ended. */
export function manualCleanupLines({ byHand = [], call, probe }: PlannedStep, run: string): readonly string[] {
  const lines = byHand.map((line) => line.replaceAll('{run}', run));
  if (probe.kind === 'guest-restored' && probe.type === 'qemu' && !probe.isRecovery)
    lines.unshift(`If an empty VM is left, remove it: {root}vm destroy vmid:${probe.vmid}`);
  if (isNodeCall(call)) lines.push(`ssh root@${call.node} journalctl -t bascule-node -g ${run}`);
  return lines;
}

/** Plans store their shell commands for root. A team that has no root logins types them through sudo. */
export function throughLogin(command: string, login = 'root'): string {
  if (login === 'root') return command;
  return command.replace(/^ssh root@(\S+) /, (_, node: string) => `ssh -t ${quoteForShell(`${login}@${node}`)} sudo `);
}

/** A request's `left` mixes what its steps give to type on a node with what people read, such as a command for the chat. */
export function splitLeftovers({ id, plan, left }: Pick<RequestRecord, 'id' | 'plan' | 'left'>, login = 'root') {
  const byHand = new Set(plan.steps.flatMap((step) => [...(step.byHand ?? []), ...manualCleanupLines(step, id)]));
  const isCommand = (line: string) => byHand.has(line) && !line.includes('{root}');
  return {
    // Releases up to 0.4.0 stored some commands with their placeholder.
    commands: left.filter(isCommand).map((line) => throughLogin(line.replaceAll('{run}', id), login)),
    stillThere: left.filter((line) => !isCommand(line)),
  };
}

/** Describes what a step leaves on purpose. It is undefined if the plan says nothing, or what the step made is not known. */
export function describeWhatStays({ stays }: PlannedStep, { result }: StoredStep): string | undefined {
  if (!stays?.includes('{made}')) return stays;
  if (typeof result === 'string') return stays.replaceAll('{made}', () => result);
  // The line is stored when the run ends, so it says nothing of a protection that may change later.
  const kept = keptBackupIn({ result });
  return kept && `${stays.slice(0, stays.indexOf('{made}'))}${kept.volid}.`;
}

/** Describes what earlier steps made, such as the backup that brings back what a later step may have destroyed. */
export function describeWhatStepsMade(steps: readonly PlannedStep[], rows: readonly StoredStep[]): readonly string[] {
  const lines: string[] = [];
  for (const [n, step] of steps.entries()) {
    const doneRow = rows.find((row) => row.n === n && row.state === 'done');
    if (!doneRow || !step.stays?.includes('{made}')) continue;
    const line = describeWhatStays(step, doneRow);
    if (line !== undefined) lines.push(line);
  }
  return lines;
}

/** The first line of the note of a run whose other steps went on. */
export const describeFailedSteps = (count: number, { steps }: Pick<Plan, 'steps'>): string =>
  `${count} of ${steps.length} steps did not work`;

export const describeOutcome = ({ says, state, note }: StoredStep): string =>
  `${says}: ${state === 'done' ? 'done' : note.replaceAll('\n', '; ')}`;
