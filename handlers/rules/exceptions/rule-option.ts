import { GUEST_RULES } from '../../../src/core/site/house-rules.ts';
import { choiceOption } from '../../options/index.ts';

export const houseRuleOption = choiceOption(GUEST_RULES, { summary: 'Which house rule', example: 'rule:swap' });
