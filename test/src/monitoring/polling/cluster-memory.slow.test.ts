import { expect, test } from 'vitest';
import { goesOn, watched } from './watched-world.ts';

test('news that were stored and could not be handed on stay, and go out at the next start, once', async () => {
  const { world, news, listen } = await watched();
  world.simulator.haRound();
  await world.polls();
  world.bot.incidents.take = async () => Promise.reject(new Error('the disk of the chat is full'));
  await world.simulator.unplug('ovh2');
  await goesOn(world, 60);
  expect(news.map(({ kind }) => kind)).not.toContain('node-lost');
  expect(world.logged.join('')).toContain('news could not be posted');
  const left = (await world.store.loadMonitoring('off'))!.untaken.map(({ kind }) => kind);
  expect(left).toContain('node-lost');
  await world.restart();
  news.length = 0;
  listen(world);
  await world.polls();
  expect(news.slice(0, left.length).map(({ kind }) => kind)).toEqual(left);
  expect((await world.store.loadMonitoring('off'))!.untaken).toEqual([]);
  await goesOn(world, 20);
  expect(news.filter(({ kind, phase }) => kind === 'node-lost' && phase === 'opens')).toHaveLength(1);
});
