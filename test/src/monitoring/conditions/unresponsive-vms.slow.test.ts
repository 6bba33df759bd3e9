import { expect, onTestFinished, test } from 'vitest';
import { hangVm } from '../../../../adapters/simulator/cluster/hung-vms.ts';
import { haltGuest } from '../../../../adapters/simulator/cluster/world.ts';
import { openFleetWorld } from '../../../support/fakes/fleet-world.ts';

test('a hung VM on 8.4 gets Force reboot, is marked in show and list, and is posted as down even if expected', async () => {
  const site = { isTidy: true, automations: [], nights: 1, snapshots: 0 };
  const world = await openFleetWorld({ ...site, at: '2027-01-12T09:00', clusters: ['z1'], pve: '8.4' });
  onTestFinished(() => world.close());
  const { alice } = world;
  const titlesWithin = async (minutes: number, step: number) =>
    (await world.hears(() => world.passes(minutes, step))).messages.map(({ title }) => title);
  await world.startBot();
  await world.passes(8, 4);
  const vm = world.fleet.cluster('z1').world.guest(101113)!;
  hangVm(vm);
  expect(await titlesWithin(15, 3)).toEqual([expect.stringContaining('⚠️ VM NOT RESPONDING: 101113')]);
  await alice.reads('VM NOT RESPONDING', 'Force reboot 101113');
  await alice.says('show 101113');
  await alice.reads('⚠️ VM 101113 z1-g13: NOT RESPONDING');
  await alice.says('vm list');
  await alice.reads('0 running, 1 NOT RESPONDING');

  await alice.fills('This is expected…', { reason: 'agent removed' });
  await alice.reads('Confirmation needed', 'agent removed');
  await alice.runsIt();
  await expect
    .poll(() => world.passes(0.25).then(() => world.bot.incidents.silences('z1')), { timeout: 30_000 })
    .toHaveLength(1);
  await alice.says('show 101113');
  await alice.reads('has been silent for', 'as expected');
  haltGuest(vm);
  expect(await titlesWithin(6, 1.5)).toEqual([expect.stringContaining('DOWN: 101113')]);
}, 120_000);
