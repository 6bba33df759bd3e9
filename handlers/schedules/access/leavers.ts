import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { isGrantActive } from '../../ssh/github/key-changes.ts';
import type { Pause } from '../../ssh/grants/memories.ts';
import { type HeldAccess, queuedForGrant } from '../../ssh/grants/plan-revoke.ts';
import { isPauseOver } from './closing.ts';

/** Decides which access of somebody who has left the chat ends, and when. Times are epoch milliseconds. */

/** Somebody who left long ago is no news. */
export const hasLeftLongAgo = (leftAt: number, now: number): boolean => now - leftAt > toMs(DAY);

/** Lists one grant for each guest. `since` is the schedule's first round. */
export function grantsToEnd(
  held: HeldAccess,
  { leftAt, since, now }: { readonly leftAt: number; readonly since: number; readonly now: number },
): readonly Grant[] {
  const wasGivenOnPurpose = ({ from }: Grant) => parseStamp(from) > leftAt && parseStamp(from) < since;
  const waiting = held.queued.filter(({ kind }) => kind === 'grant').map(({ grant }) => grant);
  const grants = [...held.grants.filter((grant) => !wasGivenOnPurpose(grant)), ...waiting].filter(
    (grant) => isGrantActive(grant, now) && queuedForGrant(held, grant)?.kind !== 'revoke',
  );
  return [...new Map(grants.map((grant) => [grant.vmid, grant])).values()];
}

/** The bot asks again only once its last request has ended and the pause is over. */
export function isRemovalDue(
  last: (Pause & { readonly request?: string | undefined }) | undefined,
  open: readonly { readonly id: string }[],
  now: number,
): boolean {
  return !last || (!open.some(({ id }) => id === last.request) && isPauseOver(last, now));
}
