import { expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { openRuns } from '../runs/requests-by-id.ts';

async function monitorAgents(world: World, ...vmids: number[]) {
  for (const vmid of vmids) world.guest(vmid)!.config['agent'] = '1';
  for (let round = 0; round < 3; round += 1) {
    world.clock.passes(300_000);
    await world.polls();
  }
}

test('a reboot is green once the guest agent answers, and not confirmed after five minutes, even if the bot restarts', async () => {
  const { world, begins, card, ends } = await openRuns({ watch: true });
  await monitorAgents(world, 200);
  world.guest(200)!.hangsAtBoot = true;
  const first = await begins('reboot 200');
  expect((await ends(first)).card).toContain('waiting for its guest agent');
  const second = await begins('reboot 200 force:yes');
  expect((await ends(second)).card).toContain('waiting for its guest agent');
  await world.restart();
  world.clock.passes(300_000);
  await expect.poll(() => card(first)).toContain('Another run stopped');
  await expect.poll(() => card(second)).toContain('boot was not confirmed');
  world.guest(200)!.hangsAtBoot = false;
  await world.restart();
  const third = await begins('reboot 200 force:yes');
  await expect.poll(() => card(third)).toContain('Its guest agent answers again');
});

test('on Proxmox VE 8, the node program confirms a boot', async () => {
  const { world, begins, card } = await openRuns({ ssh: true, pve: '8.4' });
  await monitorAgents(world, 200);
  const id = await begins('reboot 200');
  await expect.poll(() => card(id)).toContain('Its guest agent answers again');
});

test('a reboot of several VMs awaits each agent, and asks it what monitoring asks', async () => {
  const { world, begins, card } = await openRuns({ watch: true });
  const config = { ...world.guest(200)!.config, name: 'fragile', tags: 'ignore-space' };
  world.simulator.world.state.guests.set(299, { ...world.guest(200)!, vmid: 299, config, hangsAtBoot: true });
  await monitorAgents(world, 200, 299);
  const id = await begins('reboot 200,299');
  await expect.poll(() => card(id)).toMatch(/⏳ Waiting for guest agents.*✓ VM 200.*… VM 299/s);
  world.clock.passes(300_000);
  await expect.poll(() => card(id)).toMatch(/1 with WARNINGS.*VM 299[^\n]*not confirmed/s);
  const asked = world.simulator.requests.flatMap(({ path }) => /(200|299)\/agent\/.*/.exec(path)?.[0] ?? []);
  const forStorageServers = ['200/agent/network-get-interfaces', '299/agent/network-get-interfaces'];
  expect(new Set(asked)).toEqual(
    new Set(['200/agent/get-fsinfo', '200/agent/info', '299/agent/info', ...forStorageServers]),
  );
});

test('a VM that does not boot stops the other reboots after ten minutes, and the card offers to go on', async () => {
  const { world, begins, card, ends, approves } = await openRuns({ watch: true });
  const { guests } = world.simulator.world.state;
  for (const vmid of [298, 299])
    guests.set(vmid, { ...world.guest(200)!, vmid, config: { ...world.guest(200)!.config, name: `dc${vmid}` } });
  await monitorAgents(world, 200, 298, 299);
  world.guest(200)!.hangsAtBoot = true;
  const rebooted = () => world.writes().flatMap((write) => /(\d+)\/status\/reboot/.exec(write)?.[1] ?? []);
  const id = await begins('reboot 200,298,299');
  await expect.poll(() => card(id)).toContain('the guest agent of VM 200 does not answer');
  world.clock.passes(600_000);
  expect(await ends(id)).toMatchObject({ state: 'failed' });
  await expect.poll(() => card(id)).toMatch(/Not begun: 298 dc298, 299 dc299.*boot was not confirmed/s);

  expect(rebooted()).toEqual(['200']);

  await world.oscar.clicks('Go on with the rest', id);
  const rest = await world.becomes('waiting');
  await world.oscar.reads(rest.id, 'the next waits up to 10 minutes');
  expect(await ends(await approves(rest.id))).toMatchObject({ state: 'done' });
  expect(rebooted()).toEqual(['200', '298', '299']);
});
