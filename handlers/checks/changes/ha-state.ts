import type { PlanChange } from '../../../src/core/changes/change.ts';

/** HA starts or stops a guest as soon as its wanted state says so. A new entry without one is `started`. */

export function makesHaStart(change: PlanChange): boolean {
  if (change.kind !== 'ha') return false;
  return change.state === 'started' || (change.how === 'add' && change.state === undefined);
}

export const makesHaStop = (change: PlanChange): boolean =>
  change.kind === 'ha' && (change.state === 'stopped' || change.state === 'disabled');
