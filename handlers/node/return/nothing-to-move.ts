import { throwRefusal } from '../../../src/core/failure.ts';
import { goBackAdvice } from '../../../src/core/old-disks/offers.ts';
import { cardTextAsString, joinLines } from '../../../src/core/text/card-text.ts';
import { describeFact, type ReturnFact, rootBlocksOf } from './facts.ts';
import { type RoomToMake, wordRoomToMake } from './make-room.ts';

interface Restored {
  readonly room: RoomToMake | undefined;
  readonly observations: readonly ReturnFact[];
}

/** Refuses a return that has no step. `left` says why each guest stays away. */
export function refuseEmptyPlan(node: string, left: readonly ReturnFact[], { room, observations }: Restored): never {
  if (left.length === 0)
    throwRefusal('conflict', {
      why: `${node} is not in maintenance, and has no guests to return`,
      next: 'nothing to do',
    });
  const why = joinLines(describeOnce(left));
  const details = rootBlocksOf(left);
  const waiting = left.find(({ stay }) => stay?.goesBack)?.stay;
  if (waiting) {
    const { says, command } = goBackAdvice({ ...waiting.guest, node });
    throwRefusal('conflict', { why, next: says, details, offers: [command], needs: [] });
  }
  if (room) {
    const { lines, offers } = wordRoomToMake(room);
    const next = joinLines(['make room there.', ...lines]);
    const whole = joinLines([why, ...observations.map(describeFact)]);
    throwRefusal('conflict', { why: whole, next, details, offers, needs: [] });
  }
  const next = 'resolve that, then ask again';
  if (details.length === 0) throwRefusal('conflict', { why, next, needs: [] });
  const rootLines = details.map(cardTextAsString).join('\n');
  throwRefusal('conflict', { why, next: `${next}. Details has root’s lines`, details, rootLines, needs: [] });
}

/** Guests with the same reason share a line. */
const describeOnce = (facts: readonly ReturnFact[]): string[] =>
  [...Map.groupBy(facts, ({ value }) => value)].map(([value, alike]) =>
    describeFact({ label: alike.map(({ label }) => label).join(', '), value }),
  );
