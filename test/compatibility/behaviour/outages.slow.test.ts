import { expect, test } from 'vitest';
import { complaints, type Difference, printOpenFaults } from './differences.ts';
import { type OutageRow, record, WAYS_TO_TELL } from './outages.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';

const RELEASES = releasesWith('outages');

test.each(RELEASES)(
  '%s told the channel of every outage without a silence, so each of them takes effect',
  (release) => {
    const rows = readRecording<OutageRow>(release, 'outages').filter(({ id }) => id.endsWith('no silence'));
    expect(rows).not.toEqual([]);
    expect(rows.filter(({ channel }) => !channel)).toEqual([]);
  },
);

test('whoever a release told of an outage is still told, with and without a stored silence', async () => {
  const today = new Map((await record(TODAY)).map((row) => [row.id, row]));
  const found = RELEASES.flatMap((release) => {
    const rows = readRecording<OutageRow>(release, 'outages');
    const advice = `The outages have changed: npm run record-release -- ${release} outages`;
    expect(
      rows.map(({ id }) => id),
      advice,
    ).toEqual([...today.keys()]);
    return rows.flatMap(({ id, ...told }): Difference[] =>
      WAYS_TO_TELL.filter((way) => told[way] && !today.get(id)?.[way]).map((way) => ({
        release,
        id,
        what: `loses the ${way}`,
      })),
    );
  });

  printOpenFaults('outages', found);
  expect(complaints('outages', found)).toEqual([]);
});
