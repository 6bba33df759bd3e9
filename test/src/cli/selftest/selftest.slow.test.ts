import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runSelftest } from '../../../../src/cli/selftest/index.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { outputOf } from '../command-line.ts';

test('selftest --demo --dry-run shows the plan, and ends with 0', async () => {
  const { code, said } = await outputOf(runSelftest, {}, { demo: true, 'dry-run': true });
  expect([code, said]).toEqual([0, expect.stringMatching(/would do this:.*Nothing was changed/s)]);
});

test('a selftest saves its report as bascule-selftest-ID.txt, also after Ctrl-C', async () => {
  const { folder, read } = openTempFolder();
  const person = openTerminal(['selftest', '--demo'], folder);
  await person.sees('Waiting in chat');
  person.press('\u0003');
  expect(await person.ended).toBe(1);
  const reports = readdirSync(folder).filter((name) => /^bascule-selftest-\w+\.txt$/.test(name));
  expect(reports.map((name) => read(name))).toEqual([expect.stringContaining('Still there: nothing')]);
});
