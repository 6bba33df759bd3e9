import type { Vocabulary } from '../../src/core/commands/vocabulary.ts';
import { TOPICS } from '../help/topics/words.ts';
import { COMMAND_CUES } from './commands.ts';
import { LIMITS } from './limits.ts';
import { DISTRIBUTIONS, FILLERS, OPTION_WORDS, SYNONYMS, USUAL_NAMES } from './words.ts';

export const vocabulary: Vocabulary = {
  synonyms: SYNONYMS,
  fillers: FILLERS,
  usualNames: USUAL_NAMES,
  distributions: DISTRIBUTIONS,
  commands: COMMAND_CUES,
  options: OPTION_WORDS,
  limits: LIMITS,
  topics: TOPICS.flatMap(({ words }) => words),
};
