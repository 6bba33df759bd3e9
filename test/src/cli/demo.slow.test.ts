import { expect, test } from 'vitest';
import { openTerminal } from '../../support/fakes/terminal.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

test('demo --site chooses what is simulated', async () => {
  const person = openTerminal(['demo', '--site', 'one-host', '--port', '0'], openTempFolder().folder);
  await person.sees('For your own cluster');
  expect(person.said()).toMatch(/--rcfile \S+\/pve\s/);
  person.press('\u0003');
  await person.ended;
});
