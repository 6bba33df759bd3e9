import { expect, test } from 'vitest';
import { scriptsSchema } from '../../../src/config/schema-scripts.ts';

test.each([
  ['Deploy 👩🏽‍💻', 0],
  ['De\u200Dploy', 1],
  ['Deploy\nnow', 1],
])('the summary %j of a script has %i problems', (summary, count) => {
  const issues = scriptsSchema.safeParse({ deploy: { summary } }).error?.issues ?? [];
  expect(issues.filter(({ path }) => path.includes('summary'))).toHaveLength(count);
});
