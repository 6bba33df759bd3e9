import { expect, test } from 'vitest';
import { addShare } from '../../../../adapters/simulator/systems/shares.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { pollFor } from '../monitored-world.ts';
import { storageAlerts } from './storage-world.ts';

test('a node whose pvestatd hangs makes no storage unavailable, and none is called fine by its old figures', async () => {
  const world = await openTestWorld({ watch: true, cluster: { alerts: [{ slack: OPS }] } });
  addShare(world.simulator.world);
  await pollFor(world, 2);
  world.simulator.world.node('ovh4').hasNoReports = true;
  await pollFor(world, 8);
  await world.oscar.reads('NOT MONITORED: guests and storages on ovh4');
  await world.oscar.says('system list');
  const list = await world.oscar.reads('Shares:', 'Space:');
  expect.soft(list).toContain('Shares: partly unknown');
  expect.soft(list).toContain('Space: partly unknown');
  expect(await storageAlerts(world)).toEqual([]);

  world.simulator.world.node('ovh4').hasNoReports = false;
  await pollFor(world, 2);
  await world.oscar.says('system list');
  await world.oscar.reads('Shares: OK, 1 share', 'Space: OK');
});
