import { expect, test } from 'vitest';
import { HOUR, news, open } from '../news-world.ts';

test('there are three reminders and no more, for criticals only', async () => {
  const { world, take, tick, lost, cards } = await open();
  await take(lost(), news({}));
  for (let n = 0; n < 8; n += 1) await tick(3 * HOUR);
  expect((await world.store.incidents({ states: ['open'] })).map(({ reminders }) => reminders).sort()).toEqual([0, 3]);
  expect(cards().filter((text) => text.includes('STILL OPEN'))).toHaveLength(3);
});
