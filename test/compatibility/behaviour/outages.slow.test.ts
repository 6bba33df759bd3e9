import { expect, test } from 'vitest';
import { complaints, type Difference, printOpenFaults } from './differences.ts';
import { type OutageRow, record, WAYS_TO_TELL } from './outages.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';
import { compareSeverities } from './severities.ts';

const RELEASES = releasesWith('outages');

test.each(RELEASES)(
  '%s told the channel of every outage without a silence, so each of them takes effect',
  (release) => {
    const rows = readRecording<OutageRow>(release, 'outages').filter(({ id }) => id.endsWith('no silence'));
    expect(rows).not.toEqual([]);
    expect(rows.filter(({ channel }) => !channel)).toEqual([]);
  },
);

test('whoever a release told of an outage is still told, as urgently, with and without a stored silence', async () => {
  const today = new Map((await record(TODAY)).map((row) => [row.id, row]));
  const recorded = RELEASES.flatMap((release) =>
    readRecording<OutageRow>(release, 'outages').map((row) => ({ release, ...row })),
  );
  const advice = 'The outages have changed: npm run record-release -- COMMIT outages';
  expect(new Set(recorded.map(({ id }) => id)), advice).toEqual(new Set(today.keys()));

  const found = recorded.flatMap(({ release, id, alerts = {}, ...told }): Difference[] => {
    const now = today.get(id)!;
    const lost = WAYS_TO_TELL.filter((way) => told[way] && !now[way]).map((way) => ({ what: `loses the ${way}` }));
    return [...lost, ...compareSeverities(alerts, now.alerts ?? {})].map((one) => ({ release, id, ...one }));
  });

  printOpenFaults('outages', found);
  expect(complaints('outages', found)).toEqual([]);
});
