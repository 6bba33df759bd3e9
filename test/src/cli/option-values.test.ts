import { expect, test } from 'vitest';
import { readPortOption, readPveOption } from '../../../src/cli/option-values.ts';
import { failureNow } from '../../support/fakes/failures.ts';

test('a port is a port, and a version one that is simulated', () => {
  expect([
    readPortOption('0', '--port'),
    readPortOption('65535', '--port'),
    readPortOption(undefined, '--port'),
  ]).toEqual([0, 65_535, undefined]);
  for (const wrong of ['abc', '65536', '-1', '', '1e3'])
    expect(failureNow(() => readPortOption(wrong, '--port')).kind).toBe('bad-input');
  expect([readPveOption('8.4'), readPveOption('9.2'), readPveOption(undefined)]).toEqual(['8.4', '9.2', '9.3']);
  expect(failureNow(() => readPveOption('7')).next).toBe('use --pve 8.4, 9.2 or 9.3');
});
