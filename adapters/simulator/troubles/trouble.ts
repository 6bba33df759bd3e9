import type { SimulatedGuest } from '../cluster/state.ts';
import type { Simulator } from '../simulator.ts';

/**
 * Something that goes wrong on an ordinary day, with the way to undo it. It names nodes and guests of the demo's
 * world.
 */
export interface DemoTrouble {
  readonly id: string;
  readonly group: string;
  /** The thing that it happens to. */
  readonly label: string;
  /** The text of its switch while the trouble is absent, which says what a press will break. */
  readonly breaks: string;
  /** The text of its switch while the trouble lasts, which says how a press will fix it. */
  readonly mends: string;
  isWell(simulator: Simulator): boolean;
  begin(simulator: Simulator): void;
  end(simulator: Simulator): void;
}

export function demoGuest({ world }: Simulator, vmid: number): SimulatedGuest {
  const guest = world.guest(vmid);
  if (!guest) throw new Error(`this world has no guest ${vmid}`);
  return guest;
}
