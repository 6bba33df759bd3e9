import type { NodeAnswer } from '../../../src/core/systems/systems.ts';
import type { AgentConfig, AgentState } from '../node-program/call.ts';

/** One question of the verb `system.facts`, answered as the real program would. */
export interface FactsQuestion {
  answer(agent: AgentState, fields: Readonly<Record<string, unknown>>, config: AgentConfig): NodeAnswer;
}

export type FactsQuestions = Readonly<Record<string, FactsQuestion>>;
