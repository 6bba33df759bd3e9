import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, vi } from 'vitest';
import { shareNewFiles } from '../../../../src/cli/systemd/account.ts';
import { assertRootFor, installService } from '../../../../src/cli/systemd/install.ts';
import { serviceWithConfig } from '../../../../src/cli/systemd/installed.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openHandMadeService, openMachine, test } from './machine.ts';
import { serviceCan } from './systemd-stand-ins.ts';

// The service gets nothing of this process's environment.
useRealTime();

test('init --service starts the bot with its store and keys; then backup finds it from the old folder, and init restarts it', async () => {
  const { simulator, root, home, at, read, put, setUpAtTerminal, bascule } = await openMachine();
  await (await setUpAtTerminal()).close();
  const auditKey = read('root/bot/var/keys/audit.key');
  const installed = await bascule('init --service', home, {
    no_proxy: '127.0.0.1',
    https_proxy: 'http://127.0.0.1:9',
  });
  expect(installed.said).toContain('The service runs, and the bot is connected.');
  expect(read('calls')).toMatch(/^enable bascule$[\s\S]*^restart bascule$/m);
  expect(read('etc/bascule/bascule.env')).toContain('HTTPS_PROXY=http://127.0.0.1:9\nNO_PROXY=127.0.0.1\n');
  expect(read('etc/bascule/bascule.yaml')).toMatch(/^# ours\n/);
  expect(read('var/lib/bascule/keys/audit.key')).toBe(auditKey);
  expect(['bascule.yaml', 'var/bascule.sqlite'].filter((name) => existsSync(join(home, name)))).toEqual([]);

  const saved = await bascule('backup saved.gz --config bascule.yaml');
  expect(saved.said).toContain(`The store is ${at('var/lib/bascule/bascule.sqlite')}.`);
  expect(gunzipSync(readFileSync(join(home, 'saved.gz'))).toString()).toContain('before the move');

  const first = read('pid');
  put('token', simulator.token('bascule@pve!operate'));
  const changed = await bascule(`init --changes --pve-token-file ${at('token')} --colleague oscar`, root);
  expect(changed.said).toContain('The service runs, and the bot is connected.');
  expect(changed.said).not.toContain('The bot starts now');
  expect(read('pid')).not.toBe(first);
  expect(read('etc/bascule/bascule.yaml')).toContain('\n  oscar: { name: Oscar, slack: U000OSCAR, roles: [viewer] }\n');
});

test('without root, init --service says the line for sudo with the variables to keep', async () => {
  const { home, put, configText } = await openMachine();
  put('root/bot/bascule.yaml', configText());
  vi.stubEnv('PVE_TOKEN', 'a secret');
  vi.stubEnv('HTTPS_PROXY', 'http://127.0.0.1:9');
  vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);
  const line =
    /^sudo --preserve-env=\S*HTTPS_PROXY\S*,PVE_TOKEN \/\S+node \/\S+bascule\.cjs init --service --config \/\S+bascule\.yaml$/;
  expect(() => assertRootFor(join(home, 'bascule.yaml'), ['--service'])).toThrow(
    expect.objectContaining({ failure: expect.objectContaining({ next: expect.stringMatching(line) }) }),
  );
});

test('a hand-made service keeps its unit, and can read a key that init has made', async () => {
  const { slack, at, read, put, unit } = await openHandMadeService();
  const config = at('etc/bascule/bascule.yaml');
  put('etc/bascule/secrets/app', slack.appToken);
  await installService(config, () => undefined);
  shareNewFiles(serviceWithConfig(config)!);
  expect(read('etc/systemd/system/bascule.service')).toBe(unit());
  expect(read('etc/systemd/system/bascule.service.d/bascule-init.conf')).toContain('SupplementaryGroups=bascule-bot');
  expect(serviceCan('-r', at('etc/bascule/secrets/app'))).toBe(true);
  expect(statSync(at('etc/bascule/bascule.env')).mode & 0o777).toBe(0o600);
});

test('init --service, typed again, updates the unit and lets the service read an added file', async () => {
  const { at, read, put, setUpAtTerminal, install } = await openMachine();
  await (await setUpAtTerminal()).close();
  await install();
  const unit = read('etc/systemd/system/bascule.service');
  put('etc/systemd/system/bascule.service', `${unit}Nice=1\n`);
  const added = put('etc/bascule/tidy.sh', 'true\n');
  await installService(at('etc/bascule/bascule.yaml'), () => undefined);
  expect([read('etc/systemd/system/bascule.service'), serviceCan('-r', added)]).toEqual([unit, true]);
});
