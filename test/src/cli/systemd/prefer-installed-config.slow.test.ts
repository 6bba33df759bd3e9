import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { openHandMadeService, test } from './machine.ts';

test('a hand-made service is found from the folder that it was copied from, where no second bot starts', async () => {
  const { home, at, put, secretsText, configFor } = await openHandMadeService();
  put('root/bot/bascule.env', secretsText());
  expect(configFor('backup')).toBe(at('etc/bascule/bascule.yaml'));
  expect(process.stderr.write).toHaveBeenCalledWith(expect.stringContaining(at('var/lib/bascule/bascule.sqlite')));
  expect(() => configFor('start')).toThrow('is installed as a service');
  expect(configFor('backup', true)).toBe(join(home, 'bascule.yaml'));
});

test('a hand-made service goes on starting where its unit names the folder by a link, and so does a standby that a unit starts by npm', async () => {
  const { home, at, put, secretsText, unit, configFor } = await openHandMadeService();
  put('root/bot/bascule.env', secretsText());
  symlinkSync(home, at('current'));
  put('etc/systemd/system/bascule.service', `[Service]\nWorkingDirectory=${at('current')}\nExecStart=npm start\n`);
  expect(configFor('start')).toBe(join(home, 'bascule.yaml'));
  put('etc/systemd/system/bascule.service', unit());
  vi.stubEnv('INVOCATION_ID', '0123');
  expect(configFor('start')).toBe(join(home, 'bascule.yaml'));
});

test('a hand-made service leaves another bot of the same machine alone', async () => {
  const { home, put, configFor } = await openHandMadeService();
  put('root/bot/bascule.env', 'SLACK_BOT_TOKEN=xoxb-of-another-app\n');
  expect(configFor('start')).toBe(join(home, 'bascule.yaml'));
});
