import { expect, test } from 'vitest';
import { nearestName } from '../../../src/commands/unknown-option.ts';
import { registry } from './any-text.ts';

test('a near word is found, a far one is not', () => {
  expect(nearestName('hostnme', ['hostname', 'node'])).toBe('hostname');
  expect(nearestName('frobnicate', ['hostname', 'node'])).toBeUndefined();
  expect(nearestName('', ['node'])).toBeUndefined();
  expect(nearestName('anything', [])).toBeUndefined();
});

test('an exact word is always its own nearest', () => {
  const words = [...registry.commands.keys()];
  for (const word of words) expect(nearestName(word, words)).toBe(word);
});
