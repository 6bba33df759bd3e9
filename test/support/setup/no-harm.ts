import { afterAll, afterEach, expect } from 'vitest';
import { Harms } from '../../../adapters/simulator/cluster/harms.ts';

/** A test fails if a client has harmed any simulated cluster of its process, whichever helper started that. */

const harmed = new Set<Harms>();
Harms.onNote = (harms) => harmed.add(harms);

function expectNoHarm(): void {
  const notes = [...harmed].flatMap((harms) => harms.take());
  harmed.clear();
  expect(notes, 'harm that was done to a simulated cluster').toEqual([]);
}

afterEach(expectNoHarm);
afterAll(expectNoHarm);
