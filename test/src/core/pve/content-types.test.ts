import { expect, test } from 'vitest';
import { contentFilter } from '../../../../src/core/pve/content-types.ts';

test('a filter by content does not activate a silent storage that has a related type', () => {
  expect(contentFilter(['images', 'iso', 'vm-vol'], ['vm-state'])).toBe('iso');
  expect(contentFilter(['ct-vol', 'rootdir'], ['rootdir'])).toBeUndefined();
});
