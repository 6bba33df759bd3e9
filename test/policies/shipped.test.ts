import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { shippedPolicyFiles } from '../../policies/read.ts';
import { readPreparsedPolicies } from '../../policies/shipped.ts';
import { site } from '../support/fakes/policy-questions.ts';
import { permit } from '../support/fakes/small-policies.ts';

test('the shipped policies come parsed, unless a file is missing or changed', () => {
  const files = shippedPolicyFiles('team');
  const policies = readPreparsedPolicies(files) ?? [];
  expect(files.map((file) => basename(file))).toEqual(['common.cedar', 'team.cedar']);
  expect(policies.filter(({ id }) => ['common.own-request', 'team.factor-reset'].includes(id))).toMatchObject([
    { file: files[0], says: expect.stringContaining('yourself'), countedRoles: [], isJsonExact: true },
    { file: files[1], says: undefined, countedRoles: ['admin'], isJsonExact: true },
  ]);
  const folder = site({ changed: `@id("x") ${permit()}` });
  for (const name of ['changed', 'gone']) expect(readPreparsedPolicies([...files, join(folder, name)])).toBeUndefined();
});
