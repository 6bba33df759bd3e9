import { mkdirSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { MINUTE } from '../../../src/core/basics/time-units.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { containing, openSite } from '../health/self-monitored-site.ts';

test('when the store fails, an alert reaches chat and pager, and a restart repeats it only after an hour', async () => {
  const { world, outside, textsIn } = await openSite();
  const fault = { why: 'database or disk is full', next: 'free some space' };
  const pages = () => outside.pages.filter((page) => page.includes('disk is full')).length;
  mkdirSync(world.config.keys, { recursive: true, mode: 0o700 });
  world.clock.stands();
  world.bot.halt();
  await world.bot.postLastMessage(fault);
  expect(pages()).toBe(1);
  await world.restart();
  world.bot.halt();
  await world.bot.postLastMessage(fault);
  expect(textsIn(OPS)).toEqual([containing('Bascule STOPPED: it cannot write its store')]);
  expect(pages()).toBe(1);

  const pagesAfter = async (minutes: number) => {
    world.clock.passes(minutes * MINUTE * 1000);
    await world.bot.postLastMessage(fault);
    return pages();
  };
  expect([await pagesAfter(59), await pagesAfter(2), await pagesAfter(1)]).toEqual([1, 2, 2]);
  // Where nothing can be noted, twice is better than never.
  rmSync(world.config.keys, { recursive: true });
  expect([await pagesAfter(1), await pagesAfter(1)]).toEqual([3, 4]);
});
