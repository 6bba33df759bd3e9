import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { homeLabWorld } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openFirstInit } from './first-init.ts';

test('on the only host it offers the heartbeat, and goes on when the second factor is left unfinished', async () => {
  const { folder, config, init } = await openFirstInit();
  const lab = homeLabWorld('9.2');
  const host = await openSimulator({
    world: {
      ...lab,
      guests: lab.guests!.map((guest, index) => (index === 0 ? { ...guest, name: hostname() } : guest)),
    },
  });
  const service = createServer(({ url }, response) => response.writeHead(url === '/ping/abc' ? 200 : 404).end());
  onTestFinished(() => void service.close());
  await once(service.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}/ping/abc`;

  const person = init(
    '--pve-address',
    host.urls[0]!,
    '--fingerprint',
    host.fingerprint,
    '--no-wake',
    '--approver',
    'Oscar',
  );
  await person.answers('How much may the bot do?', 'change');
  await person.answers('Run it as root on', 'no');
  await person.answers('Paste the last line', host.token('bascule@pve!operate'));
  await person.answers('Take these?', '');
  await person.sees('Bascule seems to run on pve, the only host');
  await person.answers('Address of the heartbeat', `${url}d`);
  await person.answers('Address of the heartbeat', url);
  await person.answers('Set up a second factor', 'y');
  await person.answers('Code that the app shows now', '');
  await person.sees('bascule enrol alice');
  expect(await person.ended, person.said()).toBe(0);
  expect(readFileSync(join(folder, 'bascule.env'), 'utf8')).toContain(`HEARTBEAT_URL=${url}\n`);
  expect(config()).toMatch(/deadMan:.*env:HEARTBEAT_URL/s);
  expect(person.said()).not.toContain('/ping/abc');
});
