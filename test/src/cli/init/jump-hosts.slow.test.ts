import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { generateBotKey } from '../../../../adapters/ssh/replace-key.ts';
import { publicKeyOf } from '../../../../adapters/ssh/setup-text.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { startSshServer } from '../../../support/fakes/ssh-server.ts';
import { openSshConversation } from './ssh-conversation.ts';

test('init --ssh-jump reaches the nodes through a jump host, and one node becomes the jump host for people', async () => {
  const { simulator, terminal, stepWith, hostKeys } = await openSshConversation();
  const gate = await startSshServer({ user: 'ops', authorized: publicKeyOf(simulator.sshKey), forwards: true });
  onTestFinished(() => gate.close());
  const shown = await terminal.runs(stepWith({ 'ssh-jump': 'gate' }), {
    'ssh-jump': ['gate', `ops@127.0.0.1:${gate.port}`],
    'ssh-jump-key': ['yes', simulator.ssh('ovh1').hostKey, `256 ${gate.hostKey} root@gate (ED25519)`],
    'people-jump': 'ovh1',
    'people-jump-address': ['root@ovh1', 'ssh.example.org'],
    optional: 'none',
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
  expect(readFileSync(terminal.at('bascule-node.sh'), 'utf8')).toContain('Match User bascule-jump');
  expect(gate.logins).toBeGreaterThan(1);

  // A second run keeps the jump host, the node that it skips, and a key that has replaced the one in the first file.
  terminal.put('bascule_ed25519', generateBotKey());
  terminal.put('bascule_ed25519-2', simulator.sshKey);
  const draft = terminal.draft();
  draft.set(['clusters', 'off', 'shell', 'key'], '${file:bascule_ed25519-2}');
  draft.save();
  const again = { 'ssh-jump': `ops@127.0.0.1:${gate.port}`, 'ssh-jump-key': gate.hostKey };
  const others = hostKeys().replace(/^ovh1.*\n/, '');
  expect(await terminal.runs(stepWith({}), { ...again, 'ssh-host-keys': [others, 'skip'] })).toContain(
    'Skipped: ovh1.',
  );
  expect(readConfig(terminal.file).clusters['off']!.shell).toEqual(shell);
});
