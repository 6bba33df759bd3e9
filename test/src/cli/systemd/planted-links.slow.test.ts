import { lchownSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { chooseConfig } from '../../../../src/cli/systemd/prefer-installed-config.ts';
import { openMachine, test } from './machine.ts';
import { SERVICE_ID } from './systemd-stand-ins.ts';

test('root does not follow a link that the bot has put in the place of its store', async () => {
  const { home, at, setUpAtTerminal, install } = await openMachine();
  await (await setUpAtTerminal()).close();
  await install();
  const link = at('var/lib/bascule/bascule.sqlite.factors');
  symlinkSync(at('etc/of-root'), link);
  const choose = () => chooseConfig({ verb: 'enrol', config: join(home, 'bascule.yaml'), isNamed: false });
  expect(choose()).toBe(at('etc/bascule/bascule.yaml'));
  lchownSync(link, SERVICE_ID, SERVICE_ID);
  expect(choose).toThrow(`${link} is a link that does not belong to root`);
});
