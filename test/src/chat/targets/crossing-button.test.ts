import { expect, test } from 'vitest';
import { crossesClusters } from '../../../../src/chat/targets/crossing-button.ts';

test.each([
  ['recover', { cluster: 'spare' }, true],
  ['ct restore', { cluster: 'spare' }, true],
  ['shutdown', { cluster: 'spare' }, true],
  ['shutdown', {}, false],
  ['node shutdown', { cluster: 'spare' }, false],
  ['ct destroy', { cluster: 'spare' }, false],
])('a button for %s with %o works in the channel of another cluster: %s', (command, options, works) => {
  expect(crossesClusters({ command, options })).toBe(works);
});

test('a typed line comes from no button', () => {
  expect(crossesClusters(undefined)).toBe(false);
});
