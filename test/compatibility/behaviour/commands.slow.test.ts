import { expect, test } from 'vitest';
import { compareRows } from './commands/compare.ts';
import type { CommandRow } from './commands/row.ts';
import { replay } from './commands.ts';
import { complaints } from './differences.ts';
import { readRecording, releasesWith, TODAY } from './recordings.ts';

const recordings = releasesWith('commands').map((release) => ({
  release,
  rows: readRecording<CommandRow>(release, 'commands'),
}));

test('every line makes the calls that it made in a release, shows policies as much, and needs as much approval', async () => {
  const replayed = await replay(
    TODAY,
    recordings.flatMap(({ rows }) => rows),
  );
  const today = new Map(replayed.map((row) => [row.id, row]));
  const found = recordings.flatMap(({ release, rows }) =>
    rows.flatMap((row) => compareRows(row, today.get(row.id)!).map((one) => ({ release, id: row.id, ...one }))),
  );
  expect(complaints('commands', found).join('\n')).toBe('');
});
