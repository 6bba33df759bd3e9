import { expect, test } from 'vitest';
import { withWholeOutput } from '../../../../src/chat/answers/whole-output.ts';
import type { Card } from '../../../../src/core/chat/card.ts';

const listOf = (count: number): Card => ({
  title: `${count} containers`,
  tone: 'plain',
  table: {
    columns: ['Guest', 'Status'],
    rows: Array.from({ length: count }, (_, row) => [`${100 + row} guest-${row}.example.org`, 'running']),
  },
});

test('a table that no message can hold also comes whole, as a file', () => {
  const { files, table } = withWholeOutput(listOf(200), 'ct list');
  expect(table?.rows).toHaveLength(200);
  expect(files).toMatchObject([{ name: 'ct-list.txt', type: 'text/plain' }]);
  const lines = files![0]!.text.split('\n');
  expect(lines[0]).toBe('Guest                      Status');
  expect(lines[200]).toBe('299 guest-199.example.org  running');
});

test('what a message holds comes without a file, and what one person may see stays with them', () => {
  expect(withWholeOutput(listOf(20), 'ct list').files).toBeUndefined();
  expect(withWholeOutput({ ...listOf(200), private: true }, 'ct list').files).toBeUndefined();
});
