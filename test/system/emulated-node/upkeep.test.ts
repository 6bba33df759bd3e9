import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, inject, test } from 'vitest';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { machine, NODE } from './machine.ts';

/** `bascule node update` and `node remove` through OpenSSH, with root's key as an admin would have it. */
const folder = inject('machine');
const PROGRAM = '/usr/local/sbin/bascule-node';

mkdirSync(join(folder, 'bin'), { recursive: true });
writeFileSync(
  join(folder, 'bin/ssh'),
  `#!/bin/sh
exec /usr/bin/ssh -F none -o BatchMode=yes -o StrictHostKeyChecking=accept-new -o LogLevel=error \\
  -o UserKnownHostsFile='${folder}/known_hosts' -o IdentitiesOnly=yes -i '${folder}/root' "$@"
`,
  { mode: 0o755 },
);

function bascule(...words: string[]) {
  const main = join(import.meta.dirname, '../../../bin/bascule.cjs');
  const { status, stdout } = spawnSync(process.execPath, [main, ...words, '--config', join(folder, 'bascule.yaml')], {
    encoding: 'utf8',
    env: { ...process.env, PATH: `${folder}/bin:${process.env['PATH']}` },
  });
  return { status, stdout };
}

afterAll(() => machine.sh('sh /root/setup.sh').then(() => undefined));

test('node update replaces an older program, which the bot then knows', async () => {
  await machine.sh(`sed -i "s/^our .VERSION = .*/our \\$VERSION = '1.2.0';/" ${PROGRAM}`);
  expect(bascule('node', 'update')).toEqual({
    status: 0,
    stdout: expect.stringContaining(`${NODE}: the program was 1.2.0 and is now`),
  });
  expect((await machine.ssh.hello(NODE)).sha256).toBe(nodeProgramSha256());
});

test('node remove ends the open connection of the bot, and root can still log in', async () => {
  await machine.ssh.hello(NODE);
  expect(bascule('node', 'remove', NODE)).toEqual({
    status: 0,
    stdout: expect.stringContaining(`${NODE}: removed the account bascule-jump`),
  });
  await expect(machine.ssh.hello(NODE)).rejects.toThrow();
  expect(await machine.sh(`grep -c bascule /etc/passwd || true; ls ${PROGRAM} 2>/dev/null || true`)).toBe('0\n');
  expect(bascule('node', 'remove', NODE).stdout).toContain('nothing of Bascule is on this node');
});
