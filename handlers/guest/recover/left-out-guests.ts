import { rootBlocksOfGuest } from '../../../src/core/changes/joint-text.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { LeftOutGuest } from '../../../src/core/plans/left-out.ts';
import { untyped } from '../../../src/core/text/card-text.ts';
import type { GuestOutcome, Outcome } from '../../../src/core/text/outcome-rows.ts';

/** A recovery names the guests that it leaves out. Their reasons and root's lines are in Details. */

/** A longer reason would bury the names. */
const LONGEST_CAUSE = 110;
const SEE_DETAILS = 'Details says why, and what can be done.';

export function leftOutOutcomes(leftOut: readonly LeftOutGuest[], offNode: string | undefined): GuestOutcome[] {
  const byOutcome = Map.groupBy(leftOut, (guest) => JSON.stringify(outcomeOf(guest, offNode)));
  return [...byOutcome.values()].flatMap((alike) =>
    alike.map((guest) => ({
      guest: { vmid: guest.vmid, name: guest.name },
      outcome: outcomeOf(guest, offNode),
      cause: causeOf(alike),
      why: untyped(guest.why),
    })),
  );
}

function outcomeOf({ isLeftToHa, needless, nodes }: LeftOutGuest, offNode: string | undefined): Outcome {
  if (isLeftToHa) return { is: 'left-to-ha', isDoubted: !needless };
  if (needless) return { is: 'runs' };
  return { is: 'stays-down', until: nodes.find((node) => node === offNode) };
}

function causeOf(alike: readonly LeftOutGuest[]): string | undefined {
  if (alike.every(({ needless }) => needless)) return undefined;
  const cause = alike.length === 1 ? alike[0]?.brief : undefined;
  return cause && cause.length <= LONGEST_CAUSE ? `${cause}.` : SEE_DETAILS;
}

export const rootBlocksOf = (leftOut: readonly LeftOutGuest[]): readonly CardText[] =>
  leftOut.flatMap(rootBlocksOfGuest);
