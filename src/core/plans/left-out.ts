import type { Guest } from '../cluster/guests.ts';
import type { Failure } from '../failure.ts';

/** A guest that a request for several names, and its plan does not touch. It is stored with the plan. */
export interface LeftOutGuest
  extends Pick<Guest, 'type' | 'vmid' | 'name'>,
    Pick<Failure, 'needless' | 'isLeftToHa' | 'brief' | 'rootLines'> {
  /** The whole reason, with the way on. */
  readonly why: string;
  /** Its own node, and those whose return would help it. */
  readonly nodes: readonly string[];
}
