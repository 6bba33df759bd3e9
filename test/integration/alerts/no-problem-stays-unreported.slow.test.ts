import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { News } from '../../../src/core/alerts/news.ts';
import { CLUSTERS, openMultiClusterAlerting } from '../../src/incidents/several-clusters.ts';
import { sweepSize } from '../../support/setup/extent.ts';

/**
 * Three things of one family fail and recover at random, together or alone, while somebody acknowledges cards and the
 * bot restarts. The judge knows only what was broken when, and the words that reached the channel and the pager.
 */

const FAMILIES = {
  clusters: (): Partial<News> => ({ kind: 'cluster-blind', incident: 'blind' }),
  storages: (): Partial<News> => ({ kind: 'storage-offline', incident: 'storage/pbs', facts: { storage: 'pbs' } }),
  storm: (name: string): Partial<News> => ({ kind: 'guest-down', incident: `guest/${name}`, cause: 'pool' }),
  nodes: (name: string): Partial<News> => ({ kind: 'node-lost', incident: `node/${name}`, node: name }),
};
type Family = keyof typeof FAMILIES;

const step = fc.record({
  fail: fc.shuffledSubarray(CLUSTERS, { minLength: 1 }),
  downFor: fc.constantFrom(2, 6, 12),
  act: fc.constantFrom('wait', 'wait', 'acknowledge', 'restart'),
  stay: fc.subarray(CLUSTERS, { maxLength: 1 }),
  upFor: fc.constantFrom(2, 4, 20),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Times are minutes. */
interface Episode {
  readonly name: string;
  readonly from: number;
  to?: number;
}
interface Message {
  readonly by: string;
  readonly about: readonly Episode[];
  /** These were broken when somebody acknowledged it. It says nothing of what broke later. */
  acknowledgedFor?: readonly Episode[];
}

const TICK = 2;
/** When what a message named is over, the rest has five minutes to follow. Each end of that waits for a tick. */
const STALE_AFTER = 5 + 2 * TICK;

function isTrueOf({ about, acknowledgedFor }: Message, episode: Episode, family: Family, now: number): boolean {
  if (about.includes(episode)) return true;
  if (family === 'nodes' || acknowledgedFor?.includes(episode) === false) return false;
  return about.some(({ to = now }) => to >= episode.from && now - to <= STALE_AFTER);
}

const names = (text: string, { name }: Episode): boolean =>
  new RegExp(`Broken ${name}\\b|clusters: .*\\b${name}\\b`).test(text);

async function play(family: Family, steps: readonly Step[]): Promise<void> {
  const site = await openMultiClusterAlerting();
  const now = () => site.seconds() / 60;
  const broken = new Map<string, Episode>();
  const messages: Message[] = [];
  const story: string[] = [];
  function listen() {
    for (const { by, text } of site.notified.splice(0)) {
      messages.push({ by, about: [...broken.values()].filter((episode) => names(text, episode)) });
      story.push(`${now()} ${by}: ${text}`);
    }
  }
  async function report({ name, from }: Episode, more: Partial<News>) {
    const cluster = family === 'clusters' || family === 'storages' ? name : 'a';
    story.push(`${now()} ${more.text ?? ''}`);
    await site.report([cluster], () => ({ ...FAMILIES[family](name), startedAt: from * 60, ...more }));
    listen();
  }
  async function pass(minutes: number) {
    for (let left = minutes; left > 0; left -= TICK) {
      await site.pass(TICK);
      listen();
      for (const episode of broken.values().filter(({ from }) => now() - from >= 20)) {
        const reached = new Set(messages.filter((one) => isTrueOf(one, episode, family, now())).map(({ by }) => by));
        expect([...reached].sort(), `${story.join('\n')}\n${now()} ${episode.name}`).toEqual(['chat', 'pager']);
      }
    }
  }
  for (const { fail, downFor, act, stay, upFor } of steps) {
    for (const name of fail.filter((one) => !broken.has(one))) {
      const episode = { name, from: now() };
      broken.set(name, episode);
      await report(episode, { severity: 'critical', text: `Broken ${name}` });
    }
    await pass(downFor);
    if (act !== 'wait') await site[act]();
    if (act === 'acknowledge') for (const message of messages) message.acknowledgedFor ??= [...broken.values()];
    for (const episode of broken.values().filter(({ name }) => !stay.includes(name))) {
      episode.to = now();
      broken.delete(episode.name);
      await report(episode, { phase: 'ends', severity: 'info', endedAt: site.seconds(), text: `OK ${episode.name}` });
    }
    await pass(upFor);
  }
  await pass(22);
}

test.each(Object.keys(FAMILIES) as Family[])(
  '%s: a critical problem that lasts 20 minutes has notified and paged by a message that is still true of it',
  async (family) => {
    const stories = fc.array(step, { minLength: 5, maxLength: 7 });
    await fc.assert(
      fc.asyncProperty(stories, (steps) => play(family, steps)),
      { numRuns: sweepSize(70), endOnFailure: true },
    );
  },
);

test('a storm that is first posted as a group names its problems in the table', async () => {
  const flap: Step = { fail: ['c'], downFor: 12, act: 'wait', stay: [], upFor: 4 };
  await play('storm', [flap, flap, flap, { ...flap, stay: ['c'], upFor: 2 }, { ...flap, fail: ['a'], stay: ['c'] }]);
});
