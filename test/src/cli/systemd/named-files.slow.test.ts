import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { readConfig } from '../../../../src/config/read.ts';
import { openMachine, test } from './machine.ts';
import { serviceCan } from './systemd-stand-ins.ts';

test('init --service takes every file that the config names, and a secret that only the shell has', async () => {
  const { home, at, read, put, setUpAtTerminal, install } = await openMachine();
  put('root/elsewhere/first.sh', 'echo hello\n');
  put('root/bot/own/night.cedar', '// ours\n');
  put('srv/shared.sh', 'echo shared\n', 0o644);
  mkdirSync(at('mnt/log'), { recursive: true });
  vi.stubEnv('HEARTBEAT', 'https://heartbeat.example/ping/1');
  const house = { scripts: { first: '../elsewhere/first.sh', shared: at('srv/shared.sh') } };
  const anchor = { file: at('mnt/log/audit.log') };
  const more = { policy: { directory: join(home, 'own') }, audit: { anchor }, deadMan: { url: '${env:HEARTBEAT}' } };
  await (await setUpAtTerminal({ house }, more)).close();
  await install();
  rmSync(at('root'), { recursive: true });
  const config = readConfig(at('etc/bascule/bascule.yaml'), {});
  const { first, shared } = config.clusters['off']!.house.scripts;
  expect([first, shared]).toEqual([at('etc/bascule/files/first.sh'), at('srv/shared.sh')]);
  expect(config.deadMan?.url).toBe('https://heartbeat.example/ping/1');
  const copies = [first!, join(config.policy.directory!, 'night.cedar'), at('etc/bascule/secrets/app')];
  expect(copies.map((path) => [serviceCan('-r', path), serviceCan('-w', path)])).toEqual(
    copies.map(() => [true, false]),
  );
  expect(serviceCan('-w', anchor.file)).toBe(true);
  expect(read('etc/systemd/system/bascule.service')).toContain(`ReadWritePaths=-${at('mnt/log')}\n`);
});
