import { GUEST_RULES } from '../../../src/core/defaults.ts';
import { choiceOption } from '../../parts/options.ts';

export const houseRuleOption = choiceOption(GUEST_RULES, { summary: 'Which house rule', example: 'rule:swap' });
