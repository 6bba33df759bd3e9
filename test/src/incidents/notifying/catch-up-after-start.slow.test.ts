import { expect, onTestFinished, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { MINUTE, toMs, toSeconds } from '../../../../src/core/basics/time-units.ts';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { listen } from '../../../support/platforms/loopback.ts';

/** What fell due while the bot was down waits until monitoring has checked whether the problem is still there. */

let world: World;

const hears = (node: string, phase: News['phase']) =>
  world.bot.incidents.take('off', [
    {
      cluster: 'off',
      incident: `node/${node}`,
      node,
      phase,
      at: toSeconds(world.clock.now()),
      ...(phase === 'ends'
        ? { kind: 'node-back', severity: 'info', ...worded(`${node} is back`) }
        : { kind: 'node-lost', severity: 'critical', ...worded(`${NODE_UNREACHABLE}: ${node}`) }),
    },
  ]);

/** A node is lost at 10:13, and the bot is down for the next two hours. Resolves what the pager is sent. */
async function loseNodeAndBot(quiet?: { readonly from: string; readonly to: string }): Promise<unknown[]> {
  const pages: unknown[] = [];
  const pager = await listen(({ body }) => {
    pages.push(JSON.parse(String(body)));
    return { status: 200 };
  });
  onTestFinished(pager.close);
  world = await openTestWorld({
    automations: [],
    simulator: { speed: 0 },
    config: { pagers: { phone: { url: `http://127.0.0.1:${pager.port}/`, quiet } } },
    cluster: { alerts: [{ slack: OPS, quiet }] },
  });
  await world.bot.incidents.take('off', []);
  world.clock.passes(toMs(3 * MINUTE));
  await hears('ovh2', 'opens');
  await shown();
  await world.restart(() => world.clock.passes(toMs(120 * MINUTE)));
  return pages;
}

async function shown(): Promise<string> {
  await world.bot.incidents.tick();
  await world.bot.pagers.pass();
  await world.settled();
  return world.oscar.sees().join('\n');
}

test('nobody is reminded of an alert before the first check, and at once after it', async () => {
  await loseNodeAndBot();
  expect(await shown()).not.toContain('STILL OPEN');
  await world.bot.incidents.take('off', []);
  expect(await shown()).toContain('STILL OPEN');
});

test('a first check that never ends holds a reminder back for two minutes only', async () => {
  await loseNodeAndBot();
  world.clock.passes(toMs(2 * MINUTE));
  expect(await shown()).toContain('STILL OPEN');
});

test('quiet hours that ended meanwhile wake nobody for a node that is back', async () => {
  const pages = await loseNodeAndBot({ from: '08:00', to: '12:00' });
  expect(await shown()).not.toContain('UNREACHABLE');
  await hears('ovh2', 'ends');
  await world.bot.incidents.take('off', []);
  await shown();
  expect(pages).toEqual([]);
});
