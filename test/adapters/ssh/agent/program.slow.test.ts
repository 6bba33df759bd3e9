import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { nodeProgram } from '../../../../adapters/ssh/agent/program.ts';
import { hello } from './container.ts';
import { hostileRequests } from './hostile.ts';
import { EVERY_KIND_OF_ARGUMENT, listedScript } from './listed-scripts.ts';
import { openTestNode } from './test-node.ts';
import { type NodeWorld, OPEN_CONFIG } from './world.ts';

let node: NodeWorld;
beforeEach(() => {
  node = openTestNode();
});

test('the README names every verb there is, and no other', async () => {
  const readme = readFileSync(new URL('../../../../adapters/ssh/agent/README.md', import.meta.url), 'utf8');
  const named = [...readme.matchAll(/^### `([a-z.]+)`$/gm)].map((match) => match[1]);
  const { answer } = await node.call(hello);
  expect([...named].sort()).toEqual(answer.result.known);
});

test('hostile requests get an answer each, never reach a shell, and leave nothing behind', async () => {
  node.guest(103, 'hostname: x\nrootfs: local-zfs:subvol-103-disk-0\nunprivileged: 1\n');
  const { entry } = listedScript('purge', 'true', { args: EVERY_KIND_OF_ARGUMENT });
  const units = [{ guests: ['104'], restart: ['nginx'], log: ['nginx'] }];
  node.allow({ ...OPEN_CONFIG, siteScripts: [entry], units });
  const requests = hostileRequests(4000, 1);
  const answers = await node.many(requests);
  expect(answers).toHaveLength(requests.length);
  for (const { code, answer } of answers) {
    expect([0, 2, 3, 4, 5, 6, 7, 8, 9], JSON.stringify(answer)).toContain(code);
    expect(answer.ok).toBe(code === 0);
  }
  // Many get past the checks, or there would be nothing to see.
  expect(answers.filter(({ code }) => code !== 2).length).toBeGreaterThan(50);
  expect(existsSync('/tmp/bascule-was-here')).toBe(false);
  for (const { argv } of node.calls()) expect(argv.join('\n')).not.toContain('bascule-was-here');
});

test('the program is the same bytes each time, and perl takes it in taint mode without a word', async () => {
  const file = join(node.folder, 'bascule-node');
  // Each copy of the module assembles the program once.
  const again = await import(new URL('../../../../adapters/ssh/agent/program.ts?again', import.meta.url).href);
  expect(again.nodeProgram()).toBe(nodeProgram());
  expect(nodeProgram()).toMatch(/^#!\/usr\/bin\/perl -T\n/);
  const checked = execFileSync('/bin/sh', ['-c', 'perl -wTc "$0" 2>&1', file]);
  expect(String(checked).trim()).toBe(`${file} syntax OK`);
});

test('a value that no check let through cannot reach a command: perl itself refuses', () => {
  const script = `%ENV = (PATH => "/usr/bin"); my ($p) = $ARGV[0] =~ /(.*)/; require $p; my $t = substr(<STDIN>, 0); $main::PROGRAM{pct} = '/bin/true';
    my $r = eval { main::command('pct', ["x$t"]) }; print $r ? ($r->{code} // 'none') . $r->{err} : $@;`;
  const said = execFileSync('/usr/bin/perl', ['-T', '-e', script, join(node.folder, 'bascule-node')], {
    input: 'evil',
  });
  expect(String(said)).toContain('Insecure dependency in exec');
});
