import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { CONFIGURE_GUEST } from '../../src/core/operations/guest/config.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { guestOption } from '../options/index.ts';
import { type ExceptionIntent, houseRuleOption, planRuleException } from './exceptions/plan.ts';

export const rulesEnforce = defineCommand({
  name: 'rules enforce',
  summary: 'End the exception of a guest from a house rule',
  examples: ['rules enforce 104 swap'],
  options: { vmid: guestOption, rule: houseRuleOption },
  positional: ['vmid', 'rule'],
  action: 'rules.enforce',
  privileges: CONFIGURE_GUEST.privileges,
  risk: 'routine',
  version: 1,
  plan: (wanted, context: PlanContext<ExceptionIntent>) => planRuleException(wanted, undefined, context),
  preview: (plan) =>
    previewCard(plan, ['The guest itself is not changed. Only the tag and the reason in its notes are removed.']),
  result: (plan, run) =>
    resultCard(`Exception ended: house rule ${plan.intent.rule} holds for ${plan.target.id} ${plan.target.name}`, run, [
      cardText`Next, to follow the rule: ${commandText('rules fix', { vmid: plan.target.id })}`,
    ]),
});
