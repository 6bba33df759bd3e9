import { expect, test } from 'vitest';
import { OPS } from '../../support/fakes/bot-world.ts';
import { containing, openSite } from '../health/self-monitored-site.ts';

test('when the store fails, an alert reaches chat and pager, and is not posted again after a restart', async () => {
  const { world, outside, textsIn } = await openSite();
  const fault = { why: 'database or disk is full', next: 'free some space' };
  world.clock.stands();
  world.bot.halt();
  await world.bot.postLastMessage(fault);
  expect(outside.pages).toEqual([containing('disk is full')]);
  await world.restart();
  await world.bot.postLastMessage(fault);
  expect(textsIn(OPS)).toEqual([containing('Bascule STOPPED: it cannot write its store')]);
});
