import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { worded } from '../../../src/core/alerts/advice.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const containing = (text: string) => expect.stringContaining(text);

export async function openSite(options: WorldOptions = {}) {
  const outside = { beats: 0, pages: [] as string[] };
  const server = createServer(async (request, response) => {
    if (request.url === '/beat') outside.beats++;
    else outside.pages.push(Buffer.concat(await request.toArray()).toString());
    response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const config = { deadMan: { url: `${base}/beat` }, pagers: { phone: { url: `${base}/page`, service: 'webhook' } } };
  onTestFinished(() => server.close().closeAllConnections());
  const world = await openTestWorld({ watch: true, automations: [], config, ...options });
  const { slack, clock, tasks } = world;
  const passes = (seconds: number) => {
    clock.passes(toMs(seconds));
    tasks.passes(toMs(seconds));
  };
  return {
    world,
    outside,
    passes,
    textsIn: (id: string) => slack.world.messages.filter(({ channel }) => channel === id).map(slack.visibleText),
    /** Resolves the severity and title of each open alert about the bot. */
    async checks(after = 0) {
      passes(after);
      await world.bot.selfMonitor.pass();
      const open = await world.store.incidents({ states: ['open'] });
      const own = open.filter(({ kind }) => kind === 'bot-trouble');
      return own.map(({ severity, news }) => `${severity}: ${news.at(-1)?.text.split('\n')[0]}`).sort();
    },
    fails: () =>
      world.bot.incidents.take('off', [
        {
          kind: 'service-error',
          severity: 'error',
          cluster: 'off',
          incident: 'x',
          phase: 'opens',
          ...worded('wiki is broken'),
        },
      ]),
  };
}
