import { canonicalJson } from '../../basics/json.ts';
import type { ApiCall, Plan, PlannedStep } from '../../plans/plan.ts';
import { readUpid } from '../../pve/upid.ts';
import { guestTaskType } from '../lookups.ts';
import { startStep } from './power.ts';
import { stopTaskStep } from './stop-task.ts';

/**
 * A recovery that ends early makes two calls that follow from its steps: it stops its own restores, and starts a guest
 * that it has given back on the node that has returned. Any run stops its own restore before that fills a storage.
 */

export const isRestoreStep = ({ probe }: Pick<PlannedStep, 'probe'>): boolean =>
  probe.kind === 'guest-restored' || probe.kind === 'guest-replaced';

export const isRestoreOfRecovery = ({ probe }: Pick<PlannedStep, 'probe'>): boolean =>
  probe.kind === 'guest-restored' && probe.isRecovery === true;

export const restoresInRecovery = ({ steps }: Pick<Plan, 'steps'>): boolean => steps.some(isRestoreOfRecovery);

/** The names of their rows in the journal, by which cards find them. */
export const STOPPED_RESTORE_ROW = 'undo:restore:stop';
export const STARTED_AT_HOME_ROW = 'undo:start:home';

/** It is undefined unless the step starts a guest while its node is off. */
export function startAtHomeStep({ probe, whileOff }: PlannedStep, name = ''): PlannedStep<ApiCall> | undefined {
  if (!whileOff || probe.kind !== 'guest-running') return undefined;
  const step = startStep({ node: whileOff.node, type: probe.type, vmid: probe.vmid, name });
  return { ...step, says: `${step.says} on ${whileOff.node}` };
}

/** It is undefined unless the task is a restore of that step's guest. */
export function stopRestoreStep({ probe }: PlannedStep, upid: string): PlannedStep | undefined {
  if (probe.kind !== 'guest-restored' && probe.kind !== 'guest-replaced') return undefined;
  const task = readUpid(upid);
  if (task?.type !== guestTaskType(probe.type, 'restore') || task.id !== String(probe.vmid)) return undefined;
  return { ...stopTaskStep(probe.node, upid, probe.vmid), says: `Stopping the restore of ${probe.vmid}` };
}

export function isRecoveryCallOfStep(call: ApiCall, step: PlannedStep): boolean {
  const upid = decodeURIComponent(call.path.split('/').at(-1) ?? '');
  const allowed = [startAtHomeStep(step), stopRestoreStep(step, upid)];
  return allowed.some((one) => one && canonicalJson(one.call) === canonicalJson(call));
}
