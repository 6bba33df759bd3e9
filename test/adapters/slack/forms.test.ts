import { expect, test } from 'vitest';
import { commandView, promptView } from '../../../adapters/slack/forms.ts';
import { hostileTexts } from '../../support/fakes/sample-cards.ts';
import { checkView } from '../../support/oracles/slack-blocks.ts';
import { openWorkspace } from './workspace-with-bot.ts';

test('a command without its required options opens a form with what was typed', async () => {
  const { driver, desk, asks } = await openWorkspace();
  const view = await asks('ct create node:ovh3');
  const shown = driver.slack.visibleText(view);
  expect(shown).toContain('ct create');
  expect(shown).toContain('The hostname to use');
  expect(shown).toContain('ovh3');
  expect(desk.asks).toEqual([]);
});

test('a filled form becomes one command with its options, answered where it was asked', async () => {
  const { driver, desk, alice, asks } = await openWorkspace();
  const view = await asks('ct create node:ovh3');
  await alice().submits(view, { hostname: ' robotoff ', node: 'ovh2', start: 'no' });
  await driver.until(() => driver.seen('bob').some((text) => text.includes('hostname:robotoff')));
  expect(desk.asks[0]).toMatchObject({
    input: { command: 'ct create', options: { hostname: 'robotoff', node: 'ovh2', start: 'no' } },
    actor: { id: 'U000ALICE' },
    place: { channel: 'C000OPS' },
  });
});

test('a private answer to a form is seen only by the person who filled it', async () => {
  const { driver, desk, alice, asks } = await openWorkspace();
  desk.answers.set('ct create', { title: 'refused', tone: 'bad', private: true });
  await alice().submits(await asks('ct create'), { hostname: 'a', node: 'ovh1' });
  await driver.until(() => driver.seen('alice').some((text) => text.includes('refused')));
  expect(driver.seen('bob').join()).not.toContain('refused');
});

test('values that Slack cannot carry are left out, and hundreds are cut', async () => {
  const { desk, alice, asks } = await openWorkspace();
  const long = { label: 'too long', value: 'v'.repeat(76) };
  const many = Array.from({ length: 300 }, (_, index) => ({
    label: `l${index % 200}`.repeat(40),
    value: `v${index % 200}`,
  }));
  desk.complete = async () => [long, { label: '', value: 'empty label' }, ...many];
  const offered = await alice().suggests(await asks('ct create'), 'field-node', '');
  expect(offered).toHaveLength(100);
  expect(offered.map(({ value }) => value)).not.toContain(long.value);
});

test.each(Object.entries(hostileTexts))('hostile text in a form stays within the limits of Slack: %s', (_, text) => {
  const memory = { channel: 'C1', responseUrl: `https://hooks.example/${'x'.repeat(4000)}` };
  expect(
    checkView(promptView({ title: text, fields: [{ name: 'typed', label: text, hint: text }] }, memory)).problems,
  ).toEqual([]);
  const field = { name: 'node', label: text, summary: text, required: true, completes: true, value: text };
  const fields = [field, { ...field, name: 'b', completes: false }, { ...field, name: 'c', choices: [text, 'x'] }];
  expect(checkView(commandView({ command: 'ct create', title: text, fields }, memory)).problems).toEqual([]);
});
