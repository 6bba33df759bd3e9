import type { NodeAnswer } from '../../../src/core/systems/systems.ts';
import type { ProgramConfig, ProgramState } from '../node-program/call.ts';

/** One question of the verb `system.facts`, answered as the real program would. */
export interface FactsQuestion {
  answer(agent: ProgramState, fields: Readonly<Record<string, unknown>>, config: ProgramConfig): NodeAnswer;
}

export type FactsQuestions = Readonly<Record<string, FactsQuestion>>;
