import { letHeapDouble } from '../../core/v8-flags.cjs';

/** From so many guests on, one poll of a cluster leaves megabytes of garbage. */
const MANY_GUESTS = 1000;

let isHeapWidened = false;

/** Lets the heap double between collections once a cluster is large, which trades memory for CPU. */
export function widenHeapIfManyGuests(guests: Readonly<Record<number, unknown>>): void {
  if (isHeapWidened || Object.keys(guests).length < MANY_GUESTS) return;
  isHeapWidened = true;
  letHeapDouble();
}
