import { setFlagsFromString } from 'node:v8';

/** From so many guests on, one look at a cluster leaves megabytes behind. */
const MANY = 1000;

let isMade = false;

/**
 * V8 takes a bot that rests between its looks for idle, and collects the whole heap whenever that has grown by a few
 * megabytes: with a large cluster after nearly every look. There the heap may double first. V8 reads this flag after each
 * collection, so it can be set late, and small clusters keep their small heap.
 */
export function makeRoomFor(guests: Readonly<Record<number, unknown>>): void {
  if (isMade || Object.keys(guests).length < MANY) return;
  isMade = true;
  setFlagsFromString('--heap-growing-percent=100');
}
