import { join } from 'node:path';
import { expect, test } from 'vitest';
import { standInForSystemd } from '../systemd/systemd-stand-ins.ts';
import { openFirstInit } from './first-init.ts';

test('typing back in init changes the previous answer, and after Ctrl-C all can be changed', async () => {
  const { simulator, folder, read, config, start, init, address } = await openFirstInit();
  const first = init('--fingerprint', simulator.fingerprint);
  await first.answers('Address of any Proxmox node', address());
  await first.answers('How much may the bot do?', 'change');
  await first.answers('Run it as root on', 'back');
  await first.answers('How much may the bot do?', 'watch');
  await first.answers('Run it as root on', 'no');
  await first.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await first.sees('Connected to cluster off');
  await first.answers('Chat wakes nobody at night.', 'back');
  await first.sees('Paste the last line that it prints (Enter for your answer before): ');
  expect(config()).not.toContain('clusters');
  expect(read('bascule.env')).not.toContain('PVE_TOKEN');
  first.press('\r');
  await first.answers('Chat wakes nobody at night.', 'y');
  await first.sees('(Enter to leave it)');
  first.press('\u0003');
  expect(await first.ended).toBe(130);

  const machine = standInForSystemd(join(folder, 'machine'));
  const second = start(['--slack-channel', '#ops', '--fingerprint', simulator.fingerprint], machine);
  await second.sees('a pager or phone service?  yes');
  await second.answers('Keep these answers?', 'n');
  await second.answers(`Address of any Proxmox node (Enter for ${address()})`, '');
  await second.answers('How much may the bot do?', '');
  await second.answers('Run it as root on', 'no');
  await second.answers('Paste the last line', simulator.token('bascule@pve!watch'));
  await second.answers('a pager or phone service? (Y/n)', 'n');
  await second.answers('Install the bot as a systemd service', 'n');
  await second.sees('bascule is ready');
  expect(config().match(/^ {2}off.*:$/gm)).toEqual(['  off:']);
  expect(config()).not.toContain('pagers');
});
