import { expect, test } from 'vitest';
import { cards } from '../../support/fakes/sample-cards.ts';
import { openWorkspace } from './workspace-with-bot.ts';

test('a picture that Slack cannot show yet is tried again, and until then the card has its words', async () => {
  const { driver } = await openWorkspace();
  const { alt } = cards.calendar.picture;
  driver.slack.failNext('chat.update', { kind: 'error', error: 'invalid_blocks' });
  await driver.chat.post(driver.place, cards.calendar, 'nights', false);
  expect(driver.seen('bob').at(-1)).toContain(alt);
  await driver.until(() => driver.images('bob').includes(alt));
  expect(driver.slack.calls('files.completeUploadExternal')).toHaveLength(1);
  expect(driver.posts('nights')).toBe(1);
});

test('without the scope for files a card keeps the words of its picture, and the log says why', async () => {
  const { driver } = await openWorkspace();
  driver.slack.failNext('files.getUploadURLExternal', { kind: 'error', error: 'missing_scope' });
  await driver.chat.post(driver.place, cards.calendar, 'nights', false);
  await driver.until(() => driver.log.some(({ says }) => says === 'a picture was not shown, its words are'));
  expect(driver.seen('bob').at(-1)).toContain(cards.calendar.picture.alt);
  expect(driver.images('bob')).toEqual([]);
});

test('a picture that is refused for an unknown reason leaves its words, in a post and in an edit', async () => {
  const { driver } = await openWorkspace();
  const { chat, place, slack } = driver;
  const refusal = { kind: 'error', error: 'never_heard_of' } as const;
  const first = await chat.post(place, cards.calendar, 'first', false);
  await driver.until(() => driver.images('bob').length === 1);
  slack.failNext('chat.update', refusal);
  await chat.update(first, { ...cards.calendar, title: 'Edited' });
  expect(driver.seen('bob').join()).toContain('Edited');
  await driver.until(() => driver.images('bob').length === 1);
  slack.failNext('chat.postMessage', refusal);
  await chat.post(place, cards.calendar, 'second', false);
  expect(driver.seen('bob').at(-1)).toContain(cards.calendar.picture.alt);
});
