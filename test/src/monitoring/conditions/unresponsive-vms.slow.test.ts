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

async function openReplicatedVm(hasSsh: boolean) {
  const site = { isTidy: true, automations: [], nights: 1, snapshots: 0, at: '2027-01-12T09:00' };
  const world = await openFleetWorld({
    ...site,
    clusters: ['z2'],
    config: { policy: { preset: 'solo' } },
    cluster: () => (hasSsh ? {} : { shell: undefined }),
  });
  onTestFinished(() => world.close());
  const titlesWithin = async (minutes: number, step: number) =>
    (await world.hears(() => world.passes(minutes, step))).messages.map(({ title }) => title);
  await world.startBot();
  await world.passes(8, 4);
  const cluster = world.fleet.cluster('z2').world;
  return { alice: world.alice, cluster, vm: cluster.guest(102113)!, titlesWithin };
}

test('without SSH, a hung VM that is replicated every minute is told within 15 minutes', async () => {
  const { cluster, vm, titlesWithin } = await openReplicatedVm(false);
  cluster.state.jobs.get('102113-0')!.schedule = '*/1';
  expect(await titlesWithin(3, 0.5)).toEqual([]);
  hangVm(vm);
  expect(await titlesWithin(15, 0.5)).toEqual([expect.stringContaining('VM NOT RESPONDING: 102113')]);
});

test('a VM that a dead task left locked and frozen is told, and show and unlock name the line that thaws it', async () => {
  const { alice, vm, titlesWithin } = await openReplicatedVm(true);
  const thaw = 'qm guest cmd 102113 fsfreeze-thaw';
  Object.assign(vm, { isFrozen: true, lock: 'snapshot' });
  expect(await titlesWithin(24, 3)).toContainEqual(expect.stringContaining('VM FROZEN: 102113'));
  await alice.reads('VM FROZEN', thaw);
  await alice.says('show 102113');
  await alice.reads('z2-g13: FROZEN', thaw);
  await alice.says('vm unlock 102113');
  await alice.fills('Run it…', { typed: '102113' });
  await alice.reads('but still FROZEN', thaw);
});
