import { expect, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { card, openWorkspace } from './workspace-with-bot.ts';

test('many edits become few, and what people see in the end is the last', async () => {
  const { driver } = await openWorkspace();
  const posted = await driver.chat.post(driver.place, card('0'), 'run', false);
  const edits = Array.from({ length: 100 }, (_, number) => driver.chat.update(posted, card(`step ${number + 1}`)));
  await Promise.all(edits);
  expect(driver.slack.calls('chat.update').length).toBeLessThan(5);
  expect(driver.seen('bob')).toEqual(['step 100']);
});

test('an edit outlives 429s and lost answers', async () => {
  const { driver } = await openWorkspace();
  const posted = await driver.chat.post(driver.place, card('0'), 'run', false);
  driver.slack.failNext('chat.update', { kind: 'rate-limited', retryAfter: 1 }, { kind: 'reset', stored: false });
  const first = awaitedLater(driver.chat.update(posted, card('first')));
  await driver.until(() => driver.slack.calls('chat.update').length === 1);
  await Promise.all([first, driver.chat.update(posted, card('last'))]);
  expect(driver.seen('bob')).toEqual(['last']);
});

test('an edit of a message that is gone fails for good', async () => {
  const { driver } = await openWorkspace();
  const gone = { platform: 'slack', channel: 'C000OPS', message: '1.000001' } as const;
  expect(await failureOf(driver.chat.update(gone, card('x')))).toMatchObject({ sent: 'refused' });
});

test('an edit arrives whole after block_mismatch and update_failed', async () => {
  const { driver } = await openWorkspace();
  const { chat, place, slack } = driver;
  slack.world.keepsRichText = true;
  const posted = await chat.post(place, { ...card('0'), lines: ['rich text'] }, 'run', false);
  slack.failNext('chat.update', { kind: 'error', error: 'update_failed' });
  await chat.update(posted, card('Done'));
  expect(driver.seen('bob').join().trim()).toBe('Done');
  expect(slack.calls('chat.update')).toHaveLength(3);
});

test.each([
  ['message_not_found', 'not-found'],
  ['cant_update_message', 'conflict'],
  ['edit_window_closed', 'conflict'],
  ['is_archived', 'refused'],
])('an edit that ends in %s is told as %s', async (error, kind) => {
  const { driver } = await openWorkspace();
  const posted = await driver.chat.post(driver.place, card('0'), 'run', false);
  driver.slack.failNext('chat.update', { kind: 'error', error });
  expect(await failureOf(driver.chat.update(posted, card('1')))).toMatchObject({ kind, sent: 'refused' });
});
