import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { readPolicies, shippedFiles } from '../../policies/read.ts';
import { allActions, schemaFor } from '../../policies/schema.ts';
import { readUnchanged } from '../../policies/shipped.ts';

test.each(['team', 'strict', 'solo'])('the preset %s, which no start validates, passes the validator', (preset) => {
  const files = shippedFiles(preset);
  for (const more of [[], ['dba', 'on-call']]) {
    const schema = schemaFor(['viewer', 'operator', 'admin', ...more], allActions(commands));
    const validated = readPolicies(files, [], schema);
    expect(readUnchanged(files), 'a changed file needs npm run docs').toEqual(
      validated.map((policy) => ({ ...policy, isJsonExact: true })),
    );
  }
});

test('a shipped file that somebody has changed or removed is left to the validator', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-shipped-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [common, team] = shippedFiles('team');
  const changed = join(folder, 'team.cedar');
  expect(readUnchanged([common!, changed])).toBeUndefined();
  writeFileSync(changed, readFileSync(team!, 'utf8').replaceAll('context.', 'context.no'));
  expect(readUnchanged([common!, changed])).toBeUndefined();
});
