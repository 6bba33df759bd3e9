import { expect, test } from 'vitest';
import { checkPolicies } from '../../../../src/cli/policy/check.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { outputOf } from '../command-line.ts';

test('policy check calls the policies valid, and remarks on a rule that protects nothing', async () => {
  const { folder: directory, put } = openTempFolder();
  put('site.cedar', '@id("site.ben") forbid (principal == Person::"ben", action, resource);');
  put('prod.cedar.txt', '');
  const { said } = await outputOf(checkPolicies, { policy: { directory } });
  expect(said).toMatch(/^The policies are valid .*site\.cedar:1: site\.ben .*person ben/s);
  expect(said).toContain(`Skipped prod.cedar.txt, and read 1 rule from ${directory}`);
});
