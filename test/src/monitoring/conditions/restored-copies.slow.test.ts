import { expect, test } from 'vitest';
import { finishRun, letTimePass, openSmallSite } from '../../../support/fakes/small-site.ts';

/** pve2 fails, and its guest is restored on pve1 as 106, which runs without its network. */
async function restoreWhileAway(vmid: number) {
  const { world } = await openSmallSite('two-nodes', 'Slack');
  world.simulator.world.state.jobs.delete(`${vmid}-0`);
  const alertsAfter = async (minutes: number) => {
    for (let n = 0; n < minutes; n++) await letTimePass(world, 1).then(world.polls);
    const open = await world.store.incidents({ states: ['open'] });
    return open.flatMap(({ kind, severity }) => (kind === 'guest-beside-copy' ? severity : []));
  };
  await world.simulator.unplug('pve2');
  await letTimePass(world, 2);
  world.simulator.world.expect(1);
  await letTimePass(world, 3);
  await world.alice.says('recover 101 seen:unplugged');
  await world.oscar.clicks('Approve');
  await finishRun(world);
  await world.alice.reads('pve2 may be started', 'approved by oscar');
  await world.alice.says(`restore ${vmid} node:pve1 start:yes`);
  await world.oscar.clicks('Approve');
  await finishRun(world);
  expect(await alertsAfter(3), 'a disconnected copy is harmless').toEqual([]);
  const { config } = world.guest(106)!;
  config['net0'] = String(config['net0']).replace(',link_down=1', '');
  expect(await alertsAfter(3)).toEqual(['warning']);
  return { world, alertsAfter };
}

test('an original that would start beside its copy is named before its node returns, and again when both run', async () => {
  const { world, alertsAfter } = await restoreWhileAway(102);
  await world.alice.reads('102 office may START on pve2 beside its restored copy 106', 'qemu-server/102.conf');
  expect(await world.alice.reads('Node UNREACHABLE', '[Acknowledge]')).not.toContain('[Restore 102');
  await world.alice.reads('Prevent that before pve2 returns', 'approved by oscar');
  expect(world.alice.sees().join()).not.toContain('may be started');
  await world.simulator.plug('pve2');
  expect(await alertsAfter(12)).toEqual(['error']);
  await world.alice.reads('BOTH run: 102 office and its restored copy 106');
  expect(world.alice.sees().join()).not.toContain('All back');
  world.guest(102)!.running = false;
  expect(await alertsAfter(2)).toEqual([]);
  await world.alice.reads('Resolved', '102 office still starts at boot');
  Object.assign(world.guest(102)!.config, { name: 'accounting', meta: 'creation-qemu=10.1.2,ctime=1900000000' });
  await alertsAfter(11);
  world.guest(102)!.running = true;
  expect(await alertsAfter(2), 'a new VM with that number is no original').toEqual([]);
});

test('the warning about a container ends if it no longer starts at boot', async () => {
  const { world, alertsAfter } = await restoreWhileAway(104);
  world.guest(104)!.config['onboot'] = 0;
  await world.simulator.plug('pve2');
  expect(await alertsAfter(4)).toEqual([]);
});
