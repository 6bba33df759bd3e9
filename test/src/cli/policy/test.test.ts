import { expect, test } from 'vitest';
import { runPolicyTests } from '../../../../src/cli/policy/test.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { outputOf } from '../command-line.ts';

test('policy test finds the cases beside the policies, and ends with 1 if one fails', async () => {
  const { folder: directory, put } = openTempFolder();
  put('site.test.yaml', '[{ says: viewers stop guests, who: viewer, asks: ct stop, expect: yes }]');
  const clusters = { home: { urls: ['https://192.0.2.11:8006'], token: 'a@pve!b=c' } };
  const { code, said } = await outputOf((options) => runPolicyTests([], options), { clusters, policy: { directory } });
  expect([code, said]).toEqual([1, expect.stringMatching(/^FAILED viewers stop guests\n.*\n0 passed, 1 failed\n$/)]);
});
