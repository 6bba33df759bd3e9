import { isGuestChange, type PlanChange } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import { guestsOfChanges } from './guests.ts';
import { makesHaStop } from './ha-state.ts';

/** After changes of these kinds a guest or a node is away, for a while or for ever. */
export const INTERRUPTING_KINDS = [
  'stop',
  'move',
  'destroy',
  'replace',
  'rollback',
  'ha',
  'node-emptied',
  'node-off',
] as const satisfies readonly PlanChange['kind'][];

export function mayInterrupt(change: PlanChange): boolean {
  if (change.kind === 'move') return change.running;
  return change.kind !== 'ha' || makesHaStop(change);
}

export interface InterruptedMachines {
  readonly guests: readonly Guest[];
  readonly nodes: readonly string[];
}

export function interruptedBy(changes: readonly PlanChange[], context: CheckContext): InterruptedMachines {
  const isInterrupted = (change: PlanChange & { readonly vmid: number }) => {
    const guest = context.guest(change.vmid);
    // A VM goes on running while it moves.
    if (change.kind === 'move') return guest?.type === 'lxc';
    return change.kind !== 'ha' || guest?.status !== 'stopped';
  };
  return {
    guests: guestsOfChanges(changes.filter(isGuestChange).filter(isInterrupted), context),
    nodes: changes
      .filter((change) => change.kind === 'node-emptied' || change.kind === 'node-off')
      .map(({ node }) => node),
  };
}

/** A guest that the plan only moves is back as soon as it has arrived. */
export const isOnlyMoved = (vmid: number, interruptions: readonly PlanChange[]): boolean =>
  interruptions.every((change) => !isGuestChange(change) || change.vmid !== vmid || change.kind === 'move');
