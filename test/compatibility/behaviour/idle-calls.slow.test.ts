import { expect, test } from 'vitest';
import { complaints, type Difference, printOpenFaults } from './differences.ts';
import { type IdleCallRow, record, TOTALS } from './idle-calls.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';

const isTotal = (id: string) => Object.values(TOTALS).some((total) => id.endsWith(total));

/** Jitter decides whether a daily call falls into the day once or twice, for each of up to four nodes. */
const JITTER_CALLS = 10;
const mostAllowed = (id: string, before: number) => before * (isTotal(id) ? 1.2 : 1.5) + JITTER_CALLS;

function differencesFrom(release: string, today: readonly IdleCallRow[]): Difference[] {
  const recorded = new Map(readRecording<IdleCallRow>(release, 'idle-calls').map((row) => [row.id, row.callsADay]));
  return today.flatMap(({ id, callsADay }) => {
    const before = recorded.get(id);
    if (before !== undefined && callsADay <= mostAllowed(id, before)) return [];
    const what = before === undefined ? 'new kind of call' : 'asks much more';
    return { release, id, what, detail: `${callsADay} a day, before ${before ?? 0}` };
  });
}

test('an idle bot makes no new kind of call, and none much more often than a release did', async () => {
  const today = await record(TODAY);
  const found = releasesWith('idle-calls').flatMap((release) => differencesFrom(release, today));

  // A count that misses the calls would pass too.
  expect(today.filter(({ id, callsADay }) => isTotal(id) && callsADay === 0)).toEqual([]);
  expect(today).toContainEqual({ id: 'one host: API GET /cluster/status', callsADay: expect.any(Number) });
  printOpenFaults('idle-calls', found);
  expect(complaints('idle-calls', found)).toEqual([]);
});
