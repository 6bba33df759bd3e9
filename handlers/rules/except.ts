import { toMs } from '../../src/core/basics/time-units.ts';
import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { CONFIGURE_GUEST } from '../../src/core/operations/guest/config.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { formatIsoDateTime } from '../../src/core/text/format.ts';
import { quoted } from '../../src/core/text/parts.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { expiresOption, guestOption, optional, reasonOption } from '../options/index.ts';
import { type ExceptionIntent, planRuleException } from './exceptions/plan.ts';
import { houseRuleOption } from './exceptions/rule-option.ts';

export const rulesExcept = defineCommand({
  name: 'rules except',
  summary: 'Exempt a guest from a house rule, with a reason in its notes',
  examples: ['rules except 104 swap reason:"the database needs it"', 'rules except 110 onboot reason:test expires:30d'],
  options: {
    vmid: guestOption,
    rule: houseRuleOption,
    reason: { ...reasonOption, summary: 'Reason for the exception; everybody who sees the guest can read it' },
    expires: optional(expiresOption, 'How long the exception lasts; default: with no end'),
  },
  positional: ['vmid', 'rule'],
  action: 'rules.except',
  privileges: CONFIGURE_GUEST.privileges,
  risk: 'routine',
  version: 1,
  plan: (wanted, context: PlanContext<ExceptionIntent>) => {
    const until = lastDay(wanted.expires, context);
    const why = wanted.reason.replaceAll(/\s+/g, ' ').trim();
    return planRuleException(wanted, { reason: why, until }, context);
  },
  preview: (plan) =>
    previewCard(plan, [
      cardText`${describeEnd(plan.intent.until)} ${asCode('{root}rules check')} no longer reports it${plan.intent.rule === 'backup' ? ', and neither do alerts' : ''}. The guest itself is not changed.`,
      cardText`The reason is saved in the guest’s notes: ${quoted(plan.intent.reason ?? 'no reason given')}`,
    ]),
  result: (plan, run) =>
    resultCard(
      `Exception set: ${plan.target.id} ${plan.target.name} may differ from house rule ${plan.intent.rule}`,
      run,
      [
        cardText`${describeEnd(plan.intent.until)} To end it sooner: ${commandText('rules enforce', { vmid: plan.target.id, rule: plan.intent.rule })}`,
      ],
    ),
});

const describeEnd = (until: string | null): string =>
  until === null ? 'The exception has no end.' : `The exception ends after ${until}.`;

/** When the plan is made again after midnight, it keeps the day that people approved. */
function lastDay(
  seconds: number | undefined,
  { clock, previous, zone }: PlanContext<ExceptionIntent>,
): string | undefined {
  const approved = previous?.intent.until;
  if (approved) return approved;
  if (seconds === undefined) return undefined;
  return formatIsoDateTime(clock.now() + toMs(seconds), zone).slice(0, 10);
}
