import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { Spread } from '../../../src/spread/spread.ts';

/** Another bot has all the clusters, and publishes their histories. */
async function joinWith(clusters: readonly string[]) {
  const site = { now: 60_000, edition: 1 };
  const sleeping = new Set<() => void>();
  const roster = {
    members: [
      { id: 1, clusters: [] },
      { id: 2, clusters },
    ],
    owners: new Map(clusters.map((name) => [name, 2])),
  };
  const pulse = () => JSON.stringify({ history: { edition: site.edition, guests: {} } });
  const membership = {
    ...{ id: 1, roster: async () => roster, withRuns: async () => [], guests: async () => '[]' },
    pulses: async () => clusters.map((cluster) => ({ cluster, edition: 1, pulse: pulse() })),
  };
  const wait = (_ms: number, signal: AbortSignal) =>
    new Promise<void>((wake) => {
      sleeping.add(wake);
      signal.addEventListener('abort', () => wake());
    });
  const broken: unknown[] = [];
  const spread = new Spread({
    store: { join: async () => membership, letters: { addresses: async () => [] } },
    clusters: new Map(clusters.map((name) => [name, {}])),
    clock: { now: () => site.now, wait },
    onBroken: (error: unknown) => broken.push(error),
  } as never);
  onTestFinished(() => spread.stop());
  await spread.join();
  await setImmediate();
  async function editionAfter(seconds: number) {
    Object.assign(site, { now: site.now + seconds * 1000, edition: site.edition + 1 });
    for (const wake of sleeping) wake();
    await setImmediate();
    expect(broken).toEqual([]);
    return spread.historyOf('prod')?.edition;
  }
  return editionAfter;
}

test('a bot that does not lead reads the histories of the other clusters, every ten seconds', async () => {
  const editionAfter = await joinWith(['prod', 'spare']);
  expect([await editionAfter(9), await editionAfter(2), await editionAfter(1)]).toEqual([1, 3, 3]);
});

test('a site with one cluster has no twins, so no history is read', async () => {
  const editionAfter = await joinWith(['prod']);
  expect(await editionAfter(11)).toBeUndefined();
});
