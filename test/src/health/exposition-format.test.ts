import { expect, test } from 'vitest';
import { formatPrometheus } from '../../../src/health/exposition-format.ts';

test('metrics keep odd names from breaking the format', () => {
  const samples = [{ labels: { a: 'x"y\\z\nq\ud800' }, value: Number.NaN }];
  expect(formatPrometheus([{ name: 'm', help: 'h', samples }])).toBe(
    '# HELP m h\n# TYPE m gauge\nm{a="x\\"y\\\\z\\nq\ufffd"} NaN\n',
  );
  // Two names that come out the same are one series: twice the same is refused as a whole.
  const same = ['\ud800', '\udfff', 'x'.repeat(5000), `${'x'.repeat(5000)}y`].map((a) => ({
    labels: { a },
    value: 1,
  }));
  expect(formatPrometheus([{ name: 'm', help: 'h', samples: same }]).split('\n')).toEqual([
    '# HELP m h',
    '# TYPE m gauge',
    'm{a="\ufffd"} 1',
    `m{a="${'x'.repeat(200)}"} 1`,
    '',
  ]);
});
