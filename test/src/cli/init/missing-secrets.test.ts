import { expect, test } from 'vitest';
import { missingTokensStep } from '../../../../src/cli/init/changes.ts';
import { otherSecretsStep } from '../../../../src/cli/init/missing-secrets.ts';
import { openScriptedInit } from './scripted-init.ts';

test('a token that nobody has any more is asked for, under the name that the config gives it', async () => {
  const { simulator, terminal, connects } = await openScriptedInit();
  await connects();
  const draft = terminal.draft();
  draft.set(['clusters', 'off', 'token'], '${env:OUR_TOKEN}');
  draft.set(['pbs', 'vault'], { cluster: 'off', url: 'https://192.0.2.9:8007', token: '${env:OUR_PBS}' });
  draft.save();
  const before = terminal.config();
  const step = missingTokensStep(terminal.file);
  expect(step.isDone(draft)).toBe(false);
  const shown = await terminal.runs(step, { 'pve-token': [simulator.token('bascule@pve!watch')] });
  expect(shown).toContain('The token of cluster off is missing: OUR_TOKEN is neither in the environment nor');
  expect(step.isDone(terminal.draft())).toBe(true);
  expect(await terminal.runs(otherSecretsStep, { 'our-pbs': 'bascule@pbs!watch:1' })).toBe(
    'OUR_PBS, for pbs.vault.token',
  );
  expect(otherSecretsStep.isDone(terminal.draft())).toBe(true);
  expect(terminal.secrets()).toContain('OUR_PBS=');
  expect(terminal.config()).toBe(before);
});
