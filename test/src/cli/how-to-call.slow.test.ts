import { expect } from 'vitest';
import { commandReadingBotFile } from '../../../src/cli/how-to-call.ts';
import { openMachine, test } from './systemd/machine.ts';

test('under sudo, the script for the nodes is read with sudo', async () => {
  const { at } = await openMachine();
  const script = at('etc/bascule/bascule-node.sh');
  expect(commandReadingBotFile(script, 'ssh pve sh', { SUDO_USER: 'alice' })).toBe(`sudo cat ${script} | ssh pve sh`);
  expect(commandReadingBotFile(script, 'ssh pve sh', {})).toBe(`ssh pve sh < ${script}`);
});
