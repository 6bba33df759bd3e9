import { join } from 'node:path';
import { expect, test } from 'vitest';
import { containerServicesOf } from '../../../adapters/simulator/systems/services.ts';
import { addSites } from '../../../adapters/simulator/systems/web.ts';
import { demoTroubles } from '../../../adapters/simulator/troubles.ts';
import { openScriptsWorld, UNITS } from '../script/scripts-world.ts';

test('service restart and service log are buttons on the alert for a failed service', async () => {
  const systems = { services: [{ guests: [104], units: ['mongod.service'] }] };
  const { oscar, nina, world, minutesPass } = await openScriptsWorld({ simulator: { speed: 1 }, cluster: { systems } });
  await minutesPass(4);
  containerServicesOf(world.guest(104)!).units.set('mongod', 'failed');
  await minutesPass(3);
  await oscar.clicks('Log of mongod in 104');
  await oscar.reads('Log of mongod in CT 104', "Failed with result 'exit-code'");
  await oscar.clicks('Restart mongod in 104');
  await nina.clicks('Approve');
  await oscar.reads('Service restarted: mongod in CT 104 mongodb');
  await minutesPass(2);
  await oscar.reads('Resolved: mongod in 104 mongodb runs again');
});

test('a listed unit is restarted from the alert of a dead site', async () => {
  const template = join(import.meta.dirname, '../../../adapters/simulator/demo-site.conf');
  const { oscar, nina, world, minutesPass } = await openScriptsWorld({
    cluster: { house: { units: UNITS, proxy: { vmid: 101, template } } },
  });
  addSites(world.simulator.world);
  await minutesPass(2);
  demoTroubles.find(({ id }) => id === 'site-hangs')!.begin(world.simulator);
  await minutesPass(4);
  await oscar.clicks('Restart query in 102', 'Site DOWN');
  await nina.clicks('Approve');
  await world.becomes('done');
  await minutesPass(2);
  await oscar.reads('Resolved: query.example.org answers again');
});

test('service restart fails unless the unit is active afterwards, and refuses one listed only for its log', async () => {
  const { oscar, world, runs, approved } = await openScriptsWorld({ pve: '8.4' });
  containerServicesOf(world.guest(104)!).units.set('mongod', 'looping');
  await approved('service restart mongodb Mongod.service');
  await oscar.reads('Restart FAILED: mongod in CT 104', 'auto-restart');
  await oscar.says('service restart 104 cron');
  await oscar.reads('does not list the unit cron under restart', 'choose mongod; or', 'house.units');
  expect(runs()).toHaveLength(1);
});
