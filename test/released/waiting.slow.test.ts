import { afterAll, beforeAll, expect, test } from 'vitest';
import { openReleased, type Released } from './opened.ts';
import { WAITING_LINES } from './scene.ts';

/** Cards may be reworded between two releases, and what waits must still run without being asked for again. */

let released: Released;
beforeAll(async () => {
  released = await openReleased('waiting-0.4.0', { tookEffect: false });
  await released.world.settled();
});
afterAll(() => released?.world.close());

test.each(WAITING_LINES)('"%s", which waited under 0.4.0, runs after one click on its old card', async (line) => {
  const { alice, oscar, settled, store } = released.world;
  const { id } = (await store.requests({ states: ['waiting'] })).find(({ command }) => line.startsWith(command))!;
  const card = released.rest.posted.find((message) => JSON.stringify(message).includes(`${id}.withdraw`))!;
  if (JSON.stringify(card).includes(`${id}.approve`)) await alice.clicks('Approve', card);
  else await oscar.clicks('Run it', card);
  await expect.poll(() => store.request(id), { timeout: 20_000 }).toMatchObject({ state: 'done' });
  await settled();
});
