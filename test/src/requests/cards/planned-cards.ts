import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { PolicyNeed } from '../../../../src/core/people/policy.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import { cases } from '../../../handlers/checks/cases.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { START } from '../../runs/scripted.ts';
import { approvals, sample } from '../samples.ts';

/** A plan of every command that changes something. */
export const planned = await Promise.all(
  cases.map(async (one) => ({ ...one, plan: await planOf(one.command.name, one.options, one.world(), one.around) })),
);
export const planFor = (name: string) => planned.find(({ command }) => command.name === name)!.plan;

export function draw(plan: Plan, request: Partial<RequestRecord>, needs: readonly PolicyNeed[] = [approvals()]) {
  const {
    title,
    lines = [],
    details = [],
  } = requestCard(sample({ plan, options: {}, ...request }), {
    ...{ requester: 'alice', nameOf: (id) => id.replace('slack:U1', 'Nina'), approvers: (role) => role },
    ...{ zone: 'UTC', now: START, root: '/pve ', verdict: { needs, why: '' }, steps: [] },
    command: commandNamed(plan.command) as ChangeCommand,
  });
  return { above: [title, ...lines.map(cardTextAsString)].join('\n'), details: details.map(cardTextAsString) };
}
