import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { openShells, type Shells } from '../../../../adapters/simulator/shell/index.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

// Every line here is harmless even if the guard fails: at worst, it leaves a file in a temporary folder.

let simulator: Simulator;
let shells: Shells;

beforeAll(async () => {
  simulator = await startSimulator({ speed: 0 });
  shells = await openShells(simulator);
});

afterAll(async () => {
  await shells.close();
  await simulator.close();
});

/** FILE in the line is a file that does not exist, and SCRIPT a program that would create it. */
function withFiles(line: string) {
  const { at, put } = openTempFolder();
  const script = put('script', `#!/bin/sh\n: >${at('left')}\n`, 0o700);
  return { line: line.replaceAll('FILE', at('left')).replaceAll('SCRIPT', script), file: at('left') };
}

test.each([
  ['an unknown program', 'touch FILE', 'touch: not simulated'],
  ['one that is named by its path', '/usr/bin/touch FILE', '/usr/bin/touch: not simulated'],
  ['one whose path is quoted', '"SCRIPT"', 'script: not simulated'],
  ['one in a substitution', 'X=$(SCRIPT)', 'script: not simulated'],
  ['one in a pipe', 'echo | tee FILE', 'tee: not simulated'],
  ['one behind `command`', 'command touch FILE', 'touch: not simulated'],
  ['one behind `env`', 'env touch FILE', 'env: not simulated'],
  ['another shell', "sh -c 'touch FILE'", 'sh: not simulated'],
  ['`sed`, which can write', "echo | sed 'w FILE'", 'sed: not simulated'],
  ['`date` with an option', 'date -u', 'date -u: not simulated'],
  ['`mv` outside /etc/pve', 'mv SCRIPT FILE', 'mv: not simulated'],
  ['a path in a variable', 'P=SCRIPT; $P', 'restricted'],
  ['a new PATH', 'PATH=/usr/bin:/bin; touch FILE', 'readonly'],
  ['a redirection', 'echo text > FILE', 'restricted'],
  ['an appending one behind a simulated program', 'pvecm status >>FILE', 'restricted'],
  ['one behind a group', '{ echo text; } >FILE', 'restricted'],
])('%s fails, and changes nothing on this machine', async (_, given, answer) => {
  const { line, file } = withFiles(given);
  const { code, err } = await shells.type('ovh3', line);
  expect(err).toContain(answer);
  expect([code === 0, existsSync(file)]).toEqual([false, false]);
});

test('what follows a program that is not simulated does not run', async () => {
  const { line } = withFiles('SCRIPT && echo done');
  expect(await shells.type('ovh3', line)).toMatchObject({ code: 127, out: '' });
});

test('simulated and harmless programs work together, and output can be discarded', async () => {
  const line =
    "pvecm status >/dev/null && ! pct unlock 999 2> /dev/null && ! pct unlock 999 &>/dev/null && pvecm status | grep Quorate | tr -d ' '";
  expect(await shells.type('ovh3', line)).toEqual({ code: 0, out: 'Quorate:Yes\n', err: '' });
});

test('`date` prints the time', async () => {
  expect((await shells.type('ovh3', 'date +%s')).out).toMatch(/^\d+\n$/);
});

test('the shell that the demo offers to a person has the same guard', async () => {
  const { line, file } = withFiles('touch FILE\nSCRIPT\necho >FILE\npvecm status >/dev/null && pvecm status\n');
  // Detached, it cannot take the terminal of whoever runs the tests.
  const bash = spawn('bash', ['--rcfile', join(shells.folder, 'ovh3'), '-i'], { detached: true });
  bash.stdin.end(line);
  const [out, err] = await Promise.all([text(bash.stdout), text(bash.stderr)]);
  expect(err).toMatch(/touch: not simulated.*script: not simulated.*restricted/s);
  expect(out).toContain('Quorate');
  expect(existsSync(file)).toBe(false);
});
