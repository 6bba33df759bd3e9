import { expect, test } from 'vitest';
import { complaints, printOpenFaults } from './differences.ts';
import { compareIdleCalls, type IdleCallRow, isTotal, record } from './idle-calls.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';
import { SITE_NAMES } from './sites.ts';

test('an idle bot makes no new kind of call, and none much more often than a release did', async () => {
  const today = await record(TODAY);
  const found = releasesWith('idle-calls').flatMap((release) =>
    compareIdleCalls(readRecording<IdleCallRow>(release, 'idle-calls'), today).map((one) => ({ release, ...one })),
  );

  // A count that misses the calls would pass too.
  expect(
    today.filter(({ id, callsADay }) => isTotal(id) && callsADay === 0 && !id.startsWith('watching: node')),
  ).toEqual([]);
  for (const site of SITE_NAMES)
    for (const path of ['/cluster/status', '/nodes/{node}/disks/smart'])
      expect(today).toContainEqual({ id: `${site}: API GET ${path}`, callsADay: expect.any(Number) });
  printOpenFaults('idle-calls', found);
  expect(complaints('idle-calls', found)).toEqual([]);
});
