import { expect, test } from 'vitest';
import { ClusterSummaries } from '../../../src/spread/summaries.ts';

function published() {
  const state = { now: 0, looks: 1, edition: 1, tags: ['prod'], reads: 0 };
  const summaries = new ClusterSummaries({ now: () => state.now });
  const pulses = async () => [
    { cluster: 'off', edition: state.edition, pulse: JSON.stringify({ looks: state.looks }) },
  ];
  const guests = async () => {
    state.reads += 1;
    return JSON.stringify([{ vmid: 103, tags: state.tags }]);
  };
  const after = (change: Partial<typeof state>) => {
    Object.assign(state, change);
    return summaries.refresh({ pulses, guests });
  };
  return { state, summaries, after };
}

test('the leader reads the guests of a cluster again only when they have changed', async () => {
  const { state, summaries, after } = published();
  await after({});
  await after({ looks: 2 });
  expect(state.reads).toBe(1);
  await after({ edition: 2, tags: ['test'] });
  expect(summaries.seen.marks('off', 103)?.tags).toEqual(['test']);
});

test('a cluster that nobody has looked at for three minutes is stalled, until somebody does', async () => {
  const { summaries, after } = published();
  const stalled = () => ['off', 'never-taken'].filter((cluster) => summaries.isStalled(cluster));
  await after({});
  await after({ now: 170_000 });
  expect(stalled()).toEqual([]);
  await after({ now: 190_000 });
  expect(stalled()).toEqual(['off', 'never-taken']);
  await after({ looks: 2 });
  expect(stalled()).toEqual(['never-taken']);
});

test('the history of a cluster is put together from its listed guests and those that are gone', async () => {
  const summaries = new ClusterSummaries({ now: () => 0 });
  const history = { since: 5, guests: { 101: { goneAt: 9 } } };
  await summaries.refresh({
    pulses: async () => [
      { cluster: 'off', edition: 1, pulse: JSON.stringify({ history }) },
      { cluster: 'of-an-older-bot', edition: 1, pulse: '{}' },
    ],
    guests: async () => JSON.stringify([{ vmid: 102, history: { name: 'wiki' } }, { vmid: 103 }]),
  });
  expect(summaries.historyOf('off')).toStrictEqual({ since: 5, guests: { 101: { goneAt: 9 }, 102: { name: 'wiki' } } });
  expect(['of-an-older-bot', 'never-taken'].map((name) => summaries.historyOf(name))).toEqual([undefined, undefined]);
});
