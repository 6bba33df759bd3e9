import { expect, test } from 'vitest';
import { type ReturnFact, staying, withRootLine } from '../../../../handlers/node/return/facts.ts';
import type { RoomToMake } from '../../../../handlers/node/return/make-room.ts';
import { refuseEmptyPlan } from '../../../../handlers/node/return/nothing-to-move.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import { judgedKept } from '../../../support/commands/set-aside.ts';

const GUEST = judgedKept().guest!;
const STAYS = staying(GUEST, 'Short.', 'long');
const ROOM = { node: 'ovh2', guests: [{ vmid: 103, name: 'robotoff' }] };

function refusal(left: ReturnFact[], room: RoomToMake | undefined) {
  try {
    return refuseEmptyPlan('ovh2', left, { room, observations: [] });
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return plainFailure(error.failure);
  }
}

// biome-ignore format: this is a table
test.each<[string, ReturnFact[], RoomToMake | undefined, RegExp]>([
  ['no guest is away', [], undefined, /^nothing to do$/],
  ['a guest cannot move', [STAYS], undefined, /^resolve that/],
  ['old disks are in the way', [STAYS], ROOM, /^make room.*disk remove/s],
  ['a guest has not run since its restore', [STAYS, staying(GUEST, '', '', { goesBack: true })], ROOM, /^start 103 from its old disks/],
])('the next step of a return that has nothing to move, where %s', (_, left, room, words) => {
  expect(refusal(left, room).next).toMatch(words);
});

test('guests with the same reason share a line, and root’s lines are no part of the reason', () => {
  const guests = [GUEST, { ...GUEST, vmid: 104, name: 'db' }];
  const left = guests.map((guest) => withRootLine(staying(guest, '', 'long'), guest, 'ovh1', `mv ${guest.vmid}`));
  const { why, details, rootLines } = refusal(left, undefined);

  expect(why).toBe(`103 ${GUEST.name}, 104 db: long`);
  expect(details).toEqual([103, 104].map((vmid) => `# For ${vmid}, as root on ovh1:\nmv ${vmid}`));
  expect(rootLines).toContain('mv 104');
});
