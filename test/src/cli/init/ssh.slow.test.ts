import { execSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { generateBotKey } from '../../../../adapters/ssh/replace-key.ts';
import { publicKeyOf } from '../../../../adapters/ssh/setup-text.ts';
import type { InitValues } from '../../../../src/cli/init/flags.ts';
import { findNodeScripts } from '../../../../src/cli/init/node-script-files.ts';
import { sshStep } from '../../../../src/cli/init/ssh.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { startSshServer } from '../../../support/fakes/ssh-server.ts';
import { openConversation } from './conversation.ts';

let simulator: Simulator;
let terminal: ReturnType<typeof openConversation>;
beforeEach(async () => {
  simulator = await startSimulator({ pve: '9.2', ssh: { programSha256: nodeProgramSha256() } });
  terminal = openConversation();
  const draft = terminal.draft();
  const token = simulator.token('bascule@pve!operate');
  draft.set(['clusters', 'off'], { urls: simulator.urls, fingerprints: [simulator.fingerprint], token });
  draft.save();
  writeFileSync(join(dirname(terminal.file), 'bascule_ed25519'), simulator.sshKey, { mode: 0o600 });
});
afterEach(async () => {
  terminal.end();
  await simulator.close();
});

const stepWith = (flags: InitValues) =>
  sshStep({ file: terminal.file, flags, canAsk: true, usedFlags: new Set(), meant: {} });

const hostKeys = () =>
  simulator.nodes
    .map((node) => {
      const { host, port, hostKey } = simulator.ssh(node);
      return `${node} ${host}:${port} 256 ${hostKey} root@${node} (ED25519)`;
    })
    .join('\n');

test('nodes that only another host reaches are set up through it, and people pass one of them', async () => {
  const gate = await startSshServer({ user: 'ops', authorized: publicKeyOf(simulator.sshKey), forwards: true });
  try {
    const shown = await terminal.runs(stepWith({ 'ssh-jump': 'gate' }), {
      'ssh-jump': ['gate', `ops@127.0.0.1:${gate.port}`],
      'ssh-jump-key': ['yes', simulator.ssh('ovh1').hostKey, `256 ${gate.hostKey} root@gate (ED25519)`],
      'people-jump': 'ovh1',
      'people-jump-address': ['root@ovh1', 'ssh.example.org'],
      'ssh-host-keys': hostKeys(),
    });
    expect(shown).toContain('Write it as USER@HOST');
    expect(shown).toContain(
      `| ssh -p ${gate.port} ops@127.0.0.1 'umask 077; mkdir -p .ssh; cat >> .ssh/authorized_keys;`,
    );
    expect(shown).toContain('There is no SHA256:… in this.');
    expect(shown).toContain('host key');
    expect(shown).toContain(`ssh -J ops@127.0.0.1:${gate.port} root@`);
    expect(shown).toContain('The bot can log in to ovh1, ovh2, ovh3, ovh4.');
    const { house, shell } = readConfig(terminal.file).clusters['off']!;
    expect(shell!.jump).toEqual({ user: 'ops', host: '127.0.0.1', port: gate.port, hostKeys: [gate.hostKey] });
    expect(house.ssh.jump).toMatchObject({ node: 'ovh1', host: 'ssh.example.org', account: 'bascule-jump' });
    expect(gate.logins).toBeGreaterThan(1);

    // A second run keeps the jump host, the node that it skips, and a key that has replaced the one in the first file.
    writeFileSync(join(dirname(terminal.file), 'bascule_ed25519'), generateBotKey());
    writeFileSync(join(dirname(terminal.file), 'bascule_ed25519-2'), simulator.sshKey, { mode: 0o600 });
    const draft = terminal.draft();
    draft.set(['clusters', 'off', 'shell', 'key'], '${file:bascule_ed25519-2}');
    draft.save();
    const again = { 'ssh-jump': `ops@127.0.0.1:${gate.port}`, 'ssh-jump-key': gate.hostKey };
    const others = hostKeys().replace(/^ovh1.*\n/, '');
    expect(await terminal.runs(stepWith({}), { ...again, 'ssh-host-keys': [others, 'skip'] })).toContain(
      'Skipped: ovh1.',
    );
    expect(readConfig(terminal.file).clusters['off']!.shell).toEqual(shell);
  } finally {
    await gate.close();
  }
});

test('one screen says what the script does, and its lines show the two parts and check the program', async () => {
  const answers = { 'ssh-jump': 'none', 'people-jump': 'none', 'ssh-host-keys': 'skip' };
  const shown = await terminal.runs(stepWith({ 'ssh-vms': '200-299' }), answers);
  const screen = /On each node.*to check that: [^\n]*/s.exec(shown)![0];
  expect(screen.split('\n').length).toBeLessThanOrEqual(24);
  expect(screen).toContain('and in the VMs 200-299');
  const run = (label: RegExp, count = '') =>
    execSync(label.exec(screen)![1]!.replace(/^less/, count)).toString().trim();
  expect(screen).toContain(`SHA-256: ${run(/to check that: (.*)/).slice(0, 64)}`);
  expect(screen.replaceAll(',', '')).toContain(` ${run(/bytes: (.*)/, 'wc -c')} bytes`);
  expect(screen).toContain(`installer, ${run(/installer, .*: (.*)/, 'wc -l')} lines`);
  // A new key and uninstall delete these.
  expect(findNodeScripts(terminal.file)).toHaveLength(3);
});

test('nodes that do not answer lead to the option for a jump host', async () => {
  await Promise.all(simulator.nodes.map((node) => simulator.sshd(node).goDark('refuse')));
  const answers = { 'ssh-jump': 'none', 'people-jump': 'none', 'ssh-host-keys': hostKeys() };
  // The question comes again, and then nobody answers.
  await expect(terminal.runs(stepWith({}), answers)).rejects.toThrow(
    /If only another host can reach them, .* init --ssh --ssh-jump USER@HOST/,
  );
});
