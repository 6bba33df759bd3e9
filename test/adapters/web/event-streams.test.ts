import { expect, test } from 'vitest';
import type { Listener } from '../../contract/web-client.ts';
import { card, openWeb, place, shows } from './web-page.ts';

// The panel is sent on a timer of its own, so it can come between any two events.
const kindsOf = (events: Listener['events']) => events.map(({ event }) => event).filter((kind) => kind !== 'panel');

test('a page that was away gets only what changed, in its newest form', async () => {
  const { web, page } = await openWeb();
  const alice = await page('alice');
  const posted = await web.post(place, card('a'), 'a', false);
  await web.post(place, card('b'), 'b', false);
  await shows(alice, ['a', 'b']);
  await alice.cut();
  for (const step of ['1', '2', '3']) await web.update(posted, card(`a ${step}`));
  await web.post(place, card('c'), 'c', false);
  const before = alice.events.length;
  await alice.resume();
  await shows(alice, ['a 3', 'b', 'c']);
  expect(kindsOf(alice.events.slice(before))).toEqual(['message', 'message', 'ready']);
});

test('a page with an id of another life starts anew', async () => {
  const { web, page } = await openWeb();
  await web.post(place, card('a'), 'a', false);
  const alice = await page('alice');
  expect(kindsOf(alice.events)).toEqual(['reset', 'message', 'ready']);
  expect(alice.events[1]?.id).toMatch(/^[a-z]{12}\.\d+$/);
});
