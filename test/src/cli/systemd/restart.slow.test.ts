import { chmodSync } from 'node:fs';
import { expect } from 'vitest';
import { restartService } from '../../../../src/cli/systemd/restart.ts';
import { useRealTime } from '../../../support/setup/time.ts';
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
