import { expect, test } from 'vitest';
import { slackManifest } from '../../../adapters/slack/index.ts';
import { menu } from '../../contract/scripted-receiver.ts';
import { openWorkspace } from './workspace-with-bot.ts';

async function openWithShortcuts() {
  const workspace = await openWorkspace();
  workspace.driver.slack.install(slackManifest(menu, '/pve', { socket: true }) as never);
  return workspace;
}

test('Ask Bascule takes a question from anywhere and answers in direct messages', async () => {
  const { driver, desk, alice, inDirectMessages } = await openWithShortcuts();
  const view = await alice().choosesShortcut('ask-bascule').view();
  expect(driver.slack.visibleText(view)).toContain('What do you want to know or do?');
  await alice().submits(view, { 'field-question': '/pve quorum' });
  await driver.until(() => inDirectMessages().some((text) => text.includes('echo quorum')));
  expect(desk.asks).toMatchObject([{ input: { text: 'quorum' }, actor: { id: 'U000ALICE' } }]);
  expect(driver.seen('bob')).toEqual([]);
});

test('what a question leaves open is asked for in the same window', async () => {
  const { driver, alice, inDirectMessages } = await openWithShortcuts();
  const chosen = alice().choosesShortcut('ask-bascule');
  await alice().submits(await chosen.view(), { 'field-question': 'ct create hostname:new' });
  await driver.until(() => chosen.views.some((view) => driver.slack.visibleText(view).includes('The node to use')));
  await alice().submits(await chosen.view(), { 'field-node': 'ovh1' });
  await driver.until(() => inDirectMessages().some((text) => text.includes('echo ct create hostname:new node:ovh1')));
});

test('Acknowledge on the message of an alert is a press of its button', async () => {
  const { driver, desk, alice } = await openWithShortcuts();
  const actions = [{ ref: 'offer.1', label: 'Acknowledge' }];
  await driver.chat.post(driver.place, { title: 'Node UNREACHABLE: ovh2', tone: 'bad', actions }, 'alert', false);
  const [message] = driver.slack.messages('C000OPS', { as: 'U000ALICE' });
  alice().choosesShortcut('acknowledge-alert', message);
  await driver.until(() => desk.clicks.length > 0);
  expect(desk.clicks).toMatchObject([{ ref: 'offer.1', actor: { id: 'U000ALICE' }, place: { channel: 'C000OPS' } }]);
});

test('on any other message it says that there is nothing to acknowledge, to that person alone', async () => {
  const { driver, desk, alice } = await openWithShortcuts();
  await driver.chat.post(driver.place, { title: 'Resolved: ovh2 is back', tone: 'good' }, 'over', false);
  const [message] = driver.slack.messages('C000OPS', { as: 'U000ALICE' });
  alice().choosesShortcut('acknowledge-alert', message);
  await driver.until(() => driver.seen('alice').some((text) => text.includes('Nothing to acknowledge')));
  expect(driver.seen('bob').join()).not.toContain('Nothing to acknowledge');
  expect(desk.clicks).toEqual([]);
});
