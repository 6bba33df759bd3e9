import { hostname } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { SITE_WORLDS } from '../../../../adapters/simulator/index.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { listen } from '../../../support/platforms/loopback.ts';
import { openFirstInit } from './first-init.ts';

test('on one of two nodes init offers the heartbeat, and goes on when the second factor is left unfinished', async () => {
  const { read, config, allowsChanges } = await openFirstInit();
  const lab = SITE_WORLDS['two-nodes']();
  const guests = lab.guests!.map((guest, index) => (index === 0 ? { ...guest, name: hostname() } : guest));
  const service = await listen(({ path }) => ({ status: path === '/ping/abc' ? 200 : 404 }));
  onTestFinished(() => service.close());
  const url = `http://127.0.0.1:${service.port}/ping/abc`;

  const person = await allowsChanges(await openSimulator({ world: { ...lab, guests } }));
  await person.sees(`Bascule seems to run on ${guests[0]!.node}, so it cannot`);
  await person.answers('Address of the heartbeat', `${url}d`);
  await person.answers('Address of the heartbeat', url);
  await person.answers('Set up a second factor', 'y');
  await person.answers('Code that the app shows now', '');
  await person.sees('bascule enrol alice');
  expect(await person.ended, person.said()).toBe(0);
  expect(read('bascule.env')).toContain(`HEARTBEAT_URL=${url}\n`);
  expect(config()).toMatch(/deadMan:.*env:HEARTBEAT_URL/s);
  expect(person.said()).not.toContain('/ping/abc');
});
