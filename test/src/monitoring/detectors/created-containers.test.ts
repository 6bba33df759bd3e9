import { expect, test } from 'vitest';
import { recordings } from '../detector-driver.ts';

test.each(recordings('api'))(
  'recorded $name is no news, or a new container with its warnings',
  ({ expected, lines, text }) => {
    if (!expected.result) return expect(lines).toEqual([]);
    const { replication: _, ...result } = expected.result;
    expect(lines).toMatchObject([{ ...result, severity: expected.severity }]);
    return expect(text).toContain('WARNINGS: 1');
  },
);
