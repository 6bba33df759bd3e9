import { expect, test } from 'vitest';
import { backupTestsStep } from '../../../../src/cli/init/backup-tests.ts';
import type { InitRun } from '../../../../src/cli/init/types.ts';
import { openConversation } from './conversation.ts';

const CHANGES = 'clusters:\n  off:\n    zone: UTC\n';
const WATCHES = `${CHANGES}    readonly: true\n`;

// biome-ignore format: this is a table
test.each([
  ['a new config allows changes', '', CHANGES, true, undefined, true],
  ['a bot that only watched now may change things', WATCHES, CHANGES, true, undefined, true],
  ['it only watches', '', WATCHES, true, undefined, false],
  ['it allowed changes before', CHANGES, CHANGES, true, undefined, false],
  ['a script does not ask for them', '', CHANGES, false, undefined, false],
  ['the option asks for them', CHANGES, CHANGES, false, true, true],
  ['the option turns them down', '', CHANGES, true, false, false],
  ['the config has switched them off', '', `${CHANGES}automations:\n  backup-tests: {enabled: false}\n`, true, undefined, false],
])('whether init offers restore tests if %s', (_, before, config, mayAsk, flag, isOffered) => {
  const { draft, put } = openConversation();
  put('bascule.yaml', config);
  const step = backupTestsStep({ flags: { 'backup-tests': flag } } as InitRun, () => before, () => mayAsk);
  expect(!step.isDone(draft())).toBe(isOffered);
});

test.each([
  [true, {}],
  [false, undefined],
])('init names the cost of the tests, and the answer %s sets %j', async (answer, setting) => {
  const { draft, put, runs } = openConversation();
  put('bascule.yaml', CHANGES);
  const step = backupTestsStep(
    { flags: {} } as InitRun,
    () => '',
    () => true,
  );
  expect(await runs(step, { 'backup-tests': answer })).toContain('disk space and memory');
  expect(draft().get(['automations', 'backup-tests'])).toEqual(setting);
});
