import type { NodeAnswer } from '../../../src/core/systems.ts';
import type { AgentConfig, AgentState } from '../node-agent/call.ts';
import type { FieldChecks } from '../node-agent/fields.ts';

/** One question of the verb `system.facts`, answered as the real program would. */
export interface FactsQuestion {
  /** The first version of the program that knows it. A node that plays an earlier one refuses the call. */
  readonly since?: string;
  readonly needs?: FieldChecks;
  readonly may?: FieldChecks;
  answer(agent: AgentState, fields: Readonly<Record<string, unknown>>, config: AgentConfig): NodeAnswer;
}

export type FactsQuestions = Readonly<Record<string, FactsQuestion>>;
