import type { ChangeOf } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { guestsNotRecovered } from './guests.ts';

export const setsCoresOrMemory = ({ values }: ChangeOf<'configure'>): boolean =>
  ['cores', 'sockets', 'memory'].some((key) => key in values);

export interface ResizedGuest {
  readonly guest: Guest;
  readonly values: Readonly<Record<string, string>>;
}

/** Returns each guest with all that the plan sets on it, since its sizes count together. */
export function resizedGuests(
  changes: readonly ChangeOf<'configure'>[],
  context: CheckContext,
): readonly ResizedGuest[] {
  return guestsNotRecovered(changes, context).map((guest) => {
    const ofGuest = changes.filter(({ vmid }) => vmid === guest.vmid);
    return { guest, values: Object.fromEntries(ofGuest.flatMap(({ values }) => Object.entries(values))) };
  });
}
