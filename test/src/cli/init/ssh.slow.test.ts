import { execSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { findNodeScripts } from '../../../../src/cli/init/node-script-files.ts';
import { openSshConversation } from './ssh-conversation.ts';

test('one screen says what the script does, and its lines show the two parts and check the program', async () => {
  const { terminal, stepWith } = await openSshConversation();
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
