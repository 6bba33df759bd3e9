import { expect, test } from 'vitest';
import { createPageMessages } from '../../../adapters/web/messages.ts';
import { Failed } from '../../../src/core/failure.ts';
import { card, openWeb, place, shows } from './web-page.ts';

test('a key is posted once, and the second post answers with the first message', async () => {
  const { web, page } = await openWeb();
  const first = await web.post(place, card('one'), 'k', false);
  expect(await web.post(place, card('two'), 'k', true)).toEqual(first);
  await shows(await page('alice'), ['one']);
});

test('a card for one person cannot be posted to a channel', async () => {
  const { web, page } = await openWeb();
  const refused = await web.post(place, card('secret', { private: true }), 'k', false).catch((error: unknown) => error);
  expect(refused).toBeInstanceOf(Failed);
  expect((refused as Failed).failure.sent).toBe('no');
  await shows(await page('alice'), []);
});

test('editing a message that is gone or of an earlier life is refused, not ignored', async () => {
  const { web, page } = await openWeb();
  const posted = await web.post(place, card('one'), 'k', false);
  await expect(web.update({ ...posted, message: `${posted.message}9` }, card('x'))).rejects.toThrow(Failed);
  await web.update(posted, card('two'));
  await shows(await page('alice'), ['two']);
});

test('a thread hangs under its message', async () => {
  const { web, page } = await openWeb();
  const parent = await web.post(place, card('run'), 'run', false);
  const child = await web.post({ ...place, thread: parent.message }, card('log'), 'log', false);
  expect(child.thread).toBe(parent.message);
  const alice = await page('alice');
  expect(alice.messages.get(child.message)?.thread).toBe(parent.message);
});

test('the store keeps the newest messages and still knows the keys of the dropped ones', () => {
  const messages = createPageMessages(2, () => 0);
  const first = messages.add({ channel: 'ops', text: '1' }, 'k');
  messages.add({ channel: 'ops', text: '2' });
  messages.add({ channel: 'ops', text: '3' });
  expect(messages.since('anybody', 0).map(({ text }) => text)).toEqual(['2', '3']);
  expect(messages.add({ channel: 'ops', text: 'again' }, 'k')).toEqual(first);
  expect(messages.edit(first.id, { pending: false })).toBe(false);
});
