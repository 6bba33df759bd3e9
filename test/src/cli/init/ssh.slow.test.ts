import { execSync } from 'node:child_process';
import { rmSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findNodeScripts } from '../../../../src/cli/init/node-script-files.ts';
import { openSshConversation } from './ssh-conversation.ts';

test('init --ssh creates the key, and shows on one screen what its script installs and how to check that', async () => {
  const { terminal, stepWith } = await openSshConversation();
  rmSync(terminal.at('bascule_ed25519'));
  const answers = { 'ssh-jump': 'none', 'people-jump': 'none', optional: 'none', 'ssh-host-keys': 'skip' };
  const shown = await terminal.runs(stepWith({ 'ssh-vms': '200-299' }), answers);
  expect(statSync(terminal.at('bascule_ed25519')).mode & 0o777).toBe(0o600);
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
