import type { NodeQuestions } from '../../core/systems/systems.ts';

/** A query is due `every` seconds after it was last sent, and at once if the poll before did not list it. */
export interface SystemQuery {
  readonly endpoint: string;
  readonly every: number;
  /** The arguments of a question to the program on a node. */
  readonly fields?: NodeQuestions[string];
  /** It is wanted up to one interval early, so that it can wait for the next regular call to the nodes. */
  readonly isEarly?: boolean;
  /** Questions to the API with the same queue are asked one after the other. */
  readonly queue?: string;
}
