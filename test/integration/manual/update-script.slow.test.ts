import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { simulatedScriptsOf } from '../../../adapters/simulator/node-program/site-scripts.ts';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { codeBlocks } from './examples.ts';
import { read } from './pages.ts';

const [, section = ''] = read('docs/reference/scripts.md').split('## Update the packages in guests');
const [line = '', script = '', settings = ''] = codeBlocks(section).map(({ text }) => text);
const folder = mkdtempSync(join(tmpdir(), 'bascule-update-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'update-packages.sh');
writeFileSync(file, script);

/** The only program on the path is a stand-in that prints its call, and fails for the given word. */
function runWith(program: string, failsFor = 'nothing') {
  const path = mkdtempSync(join(folder, 'bin-'));
  const standIn = `#!/bin/sh\necho $DEBIAN_FRONTEND ${program} "$@"\ncase "$*" in *${failsFor}*) exit 100;; esac\n`;
  writeFileSync(join(path, program), standIn, { mode: 0o755 });
  const { stdout, stderr, status } = spawnSync('/bin/sh', [file], { env: { PATH: path }, encoding: 'utf8' });
  return { output: stdout + stderr, exit: status ?? -1 };
}

test.each([
  ['apt-get', 'nothing', 0, /apt-get update.*\nnoninteractive apt-get upgrade -y.*--force-confold/],
  ['apt-get', 'update', 100, /^.*update.*\n$/],
  ['apt-get', 'upgrade', 100, /upgrade/],
  ['dnf', 'nothing', 0, /dnf upgrade -y/],
  ['apk', 'nothing', 0, /apk upgrade/],
  ['pacman', 'nothing', 1, /^No supported package manager/],
])('with %s, of which %s fails, the script update-packages exits with %i', (program, failsFor, exit, output) => {
  expect(runWith(program, failsFor)).toEqual({ exit, output: expect.stringMatching(output) });
});

test('the line and settings of the manual update the containers and VMs that have the tag', async () => {
  const config = parse(settings.replace('scripts/update-packages.sh', file));
  const world = await openTestWorld({ ssh: true, automations: [], config });
  world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
  for (const vmid of [102, 200]) world.guest(vmid)!.config.tags = 'updates';
  world.guest(200)!.config.agent = 1;
  const updated: unknown[] = [];
  simulatedScriptsOf(world.simulator.world).set('update-packages', ({ guest }) => {
    updated.push(guest?.vmid);
    return runWith('apt-get');
  });
  await world.oscar.says(line.replace('/pve ', '').trim());
  await world.nina.clicks('Approve');
  await world.oscar.reads('Done: ', 'Exit code 0');
  expect(updated).toEqual([102, 200]);
});
