import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { nodeProgram, nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { withoutProgram } from '../../../../adapters/ssh/setup-summary.ts';
import { nodeRemovalScript, nodeUpdateScript } from '../../../../adapters/ssh/setup-upkeep.ts';
import { BUNDLED_MAIN } from '../../../support/bundled-main.ts';

/** `bascule node update` and `node remove` as somebody types them. The `ssh` that they find only writes down its call. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-upkeep-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const calls = join(folder, 'calls');
const hostKeys = `hostKeys: ['SHA256:${'A'.repeat(43)}']`;

mkdirSync(join(folder, 'bin'));
writeFileSync(
  join(folder, 'bin/ssh'),
  `#!/bin/sh
echo "$*" >> ${calls}
case "$*" in *ovh2.invalid*) echo 'Permission denied (publickey).' >&2; exit 255 ;; esac
/bin/cat > ${folder}/script
echo done
`,
  { mode: 0o755 },
);
// The file of the bot's key is not there, so nothing can have used it.
writeFileSync(
  join(folder, 'bascule.yaml'),
  `clusters:
  off:
    urls: ['https://ovh1.invalid:8006']
    token: \${env:NOT_SET}
    shell:
      key: \${file:not-there}
      nodes:
        ovh1: { host: ovh1.invalid, ${hostKeys} }
        ovh2: { host: ovh2.invalid, ${hostKeys} }
        ovh3: { host: ovh3.invalid, port: 2222, ${hostKeys} }
`,
);
beforeEach(() => rmSync(calls, { force: true }));

const API = `urls: ['https://pve.invalid:8006'], token: 'bascule@pve!t=1'`;
writeFileSync(join(folder, 'no-ssh.yaml'), `clusters:\n  api: { ${API} }\n`, { mode: 0o600 });
writeFileSync(
  join(folder, 'several.yaml'),
  `clusters:
  api: { ${API} }
  home:
    { ${API}, shell: { agent: /none, nodes: { pve: { host: home.invalid, ${hostKeys} } }, copyHosts: { nas: { host: nas.invalid, ${hostKeys} } } } }
  lab:
    { ${API}, shell: { agent: /none, nodes: { pve: { host: lab.invalid, ${hostKeys} } } } }
`,
  { mode: 0o600 },
);

function bascule(line: string, path = join(folder, 'bin'), config = 'bascule.yaml') {
  const words = [...line.split(' '), '--config', join(folder, config)];
  const { stdout, stderr, status } = spawnSync(process.execPath, [BUNDLED_MAIN, ...words], {
    encoding: 'utf8',
    env: { ...process.env, PATH: path },
  });
  return { said: stdout + stderr, status, calls: existsSync(calls) ? readFileSync(calls, 'utf8') : '' };
}

test('node update logs in to each node as root, goes on after one that refuses, and names it', () => {
  const { said, status, calls } = bascule('node update');
  expect(calls).toBe('-l root -- ovh1.invalid sh\n-l root -- ovh2.invalid sh\n-p 2222 -l root -- ovh3.invalid sh\n');
  expect(readFileSync(join(folder, 'script'), 'utf8')).toBe(nodeUpdateScript());
  expect(said).toContain('ovh2: Permission denied (publickey).');
  expect(said).toContain('FAILED on ovh2.');
  expect(said.split('ovh1: logging in')[0]).toMatch(new RegExp(`can then:.*can never:.*${nodeProgramSha256()}`, 's'));
  expect(status).toBe(1);
});

test.each([
  ['node update ovh1 --installer', withoutProgram(nodeUpdateScript())],
  ['setup node --node ovh1 --program', nodeProgram()],
])('%s prints that part and touches no node', (line, part) => {
  expect(bascule(line)).toEqual({ said: part, status: 0, calls: '' });
});

test('node remove takes another account and a jump host, and says what is left to do', () => {
  const { said, status, calls } = bascule('node remove OVH1 --login alice --via alice@gate.invalid');
  expect(calls).toBe('-J alice@gate.invalid -l alice -- ovh1.invalid sudo -n sh\n');
  expect(readFileSync(join(folder, 'script'), 'utf8')).toBe(nodeRemovalScript());
  expect(said).toContain('Next: delete ovh1 under clusters.off.shell in the config');
  expect(status).toBe(0);
});

test.each([
  ['node remove', 'no node is named'],
  ['node update ovh1 ovh9', 'the config names no node ovh9'],
  ['node remove ovh1 ovh9', 'the config names no node ovh9'],
])('%s touches no node', (line, why) => {
  expect(bascule(line)).toEqual({ said: expect.stringContaining(why), status: 1, calls: '' });
});

test('a machine without ssh is led to the script', () => {
  expect(bascule('node update', join(folder, 'empty')).said).toContain('add --script');
});

test.each([
  ['node update', 'several.yaml', ['home', 'nas', 'lab']],
  ['node update PVE', 'several.yaml', ['home', 'lab']],
  ['node update --cluster lab', 'several.yaml', ['lab']],
  ['node update --cluster api', 'several.yaml', []],
  ['node update', 'no-ssh.yaml', []],
])('%s with %s logs in to %j, and succeeds', (line, config, hosts) => {
  const { said, status, calls } = bascule(line, undefined, config);
  expect([status, calls.match(/\w+(?=\.invalid)/g) ?? []], said).toEqual([0, hosts]);
  expect(said.includes('nothing to update')).toBe(hosts.length === 0);
});
