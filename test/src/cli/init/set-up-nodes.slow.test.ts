import { expect, test } from 'vitest';
import { openSshConversation } from './ssh-conversation.ts';

test('nodes that do not answer lead to the option for a jump host', async () => {
  const { simulator, terminal, stepWith, hostKeys } = await openSshConversation();
  await Promise.all(simulator.nodes.map((node) => simulator.sshd(node).goDark('refuse')));
  const answers = { 'ssh-jump': 'none', 'people-jump': 'none', optional: 'none', 'ssh-host-keys': hostKeys() };
  // The question comes again, and then nobody answers.
  await expect(terminal.runs(stepWith({}), answers)).rejects.toThrow(
    /If only another host can reach them, .* init --ssh --ssh-jump USER@HOST/,
  );
});

test('skip goes on without a node that is down', async () => {
  const { simulator, terminal, stepWith, hostKeys } = await openSshConversation();
  const [down, ...others] = simulator.nodes;
  await simulator.sshd(down!).goDark('refuse');
  const answers = {
    'ssh-jump': 'none',
    'people-jump': 'none',
    optional: 'none',
    'ssh-host-keys': [hostKeys(), 'skip'],
  };
  await terminal.runs(stepWith({}), answers);
  expect(Object.keys(terminal.draft().get(['clusters', 'off', 'shell', 'nodes']) ?? {})).toEqual(others);
});
