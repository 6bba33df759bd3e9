import { expect, test } from 'vitest';
import { complaints, printOpenFaults } from './differences.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';
import { compareSeverities } from './severities.ts';
import { record, type TroubleRow } from './troubles.ts';

test('a neglected cluster raises every alert that it raised in a release, and none is less severe', async () => {
  const today = new Map((await record(TODAY)).map(({ id, alerts }) => [id, alerts]));
  const recorded = releasesWith('troubles').flatMap((release) =>
    readRecording<TroubleRow>(release, 'troubles').map((row) => ({ release, ...row })),
  );
  const found = recorded.flatMap(({ release, id, alerts }) =>
    compareSeverities(alerts, today.get(id) ?? {}).map((one) => ({ release, id, ...one })),
  );

  expect(new Set(recorded.map(({ id }) => id))).toEqual(new Set(today.keys()));
  printOpenFaults('troubles', found);
  expect(complaints('troubles', found)).toEqual([]);
});
