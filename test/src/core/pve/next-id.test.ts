import { expect, test } from 'vitest';
import { whyNumberIsRefused } from '../../../../src/core/pve/next-id.ts';

test.each([
  [499, false, /range 500 to 599$/],
  [500, false, /^$/],
  [599, false, /^$/],
  [600, false, /range 500 to 599$/],
  [500, true, /only once/],
])('whether next-id from 500 to 600 lets %i be restored (unique: %s)', (vmid, isUnique, why) => {
  expect(whyNumberIsRefused(vmid, { lower: 500, upper: 600, isUnique }) ?? '').toMatch(why);
});
