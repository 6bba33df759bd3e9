import { throwRefusal } from '../../../src/core/failure.ts';
import { goBackAdvice } from '../../../src/core/old-disks/offers.ts';
import { joinLines } from '../../../src/core/text/card-text.ts';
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
  const why = joinLines([...left.map(describeFact), ...rootBlocksOf(left)]);
  const waiting = left.find(({ stay }) => stay?.goesBack)?.stay;
  if (waiting) {
    const { says, command } = goBackAdvice({ ...waiting.guest, node });
    throwRefusal('conflict', { why, next: says, offers: [command], needs: [] });
  }
  if (room) {
    const { lines, offers } = wordRoomToMake(room);
    const next = joinLines(['make room there.', ...lines]);
    throwRefusal('conflict', { why: joinLines([why, ...observations.map(describeFact)]), next, offers, needs: [] });
  }
  throwRefusal('conflict', {
    why,
    next: 'resolve that, then ask again',
    needs: [],
  });
}
