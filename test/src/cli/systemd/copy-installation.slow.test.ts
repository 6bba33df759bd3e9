import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { openStore } from '../../../../adapters/store/index.ts';
import { chooseConfig } from '../../../../src/cli/systemd/prefer-installed-config.ts';
import { openMachine, test } from './machine.ts';

test('init --service copies nothing from under a running bot, and nothing over the store of another installation', async () => {
  const { at, read, put, setUpAtTerminal, install } = await openMachine();
  const running = await setUpAtTerminal();
  await expect(install()).rejects.toThrow('a bot runs on');
  await running.close();
  put('var/lib/bascule/bascule.sqlite', 'of another bot');
  await expect(install()).rejects.toThrow('belongs to another installation');
  expect(read('var/lib/bascule/bascule.sqlite')).toBe('of another bot');
  expect(existsSync(at('etc/bascule'))).toBe(false);
});

test('after a failure half way the old bot can go on, and the next try takes what it wrote since', async () => {
  const { home, at, put, setUpAtTerminal, install, markIn } = await openMachine();
  await (await setUpAtTerminal()).close();
  put('useradd-fails', '');
  await expect(install()).rejects.toThrow('cannot lock /etc/passwd');
  const config = join(home, 'bascule.yaml');
  expect(chooseConfig({ verb: 'start', config, isNamed: false })).toBe(config);
  const old = await openStore({ file: join(home, 'var/bascule.sqlite') });
  await old.saveSetting('mark', 'after the failure');
  await old.close();
  rmSync(at('useradd-fails'));
  await install();
  expect(await markIn('var/lib/bascule/bascule.sqlite')).toBe('after the failure');
  expect(() => chooseConfig({ verb: 'start', config, isNamed: false })).toThrow('is installed as a service');
});
