import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openFirstInit } from './first-init.ts';

test('after Ctrl-C, init continues where it left off, and warns if the certificate has changed since', async () => {
  const { simulator, put, read, init, address } = await openFirstInit();
  const first = init();
  await first.answers('Address of any Proxmox node', address());
  await first.sees('How much may the bot do?');
  first.press('\u0003');
  expect(await first.ended).toBe(130);
  expect(first.said()).toContain('To go on: npm run --silent bascule -- init');

  const second = init();
  await second.sees(`Address of any Proxmox node  ${address()}`);
  await second.answers('Keep these answers?', '');
  await second.sees(`Address of any Proxmox node: ${address()}, as before`);
  await second.answers('How much may the bot do?', 'watch');
  await second.answers('Run it as root on', 'no');
  await second.answers('Does the node print the same?', 'yes');
  await second.sees('Paste the last line');
  second.press('\u0003');
  expect(await second.ended).toBe(130);

  const other = simulator.fingerprint.replace(/^../, (pair) => (pair === '00' ? '01' : '00'));
  put('bascule.init.json', read('bascule.init.json').replace(simulator.fingerprint, other));
  const third = init();
  await third.answers('Keep these answers?', '');
  await third.sees(`You answered ${other} before. This is not the certificate of`);
  await third.sees('Does the node print the same?');
});

test('an address that is corrected with its option stays corrected', async () => {
  const { simulator, folder, init } = await openFirstInit();
  const [wrong, right] = simulator.urls as [string, string];
  const stops = async (question: string, ...args: string[]) => {
    const isResumed = existsSync(join(folder, 'bascule.init.json'));
    const person = init(...args);
    if (isResumed) await person.answers('Keep these answers?', '');
    await person.sees(question);
    person.press('\u0003');
    expect(await person.ended).toBe(130);
  };
  await stops('How much may the bot do?', '--pve-address', wrong);
  await stops('How much may the bot do?', '--pve-address', right);
  await stops(`Address of any Proxmox node: ${right}, as before`);
});
