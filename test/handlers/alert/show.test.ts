import { expect, test } from 'vitest';
import { open } from '../../src/incidents/news-world.ts';

test('alert show has all that was posted, but only the next step that holds now', async () => {
  const { world, take, lost, firstOpenAlert } = await open();
  await take(lost({ text: 'ovh2 is silent\nNext: check its cable.' }));
  await take(lost({ phase: 'goes-on', kind: 'node-fenced', text: 'ovh2 is fenced\nNext: check its power.' }));
  await world.vera.says(`alert show ${(await firstOpenAlert()).id}`);
  const card = await world.vera.reads('Kind: ', 'check its power');
  expect(card).toMatch(/ovh2 is silent\n.*ovh2 is fenced/);
  expect(card).not.toContain('check its cable');
});
