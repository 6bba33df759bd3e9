import { expect } from 'vitest';
import { systemdChecks } from '../../../../src/cli/doctor/systemd.ts';
import { installService } from '../../../../src/cli/systemd/install.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { openMachine, test } from '../systemd/machine.ts';

test('doctor says that the service is stopped, and that its unit is older than the anchor', async () => {
  const { at, read, put, setUpAtTerminal, install } = await openMachine();
  await (await setUpAtTerminal()).close();
  await install();
  const file = at('etc/bascule/bascule.yaml');
  put(
    'etc/bascule/bascule.yaml',
    `${read('etc/bascule/bascule.yaml')}audit: { anchor: { file: ${at('audit.log')} } }\n`,
  );
  const findings = async () => (await systemdChecks(file, readConfig(file))[0]!.look()).map(({ says }) => says);
  expect(await findings()).toEqual([expect.stringContaining('does not run'), expect.stringContaining('audit.log')]);
  await installService(file, () => undefined);
  expect(await findings()).toHaveLength(1);
});
