import type { Change } from '../../../src/core/changes/change.ts';

/** HA starts or stops a guest as soon as its wanted state says so. A new entry without one is `started`. */

export function haStarts(change: Change): boolean {
  if (change.kind !== 'ha') return false;
  return change.state === 'started' || (change.how === 'add' && change.state === undefined);
}

export const haStops = (change: Change): boolean =>
  change.kind === 'ha' && (change.state === 'stopped' || change.state === 'disabled');
