import { chmodSync } from 'node:fs';
import { test as anyTest, expect, onTestFinished, vi } from 'vitest';
import { restartService } from '../../../../src/cli/systemd/restart.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { openMachine, test } from './machine.ts';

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
}, 120_000);

anyTest(
  'an upgrade fails if the restarted service reports the old version, and names the unit’s line to change',
  async () => {
    const { folder, put } = openTempFolder();
    vi.stubEnv('BASCULE_ROOT', folder).stubEnv('PATH', folder);
    onTestFinished(() => void vi.unstubAllEnvs());
    put('systemctl', '#!/bin/sh\necho ActiveState=active\n', 0o700);
    put('journalctl', '#!/bin/sh\necho bascule is ready\n', 0o700);
    const restart = restartService();
    await expect(restart).rejects.toThrow(/NOT with this program.*0\.4\.0 or older/s);
    await expect(restart).rejects.toHaveProperty('failure.next', expect.stringContaining('has the line ExecStart='));
  },
);
