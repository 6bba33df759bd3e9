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

test('the time of a case may have a T in place of the blank', async () => {
  const { folder: directory, put } = openTempFolder();
  put(
    'site.cedar',
    '@id("site.noon") forbid (principal, action == Action::"ct.list", resource) when { context.minuteOfDay == 750 };',
  );
  const cases = [
    ['2026-01-10T12:30', 'no'],
    ['2026-01-10 12:30', 'no'],
    ['2026-01-10T12:31:00', 'yes'],
  ];
  put(
    'site.test.yaml',
    cases
      .map(([at, verdict]) => `- { says: at ${at}, who: viewer, asks: ct list, at: ${at}, expect: ${verdict} }`)
      .join('\n'),
  );
  const clusters = { home: { urls: ['https://192.0.2.11:8006'], token: 'a@pve!b=c' } };
  const { said } = await outputOf((options) => runPolicyTests([], options), { clusters, policy: { directory } });
  expect(said).toContain('3 passed, 0 failed');
});
