import type { CardText } from '../../src/core/chat/card.ts';
import { defineCommand } from '../../src/core/commands/command.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { defineOption, meOrPersonOption, optional } from '../options/index.ts';
import { whyNotAccountName } from '../ssh/grants/steps.ts';
import { type GithubLinkIntent, githubLoginOption, planGithubLink, RELINK_DANGER } from './link/plan.ts';
import { proofSignCommand } from './link/proof.ts';
import { wrongPersonDanger } from './link/wrong-person.ts';

const name = defineOption<string>({
  summary: 'Name of their Linux accounts; default: their login in lower case',
  example: 'name:alice',
  read: (text) => {
    const flaw = whyNotAccountName(text.toLowerCase());
    return flaw === undefined ? { value: text.toLowerCase() } : { problem: flaw };
  },
});

export const personAdd = defineCommand({
  name: 'person add',
  summary: 'Link a person to a GitHub login, whose keys they then use for SSH access',
  examples: ['person add person:@alice github:alice', 'person add person:@bob github:4bob name:bob'],
  options: { person: meOrPersonOption, github: githubLoginOption, name: optional(name) },
  // The account's name is not positional: `@nina nina Kowalski` would call it kowalski.
  positional: ['person', 'github'],
  action: 'person.add',
  risk: 'disruptive',
  version: 1,
  plan: (wanted, context) => planGithubLink(wanted, context),
  preview,
  result: (plan, run) =>
    resultCard(`Linked: ${plan.target.name} is ${plan.intent.login} on GitHub`, run, [
      `Their Linux accounts are called ${plan.intent.user}. They have no SSH access yet.`,
      cardText`Next: ${commandText('ssh grant', { person: plan.target.id, vmid: '…' })}`,
    ]),
});

function preview(plan: Plan<GithubLinkIntent>) {
  const isRelink = plan.risks.some(({ code }) => code === RELINK_DANGER);
  const mayProve = plan.intent.own && !isRelink;
  const lines: CardText[] = [];
  if (mayProve) {
    lines.push(
      cardText`${plan.target.name} can also prove it: run the command below on the computer that has the key, then type ${asCode('{root}person prove id:{run} signature:"…"')} with its whole output.`,
    );
  }
  const details = [`Linux accounts: ${plan.intent.user}`, ...plan.intent.keys.map((key) => `+ ${key}`)];
  const card = previewCard(plan, lines, { dangers: [wrongPersonDanger(plan.target, plan.intent.login)], details });
  if (!mayProve) return card;
  return { ...card, code: [proofSignCommand(plan, '{run}')] };
}
