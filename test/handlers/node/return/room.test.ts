import { expect, test } from 'vitest';
import { findGuestsWithoutRoom } from '../../../../handlers/node/return/room.ts';

// biome-ignore format: this is a table
test.each<[string, number[], number | undefined, string[], number[]]>([
  ['guests that fit together all move', [10, 10], 40, ['tank'], []],
  ['each fits alone, but not all together', [20, 15, 20], 40, [], [2]],
  ['a tenth stays free beside old disks', [20, 15], 40, ['tank'], [1]],
  ['a small guest takes the room that a large one cannot', [35, 10], 40, ['tank'], [0]],
  ['a guest that copies nothing needs no room', [0], 5, ['tank'], []],
  ['an unknown room keeps nobody away', [500], undefined, ['tank'], []],
])('%s', (_, sizes, free, withOldDisks, staying) => {
  const arrivals = sizes.map((bytes, vmid) => ({ vmid, bytesByStorage: new Map([['tank', bytes]]) }));
  const found = findGuestsWithoutRoom(arrivals, [{ id: 'tank', free, total: 100 }], new Set(withOldDisks));
  expect([...found]).toEqual(staying.map((vmid) => [vmid, 'tank']));
});
