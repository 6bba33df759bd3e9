import { expect, test } from 'vitest';
import { card, openWorkspace } from './workspace-with-bot.ts';

test('without the scope for files the card stands, and its thread says what is missing and what to do', async () => {
  const { driver } = await openWorkspace();
  driver.slack.failNext('files.getUploadURLExternal', { kind: 'error', error: 'missing_scope' });
  const files = [{ name: 'plan.md', type: 'text/markdown', text: 'page' }];
  await driver.chat.post(driver.place, { ...card('Plan'), files }, 'plan', false);
  expect(driver.posts('plan')).toBe(1);
  const reply = driver.seen('bob').at(-1);
  expect(reply).toMatch(/^Files are MISSING here: plan\.md\. .*missing_scope.*Next: update the app with the manifest/);
});
