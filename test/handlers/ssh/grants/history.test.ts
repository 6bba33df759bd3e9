import { expect, test } from 'vitest';
import { readGrantHistory } from '../../../../handlers/ssh/grants/history.ts';
import { grantEntry, granted } from '../../../support/commands/fake-access.ts';
import { contextOf } from '../scenario.ts';

test('a recorded grant lasts until the next write of its key', async () => {
  const entry = grantEntry(granted());
  const history = async () => [
    { ...entry, at: 1 },
    { ...entry, value: null, at: 2 },
    { ...entry, at: 3 },
  ];
  expect(await readGrantHistory({ ...contextOf({}).kept, history })).toMatchObject([
    { fromMs: 1, untilMs: 2 },
    { fromMs: 3, untilMs: Number.POSITIVE_INFINITY },
  ]);
});
