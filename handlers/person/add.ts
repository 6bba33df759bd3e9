import { defineCommand } from '../../src/core/command.ts';
import type { Plan } from '../../src/core/plan.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { meOrPerson, option, optional } from '../parts/options.ts';
import { nameFlaw } from '../ssh/parts/steps.ts';
import { github, type LinkIntent, planLink, RELINK } from './parts/link-plan.ts';
import { signCommand } from './parts/proof.ts';

const name = option<string>({
  summary: 'Name of their Linux accounts; default: their login in lower case',
  example: 'name:alice',
  read: (text) => {
    const flaw = nameFlaw(text.toLowerCase());
    return flaw === undefined ? { value: text.toLowerCase() } : { problem: flaw };
  },
});

export const personAdd = defineCommand({
  name: 'person add',
  summary: 'Link a person to a GitHub login, whose keys they then use for SSH access',
  examples: ['person add person:@alice github:alice', 'person add person:@bob github:4bob name:bob'],
  options: { person: meOrPerson, github, name: optional(name) },
  // The account's name is not positional: `@nina nina Kowalski` would call it kowalski.
  positional: ['person', 'github'],
  action: 'person.add',
  risk: 'disruptive',
  version: 1,
  plan: (wanted, context) => planLink(wanted, context),
  preview,
  result: (plan, run) =>
    resultCard(`Linked: ${plan.target.name} is ${plan.intent.login} on GitHub`, run, [
      `Their Linux accounts are called ${plan.intent.user}. They have no SSH access yet.`,
      `Next: {root}ssh grant person:${plan.target.id} vmid:…`,
    ]),
});

function preview(plan: Plan<LinkIntent>) {
  const isRelink = plan.risks.some(({ code }) => code === RELINK);
  const mayProve = plan.intent.own && !isRelink;
  const lines = [
    'The keys of that login open everything this person may use: be sure that it is theirs.',
    `Next: before you approve, call ${plan.target.name}, do not ask in chat.`,
  ];
  if (mayProve) {
    lines.push(
      `Or ${plan.target.name} proves it: run the command below where the key is, then {root}person prove id:{run} signature:"…" with its whole output.`,
    );
  }
  const details = [`Linux accounts: ${plan.intent.user}`, ...plan.intent.keys.map((key) => `+ ${key}`)];
  const card = { ...previewCard(plan, lines), details };
  if (!mayProve) return card;
  return { ...card, code: [signCommand(plan, '{run}')] };
}
