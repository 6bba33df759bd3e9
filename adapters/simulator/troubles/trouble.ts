import type { Simulator } from '../simulator.ts';

/** What goes wrong on an ordinary day, each with the way back. They name nodes and guests of the demo's world. */
export interface Trouble {
  readonly id: string;
  readonly group: string;
  /** What it happens to. */
  readonly label: string;
  /** What a switch does next: while all is well, and while it is not. */
  readonly breaks: string;
  readonly mends: string;
  isWell(simulator: Simulator): boolean;
  begin(simulator: Simulator): void;
  end(simulator: Simulator): void;
}
