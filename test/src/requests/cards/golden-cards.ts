import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { cardWithPrefix } from '../../../../src/messages/command-prefix.ts';
import { requestCard } from '../../../../src/requests/cards/cards.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';
import { START } from '../../runs/scripted.ts';
import { approvals, sample } from '../samples.ts';

/** Every golden plan, as each chat shows it while it waits. */

const golden = join(import.meta.dirname, '../../../fixtures/golden');
export const plans = ['plans', 'plans-replace'].flatMap((folder) =>
  readdirSync(join(golden, folder)).map((name) => {
    const { plan } = JSON.parse(readFileSync(join(golden, folder, name), 'utf8')) as { plan: Plan };
    return [`${folder}/${name}`, plan] as const;
  }),
);
export const planOf = (name: string) => plans.find(([, { command }]) => command === name)![1];

export function waitingCard(plan: Plan, more: object = {}): Card {
  const command = commandNamed(plan.command) as ChangeCommand;
  const card = requestCard(sample({ command: plan.command, risk: command.risk, plan, ...more }), {
    ...{ requester: 'alice', nameOf: (id) => id, approvers: (role) => role, zone: 'UTC', now: START, root: '/pve ' },
    ...{ verdict: { needs: [approvals()], why: '' }, steps: [], command },
  });
  return cardWithPrefix(card, '/pve ');
}
