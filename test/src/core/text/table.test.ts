import fc from 'fast-check';
import { expect, test } from 'vitest';
import { layOutTable, PHONE_WIDTH, tableLines, withTableDetails } from '../../../../src/core/text/table.ts';

const columns = ['Guest', 'Last successful', 'Note', 'Storage', 'Size'];

test('up to three short columns stand beside each other, numbers flush right', () => {
  const table = {
    columns: ['Node', 'Votes', 'State'],
    rows: [
      ['ovh1', '1', 'up'],
      ['ovh2', '12', 'down'],
    ],
  };
  expect(layOutTable(table)).toEqual(['Node  Votes  State', 'ovh1      1  up', 'ovh2     12  down']);
});

test('with more columns, what decides is the first line and everything else is below it', () => {
  const rows = [
    ['102 wiki', '10 h ago', '', 'backups', '4 GiB'],
    ['110 metabase', 'none found', 'OVERDUE', '', ''],
  ];
  expect(layOutTable({ columns, rows })).toEqual([
    'Guest         Last successful',
    '102 wiki      10 h ago\n  backups · Size 4 GiB',
    '110 metabase  none found\n  OVERDUE',
  ]);
});

test('a long text goes on in the next line instead of being cut', () => {
  const rows = [['103 nutrition', 'memory 512 MiB instead of 2 GiB, and no backup job']];
  expect(layOutTable({ columns: ['Guest', 'Differs'], rows })).toEqual([
    'Guest\n  Differs',
    '103 nutrition\n  memory 512 MiB instead of 2 GiB, and\n  no backup job',
  ]);
});

test('no line is wider than a phone, apart from a single word, and no word is lost', () => {
  const word = fc.stringMatching(/^[a-zé·]{1,12}$/);
  const cell = fc.array(word, { maxLength: 12 }).map((words) => words.join(' '));
  const table = fc.record({
    columns: fc.array(cell, { minLength: 1, maxLength: 6 }),
    rows: fc.array(fc.array(cell, { maxLength: 6 }), { maxLength: 5 }),
  });
  fc.assert(
    fc.property(table, (any) => {
      const shown = layOutTable(any).join('\n');
      for (const line of shown.split('\n')) expect(line.length).toBeLessThanOrEqual(PHONE_WIDTH);
      for (const text of any.rows.flat().flatMap((one) => one.split(' '))) expect(shown).toContain(text);
    }),
  );
});

test('in a line, an empty cell keeps its place, so that what is deleted does not read as created', () => {
  const rows = [
    ['102 wiki', '', 'daily'],
    ['103 nutrition', 'daily', ''],
  ];
  expect(tableLines({ columns: ['Guest', 'Create', 'Delete'], rows }, 2)).toEqual([
    '102 wiki · – · daily',
    '103 nutrition · daily',
  ]);
  expect(tableLines({ columns, rows: [['102 wiki', '1 h ago', '', 'pbs', '']] }, 1)).toEqual([
    '102 wiki · 1 h ago · – · pbs',
  ]);
});

test('detail columns leave the list, and the details have the whole rows', () => {
  const table = {
    columns,
    detailColumns: ['Storage', 'Size'],
    rows: [['102 wiki', '3 d ago', 'overdue', 'pbs', '4 GiB']],
  };
  expect(withTableDetails({ title: 'Backups', tone: 'plain', table, details: ['Asked ovh1'] })).toMatchObject({
    table: { columns: ['Guest', 'Last successful', 'Note'], rows: [['102 wiki', '3 d ago', 'overdue']] },
    details: [columns.join(' · '), '102 wiki · 3 d ago · overdue · pbs · Size 4 GiB', 'Asked ovh1'],
  });
});
