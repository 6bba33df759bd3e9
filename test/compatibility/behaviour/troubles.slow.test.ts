import { expect, test } from 'vitest';
import { complaints, printOpenFaults } from './differences.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';
import { compareSeverities } from './severities.ts';
import { record, STAYS_OFF, type TroubleRow } from './troubles.ts';

test('a neglected cluster raises every alert that it raised in a release, and none is less severe', async () => {
  const rows = await record(TODAY);
  const today = new Map(rows.map(({ id, alerts }) => [id, alerts]));
  const recorded = releasesWith('troubles').flatMap((release) =>
    readRecording<TroubleRow>(release, 'troubles').map((row) => ({ release, ...row })),
  );
  const found = recorded.flatMap(({ release, id, alerts }) =>
    compareSeverities(alerts, today.get(id) ?? {}).map((one) => ({ release, id, ...one })),
  );

  expect(new Set(recorded.map(({ id }) => id))).toEqual(new Set(today.keys()));
  printOpenFaults('troubles', found);
  expect(complaints('troubles', found)).toEqual([]);
  // No repaired fault waits for the node that is off. The site has always lacked backup jobs, a replica of
  // VM 201, and space on its NAS.
  expect(rows.flatMap(({ open = [] }) => open)).toEqual([
    'backup-coverage',
    'guest/201/failover',
    `node/${STAYS_OFF}`,
    'storage/nas',
  ]);
});
