import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expandRoles } from '../../../policies/index.ts';
import { roleTable } from '../../access/people.ts';
import { commandsForPolicies, loadJudge, withRolesUnderPolicies } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import type { Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import { readSmallFile } from '../../core/text/read-small-file.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { testPolicies } from './cases.ts';

/** Runs `bascule policy test`, and resolves with the exit code: 1 when a test failed. */
export async function runPolicyTests(files: readonly string[], options: OptionValues): Promise<0 | 1> {
  const config = withRolesUnderPolicies(readConfig(options.config, process.env, 'none'));
  const commands = commandsForPolicies(config);
  const parts = { config, judge: loadJudge(config), roles: expandRoles(roleTable(config)), commands };
  const testFiles = files.length > 0 ? files : findTestFiles(config);
  const results = testFiles.flatMap((file) => testPolicies(readTestFile(file), file, parts));
  const failed = results.filter(({ wrong }) => wrong !== undefined).length;
  const lines = results.map(({ says, wrong }) => {
    if (wrong === undefined) return `ok     ${says}`;
    return `FAILED ${says}\n       ${wrong}`;
  });
  print([...lines, `${results.length - failed} passed, ${failed} failed`].join('\n'));
  return failed === 0 ? 0 : 1;
}

function readTestFile(file: string): string {
  const read = readSmallFile(file);
  if ('text' in read) return read.text;
  const next = read.isUnreadable ? 'check the path: bascule policy test FILE' : 'correct the file';
  return fail('bad-input', { what: 'No test was run', why: read.problem, next });
}

function findTestFiles({ policy }: Config): readonly string[] {
  const { directory } = policy;
  if (directory === undefined) return refuseWithoutTests('policy.directory is not set in the config');
  const names = readdirSync(directory).filter((name) => name.endsWith('.test.yaml'));
  if (names.length === 0) return refuseWithoutTests(`${directory} has no *.test.yaml`);
  return names.sort().map((name) => join(directory, name));
}

function refuseWithoutTests(why: string): never {
  return fail('bad-input', {
    what: 'No test was run',
    why,
    next: 'write a test as docs/reference/policies.md shows, then: bascule policy test FILE',
  });
}
