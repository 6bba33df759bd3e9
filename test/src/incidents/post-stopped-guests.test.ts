import { expect, test } from 'vitest';
import { news, open } from './news-world.ts';

test('guests that stop by themselves and need not run share one message, and open no alert', async () => {
  const { take, cards, firstOpenAlert } = await open();
  const note = { kind: 'guest-down', severity: 'notice', phase: 'note' } as const;
  await take(...[102, 120].map((vmid) => news({ ...note, incident: `guest/${vmid}`, text: `${vmid} stopped` })));
  expect(cards()).toEqual([expect.stringMatching(/102 stopped.*120 stopped/s)]);
  expect(await firstOpenAlert()).toBeUndefined();
});
