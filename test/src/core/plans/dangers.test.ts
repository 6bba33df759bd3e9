import { expect, test } from 'vitest';
import { rankOf } from '../../../../src/core/plans/dangers.ts';

test.each([
  ['last-backup', 'grave'],
  ['destroys-data', 'grave'],
  ['104:memory-tight', 'caution'],
  ['of-another-version', 'serious'],
])('the danger %s is %s', (code, rank) => expect(rankOf({ code })).toBe(rank));
