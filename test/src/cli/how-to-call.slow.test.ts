import { expect, test } from 'vitest';
import { commandReadingBotFile } from '../../../src/cli/how-to-call.ts';
import { openMachine } from './systemd/machine.ts';
import { CAN_INSTALL_SERVICE } from './systemd/systemd-stand-ins.ts';

test.skipIf(!CAN_INSTALL_SERVICE)('under sudo, the script for the nodes is read with sudo', async () => {
  const { at } = await openMachine();
  const script = at('etc/bascule/bascule-node.sh');
  expect(commandReadingBotFile(script, 'ssh pve sh', { SUDO_USER: 'alice' })).toBe(`sudo cat ${script} | ssh pve sh`);
  expect(commandReadingBotFile(script, 'ssh pve sh', {})).toBe(`ssh pve sh < ${script}`);
});
