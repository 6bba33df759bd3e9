import { letHeapDouble } from '../core/v8-flags.cjs';

/** From so many guests on, one look at a cluster leaves megabytes behind. */
const MANY = 1000;

let isMade = false;

/** Lets the heap double between collections once a cluster is large, which trades memory for CPU. */
export function makeRoomFor(guests: Readonly<Record<number, unknown>>): void {
  if (isMade || Object.keys(guests).length < MANY) return;
  isMade = true;
  letHeapDouble();
}
