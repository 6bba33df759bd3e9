import { expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { card, openWorkspace } from './workspace-with-bot.ts';

test('an alert with @here arrives without it where the workspace reserves it, and says so', async () => {
  const { driver } = await openWorkspace();
  driver.slack.world.rules.set('C000OPS', { noHere: true });
  const alert: Card = { ...card('Node UNREACHABLE: ovh2'), tone: 'bad', mentions: ['here', 'U0000BOB'] };
  const posted = await driver.chat.post(driver.place, alert, 'alert', false);
  expect(posted.note).toBe('@here is missing: the workspace does not let the app use it there');
  const [shown] = driver.slack.messages('C000OPS');
  expect(driver.slack.liveMarkup(shown!).mentions).toHaveLength(1);
  expect(driver.seen('bob').join()).toContain('@here is missing');
  await driver.chat.update(posted, { ...alert, title: 'Node UNREACHABLE: ovh2, ovh3' });
  expect(driver.seen('bob').join()).toContain('ovh2, ovh3');
});

test('an alarm whose form Slack refuses arrives as text', async () => {
  const { driver } = await openWorkspace();
  const alarm: Card = { ...card('Backup FAILED: 102 <!here>'), lines: ['No space left on device'], code: ['x'] };
  for (const error of ['invalid_blocks', 'msg_blocks_too_long', 'msg_too_long']) {
    driver.slack.failNext('chat.postMessage', { kind: 'error', error });
    const posted = await driver.chat.post(driver.place, alarm, error, false);
    const text = driver.slack.visibleText(driver.slack.message(posted.message));
    expect(text).toContain('No space left on device');
    expect(text).toContain('Buttons and tables are missing: Slack refused them.');
  }
  expect(driver.live()).toEqual([]);
  expect(driver.log.filter(({ level }) => level === 'error')).toHaveLength(3);

  driver.slack.failNext('chat.postMessage', { kind: 'error', error: 'invalid_blocks' });
  const call = await driver.chat.post(driver.place, { ...alarm, mentions: ['here', 'U0000BOB'] }, 'call', false);
  expect(driver.slack.liveMarkup(driver.slack.message(call.message)).mentions).toEqual(['@U0000BOB']);
});
