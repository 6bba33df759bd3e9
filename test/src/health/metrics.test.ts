import { expect, test } from 'vitest';
import { type MemoryForMetrics, metricsText } from '../../../src/health/metrics.ts';
import type { PollCounts } from '../../../src/monitoring/polling/poller-types.ts';

const NOW = 1_800_000_000;
const ago = (seconds: number) => (NOW - seconds) * 1000;

async function sampleOf(metric: string, parts: MemoryForMetrics['parts'], polls: Partial<PollCounts> = {}) {
  const none = new Map<string, number>();
  const counts = { looks: 1, missed: 0, seenAt: 0, lag: 0, broken: 0, news: 0, ...polls };
  const text = await metricsText({
    store: { counts: async () => ({ requests: [], votes: [], backlog: 0 }), incidents: async () => [] },
    outbox: { counts: { delivered: none, failed: none, elsewhere: none } },
    clock: { now: () => ago(0) },
    leading: () => true,
    watch: { counts: () => new Map([['off', counts]]), memory: () => ({ world: { syncs: {}, guests: {} }, parts }) },
  });
  const line = text.split('\n').find((one) => one.startsWith(`bascule_${metric}{`));
  return line && Number(line.split(' ').at(-1));
}

const names = ['a', 'b', 'c', 'd', 'e'];
const fiveNodes = {
  ha: { nodes: Object.fromEntries(names.map((name) => [name, { online: true }])) },
  votes: { expected: Object.fromEntries(names.map((name) => [name, 1])) },
};

test.each([
  ['all five nodes vote', { ...fiveNodes, quorum: {} }, 2],
  ['three are missing, which HA still lists', { ...fiveNodes, quorum: { lost: { missing: ['c', 'd', 'e'] } } }, -1],
  ['four are missing', { ...fiveNodes, quorum: { lost: { missing: ['b', 'c', 'd', 'e'] } } }, -2],
  ['all answer, but do not reach each other', { ...fiveNodes, quorum: { lost: { missing: [] } } }, -1],
  ['quorum is lost, and the votes were never read', { quorum: { lost: {} } }, -1],
  ['there is quorum, and the votes were never read', { quorum: {} }, undefined],
])('the quorum margin when %s', async (_name, parts, margin) => {
  expect(await sampleOf('quorum_margin_votes', parts)).toBe(margin);
});

const beforeRestart = { quorateAt: NOW - 900 };

// biome-ignore format: this is a table
test.each([
  ['has answered', beforeRestart, { firstPollAt: ago(60), seenAt: ago(10), missed: 1 }, 10],
  ['has never answered', {}, { firstPollAt: ago(60), missed: 4 }, 60],
  ['last answered before a restart', beforeRestart, { firstPollAt: ago(60), missed: 4 }, 900],
  ['last answered without quorum', { ...beforeRestart, deniedAt: NOW - 300 }, { firstPollAt: ago(60), missed: 4 }, 300],
  ['is being asked for the first time since a restart', beforeRestart, { firstPollAt: ago(1) }, 1],
  ['has not been asked yet', beforeRestart, { looks: 0 }, undefined],
])('the poll age of a cluster that %s', async (_name, quorum, polls, age) => {
  expect(await sampleOf('poll_age_seconds', { quorum }, polls)).toBe(age);
});
