import { chmodSync } from 'node:fs';
import { test as anyTest, expect, onTestFinished, vi } from 'vitest';
import { runRestart } from '../../../../src/cli/init/finish.ts';
import type { OptionValues } from '../../../../src/cli/option-values.ts';
import { restartService } from '../../../../src/cli/systemd/restart.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { openMachine, test } from './machine.ts';
import { serviceCan } from './systemd-stand-ins.ts';

// The service gets nothing of this process's environment.
useRealTime();

test('init --service shows why a service does not start', async () => {
  const { at, setUpAtTerminal, install } = await openMachine();
  await (await setUpAtTerminal()).close();
  await install();
  chmodSync(at('var/lib/bascule/keys/audit.key'), 0o644);
  await expect(restartService()).rejects.toThrow(
    /The service does not start.*other accounts of this machine may read it/s,
  );
});

anyTest(
  'an upgrade fails if the restarted service reports the old version, and names the unit’s line to change',
  async () => {
    const { folder, put } = openTempFolder();
    vi.stubEnv('BASCULE_ROOT', folder).stubEnv('PATH', folder);
    onTestFinished(() => void vi.unstubAllEnvs());
    put('systemctl', '#!/bin/sh\necho ActiveState=active\n', 0o700);
    put('journalctl', `#!/bin/sh\necho '{"basculeVersion":"0.13.0","msg":"bascule is ready"}'\n`, 0o700);
    const restart = restartService();
    await expect(restart).rejects.toThrow(/NOT with this program.*0\.13\.0/s);
    await expect(restart).rejects.toHaveProperty('failure.next', expect.stringContaining('has the line ExecStart='));
  },
);

test('restart installs no service, updates the unit and the files of one, and spares it a config that cannot start', async () => {
  const { root, at, read, put, setUpAtTerminal, install, bascule } = await openMachine();
  await (await setUpAtTerminal()).close();
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const restartIn = (folder: string) => runRestart({ config: at(`${folder}/bascule.yaml`) } as OptionValues);
  await expect(restartIn('root/bot')).rejects.toThrow('no systemd service');

  await install();
  const unit = read('etc/systemd/system/bascule.service');
  put('etc/systemd/system/bascule.service', `${unit}Nice=1\n`);
  const added = put('etc/bascule/tidy.sh', 'true\n');
  expect(await bascule('restart', root)).toEqual({
    code: 0,
    said: expect.stringMatching(/checks passed.*the bot is connected/s),
  });
  expect([read('etc/systemd/system/bascule.service'), serviceCan('-r', added)]).toEqual([unit, true]);

  const [running, config] = [read('pid'), read('etc/bascule/bascule.yaml')];
  put('etc/bascule/policies/site.cedar', 'forbid (');
  for (const fault of ['unknown: 1', `policy: { directory: ${at('etc/bascule/policies')} }`]) {
    put('etc/bascule/bascule.yaml', `${config}${fault}\n`);
    await expect(restartIn('etc/bascule')).rejects.toThrow('could not start with this config');
  }
  expect(read('pid')).toBe(running);
});
