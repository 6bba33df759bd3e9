import type { Plan, PlannedStep } from './plan.ts';
import type { StepRecord } from './request.ts';

/** What the row of a start, shutdown or reboot keeps as its `result`. */
export type PowerResult = {
  /** The guest did not shut down in time, and was then seen running. */
  readonly runsOn?: true;
  /** The id of the forced stop that ended the step's task. */
  readonly overruledBy?: string;
  /** `later-run` means that another run took the VM down before its agent had answered. */
  readonly boot?: 'confirmed' | 'no-answer' | 'later-run';
  /** With `no-answer`: when the wait ended, the agent could not be asked safely. */
  readonly wasAgentSkipped?: true;
};

export const BOOT_WAIT_MINUTES = 5;
/** A wait in vain stops the other reboots, and Windows installs its updates while it boots. */
export const BOOT_WAIT_BEFORE_NEXT_MINUTES = 10;

/** Returns the VM that the step reboots, if its guest agent is expected to answer afterwards. */
export function rebootAwaitedBy({ probe, awaitsAgentOf: vmid }: PlannedStep) {
  const isReboot = probe.kind === 'guest-task' && probe.task === 'qmreboot';
  return isReboot && vmid !== undefined ? { node: probe.node, vmid } : undefined;
}

export const powerResultOf = (row: StepRecord | undefined): PowerResult => (row?.result ?? {}) as PowerResult;

/** Lists the steps that have started a VM whose guest agent is still awaited. */
export function awaitedBoots<Row extends StepRecord>({ steps }: Pick<Plan, 'steps'>, rows: readonly Row[]) {
  return steps.flatMap(({ name, awaitsAgentOf: vmid }) => {
    if (vmid === undefined) return [];
    const row = rows.find((one) => one.name === name);
    return row?.state === 'done' && !powerResultOf(row).boot ? [{ row, vmid }] : [];
  });
}
