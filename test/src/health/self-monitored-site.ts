import { expect } from 'vitest';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { news } from '../incidents/news-world.ts';
import { answering } from '../incidents/pagers/pager-calls.ts';

export const containing = (text: string) => expect.stringContaining(text);

export async function openSite(options: WorldOptions = {}) {
  const outside = { beats: 0, pages: [] as string[] };
  const base = await answering(({ path, body }) => {
    if (path === '/beat') outside.beats++;
    else outside.pages.push(String(body));
    return { status: 200, json: {} };
  });
  const config = { deadMan: { url: `${base}/beat` }, pagers: { phone: { url: `${base}/page`, service: 'webhook' } } };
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
      return own.map((alert) => `${alert.severity}: ${alert.news.at(-1)?.text.split('\n')[0]}`).sort();
    },
    fails: () =>
      world.bot.incidents.take('off', [news({ kind: 'service-error', incident: 'x', text: 'wiki is broken' })]),
  };
}
