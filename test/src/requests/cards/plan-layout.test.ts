import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { renderCard } from '../../../../adapters/slack/render.ts';
import { render } from '../../../../adapters/web/render.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { rankOf } from '../../../../src/core/plans/dangers.ts';
import { cardTextAsString, withRoot } from '../../../../src/core/text/card-text.ts';
import { bold } from '../../../../src/core/text/parts.ts';
import { cardWithPrefix } from '../../../../src/messages/command-prefix.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';
import { visibleText } from '../../../support/platforms/slack-text.ts';
import { planOf, plans, waitingCard } from './golden-cards.ts';

const onSlack = (card: Card) => visibleText(renderCard(card) as never);

/** The lines between the title and the first button, on Slack, on Discord and in the web chat. */
const aboveButtons = (card: Card): readonly (readonly string[])[] => [
  onSlack(card).split('\n[Approve]')[0]!.split('\n').slice(1),
  renderEmbedMessage({ ...card, details: [] })
    .embeds[0]!.description!.replace(/\\(.)|\u200B|\*\*/g, '$1')
    .split('\n'),
  render(card).lines.map((line) => cardTextAsString(line as never)),
];

const filled = (says: Parameters<typeof cardTextAsString>[0]) =>
  withRoot(cardTextAsString(says), '/pve ').replaceAll('{run}', 'r1');

test.each(plans)('%s has each danger whole above its buttons, the worst first and before all else', (_, plan) => {
  const {
    dangers = [],
    summary,
    facts = [],
    details = [],
  } = (commandNamed(plan.command) as ChangeCommand).preview(plan);
  const warnings = facts
    .filter(({ stands }) => stands === 'among-dangers')
    .map(({ code = 'caution', label, value }) => ({ code, says: `${label}: ${filled(value)}` }));
  // The sentence of another danger says what a covered one would.
  const risks = plan.risks.filter(({ isCovered }) => !isCovered);
  const ofRank = (rank: string) => [...dangers, ...risks, ...warnings].filter((danger) => rankOf(danger) === rank);
  const expected = ['grave', 'serious', 'caution'].flatMap(ofRank).map(({ says }) => filled(says));
  const opening = [...(summary ? [filled(summary)] : []), ...[...new Set(expected)].map((says) => `⚠️ ${says}`)];
  const card = waitingCard(plan);
  for (const lines of aboveButtons(card)) {
    expect(lines.slice(0, opening.length)).toEqual(opening);
    expect(lines.slice(opening.length).join('\n')).toMatch(/^[^⚠]*Requested by alice\. operator can approve until/);
  }
  for (const text of [...facts.map(({ value }) => value), ...details]) expect(onSlack(card)).toContain(filled(text));
});

test.each([
  ['ct start', 'plain'],
  ['ct create', 'plain'],
  ['ct reboot', 'warning'],
  ['node shutdown', 'warning'],
  ['node update', 'warning'],
  ['file restore', 'warning'],
  ['ct recover', 'bad'],
  ['ct destroy', 'bad'],
])('the plan of %s is %s', (name, tone) => {
  expect(waitingCard(planOf(name)).tone).toBe(tone);
});

test('the reason stands above the buttons', () => {
  const card = waitingCard(planOf('ct reboot'), { options: { reason: 'hangs' } });
  expect(aboveButtons(card)[0]).toContain('Reason: hangs');
});

test('bold reaches every chat, and its words stay text', () => {
  const card = cardWithPrefix({ title: 'Plan', tone: 'plain', lines: [['It is', bold(' *off* '), 'now']] }, '/pve ');
  expect(JSON.stringify(renderCard(card))).toContain('"text":" *off* ","style":{"bold":true}');
  expect(renderEmbedMessage(card).embeds[0]!.description).toBe('It is **\\*off\\*** now');
  expect(render(card).lines).toEqual([['It is', { says: ' *off* ', isBold: true }, 'now']]);
});
