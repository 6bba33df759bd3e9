import type { Card } from '../../src/core/card.ts';
import { defineCommand, type PlanContext } from '../../src/core/command.ts';
import type { Plan } from '../../src/core/plan.ts';
import { count } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { guest, oneOf, optional } from '../parts/options.ts';
import { onGuests, replicate } from '../parts/privileges.ts';
import { type FixIntent, fixPlan } from './parts/fix-plan.ts';

const rule = oneOf(['onboot', 'protection', 'swap', 'replication', 'backup'], {
  summary: 'Only this rule; without a guest for all guests that break it',
  example: 'rule:protection',
});

export const rulesFix = defineCommand({
  name: 'rules fix',
  summary: 'Make a guest, or all guests, follow the house rules',
  examples: ['rules fix 103', 'rules fix rule:protection'],
  options: {
    vmid: optional(guest, 'Number or name of the guest; default: all that break the rule'),
    rule: optional(rule),
  },
  positional: ['vmid'],
  action: 'rules.fix',
  privileges: [onGuests('VM.Config.Options', 'VM.Config.Memory'), ...replicate],
  risk: 'routine',
  version: 1,
  plan: (wanted, context: PlanContext<FixIntent>) => fixPlan(wanted, context),
  preview: (plan) => ({
    ...previewCard(plan, ['Every guest goes on as it is: none is stopped or restarted.']),
    ...changesTable(plan),
  }),
  result: (plan, run) => ({
    ...resultCard(`House rules applied: ${nameChangedGuests(plan)}`, run),
    ...changesTable(plan),
  }),
});

function nameChangedGuests(plan: Plan<FixIntent>): string {
  const names = [...new Set(plan.intent.changes.map(([guest]) => guest))];
  return names.length > 3 ? count(names.length, 'guest') : names.join(', ');
}

const changesTable = (plan: Plan<FixIntent>): Pick<Card, 'table'> => ({
  table: { columns: ['Guest', 'Changes to'], rows: plan.intent.changes },
});
