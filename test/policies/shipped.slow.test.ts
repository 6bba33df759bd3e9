import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { readPolicies, shippedPolicyFiles } from '../../policies/read.ts';
import { allPolicyActions, buildPolicySchema } from '../../policies/schema.ts';
import { readPreparsedPolicies } from '../../policies/shipped.ts';
import { openTempFolder } from '../support/temp-folder.ts';

test.each(['team', 'strict', 'solo', 'lead'])(
  'the preset %s, which no start validates, passes the validator',
  (preset) => {
    const files = shippedPolicyFiles(preset);
    for (const more of [[], ['dba', 'on-call']]) {
      const schema = buildPolicySchema(
        ['viewer', 'requester', 'operator', 'admin', ...more],
        allPolicyActions(commands),
      );
      const validated = readPolicies(files, [], schema);
      expect(readPreparsedPolicies(files), 'a changed file needs npm run generate').toEqual(
        validated.map((policy) => ({ ...policy, isJsonExact: true })),
      );
    }
  },
);

test('a shipped file that somebody has changed or removed is left to the validator', () => {
  const { folder } = openTempFolder();
  const [common, team] = shippedPolicyFiles('team');
  const changed = join(folder, 'team.cedar');
  expect(readPreparsedPolicies([common!, changed])).toBeUndefined();
  writeFileSync(changed, readFileSync(team!, 'utf8').replaceAll('context.', 'context.no'));
  expect(readPreparsedPolicies([common!, changed])).toBeUndefined();
});
