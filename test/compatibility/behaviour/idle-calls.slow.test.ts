import { expect, test } from 'vitest';
import { complaints, printOpenFaults } from './differences.ts';
import { compareIdleCalls, type IdleCallRow, isTotal, record } from './idle-calls.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';

test('an idle bot makes no new kind of call, and none much more often than a release did', async () => {
  const today = await record(TODAY);
  const found = releasesWith('idle-calls').flatMap((release) =>
    compareIdleCalls(readRecording<IdleCallRow>(release, 'idle-calls'), today).map((one) => ({ release, ...one })),
  );

  // A count that misses the calls would pass too.
  expect(today.filter(({ id, callsADay }) => isTotal(id) && callsADay === 0)).toEqual([]);
  expect(today).toContainEqual({ id: 'one host: API GET /cluster/status', callsADay: expect.any(Number) });
  printOpenFaults('idle-calls', found);
  expect(complaints('idle-calls', found)).toEqual([]);
});
