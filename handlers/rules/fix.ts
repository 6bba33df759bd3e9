import type { Card } from '../../src/core/chat/card.ts';
import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { guestPrivileges, REPLICATION_PRIVILEGES } from '../../src/core/operations/privileges.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { countOf } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { choiceOption, guestOption, optional } from '../options/index.ts';
import { haGapLines } from '../replication/jobs/ha-gap.ts';
import { planRuleFixes, type RuleFixIntent } from './fixes/plan.ts';

const rule = choiceOption(['onboot', 'protection', 'swap', 'replication', 'backup'], {
  summary: 'Only this rule; without a guest for all guests that break it',
  example: 'rule:protection',
});

export const rulesFix = defineCommand({
  name: 'rules fix',
  summary: 'Make a guest, or all guests, follow the house rules',
  examples: ['rules fix 103', 'rules fix rule:protection'],
  options: {
    vmid: optional(guestOption, 'Number or name of the guest; default: all that break the rule'),
    rule: optional(rule),
  },
  positional: ['vmid'],
  action: 'rules.fix',
  privileges: [guestPrivileges('VM.Config.Options', 'VM.Config.Memory'), ...REPLICATION_PRIVILEGES],
  risk: 'routine',
  version: 1,
  // The cards that offer it find its obstacles themselves, in fixes/obstacles.ts.
  plansSlowly: true,
  plan: (wanted, context: PlanContext<RuleFixIntent>) => planRuleFixes(wanted, context),
  preview: (plan) => ({
    ...previewCard(plan, ['No guest is stopped or restarted.']),
    ...changesTable(plan),
  }),
  result: (plan, run) => ({
    ...resultCard(`House rules applied: ${nameChangedGuests(plan)}`, run, plan.intent.haGaps?.flatMap(haGapLines)),
    ...(plan.intent.haGaps && { tone: 'warning' }),
    ...changesTable(plan),
  }),
});

function nameChangedGuests(plan: Plan<RuleFixIntent>): string {
  const names = [...new Set(plan.intent.changes.map(([guest]) => guest))];
  return names.length > 3 ? countOf(names.length, 'guest') : names.join(', ');
}

const changesTable = (plan: Plan<RuleFixIntent>): Pick<Card, 'table'> => ({
  table: { columns: ['Guest', 'Changes to'], rows: plan.intent.changes },
});
