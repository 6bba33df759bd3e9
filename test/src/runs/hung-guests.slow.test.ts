import { expect, test } from 'vitest';
import { hangVm } from '../../../adapters/simulator/cluster/hung-vms.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openRuns } from './requests-by-id.ts';

const effects = (world: World) =>
  world.simulator.effects.all.map(({ kind }) => kind).filter((kind) => /^(stop|start|reboot)$/.test(kind));

async function monitorAgents(world: World, ...vmids: number[]) {
  for (const vmid of vmids) world.guest(vmid)!.config['agent'] = '1';
  for (let round = 0; round < 3; round += 1) {
    world.clock.passes(300_000);
    await world.polls();
  }
}

test.each([
  ['reboot 200', 'qm reset 200', ['stop', 'start']],
  ['shutdown 200', 'stop 200', ['stop']],
])('a hanging "%s" is ended by "%s" once that is approved', async (gentle, forced, expected) => {
  const { world, approves, asks, begins, card, ends, task } = await openRuns({ watch: true });
  hangVm(world.guest(200)!);
  const first = await begins(gentle);
  await task(first);
  const second = await asks(forced);
  expect(card(second)).toContain('This ends it first');
  expect(world.writes()).toHaveLength(1);
  expect((await ends(await approves(second))).state).toBe('done');
  expect((await ends(first)).card).toContain(`ended so that run ${second} can force`);
  expect(effects(world)).toEqual(expected);
});

test('a stop that was planned before the reboot began asks again before it ends that', async () => {
  const { world, approves, asks, begins, card, ends, task, until } = await openRuns({ watch: true });
  hangVm(world.guest(200)!);
  const stop = await asks('stop 200');
  await task(await begins('reboot 200'));
  await until(await approves(stop), 'to be replaced', ({ state }) => state === 'superseded');
  const { id } = (await world.store.requests({ states: ['waiting'] }))[0]!;
  await expect.poll(() => card(id)).toContain('This ends it first');
  expect(world.writes()).toHaveLength(1);
  expect((await ends(await approves(id))).state).toBe('done');
});

test('the shutdown of a container is ended too', async () => {
  const { world, begins, ends, task } = await openRuns({ watch: true });
  world.tasks.hold();
  const first = await begins('shutdown 120');
  await task(first);
  const second = await begins('stop 120');
  await expect.poll(() => world.writes().join()).toContain('DELETE');
  world.tasks.release();
  expect((await ends(second)).state).toBe('done');
  expect((await ends(first)).card).toContain('Ended by a forced stop');
});

test.each([
  ['stop 120', false],
  ['reboot 120 force:yes', true],
])('the approval of "%s" holds if the shutdown works after all', async (forced, runs) => {
  const { world, approves, asks, begins, ends, task } = await openRuns({ watch: true });
  world.tasks.hold();
  const first = await begins('shutdown 120');
  await task(first);
  const second = await asks(forced);
  world.tasks.release();
  await ends(first);
  expect((await ends(await approves(second))).state).toBe('done');
  expect(world.guest(120)?.running).toBe(runs);
});

test('under HA, a forced reboot leaves the VM running and wanted', async () => {
  const { world, begins, ends } = await openRuns({ watch: true });
  world.simulator.world.state.ha.resources.set('vm:200', { sid: 'vm:200', type: 'vm', state: 'started' });
  hangVm(world.guest(200)!);
  expect((await ends(await begins('reboot 200 force:yes'))).state).toBe('done');
  expect(effects(world)).toEqual(['stop', 'start']);
  expect(world.simulator.world.state.ha.resources.get('vm:200')?.state).toBe('started');
});

test.each([
  ['reboot', 'vm reboot vmid:200 force:yes'],
  ['shutdown', 'vm stop vmid:200'],
])('a %s that times out says what may follow, and offers force', async (verb, offer) => {
  const { world, begins, ends } = await openRuns({ watch: true });
  hangVm(world.guest(200)!);
  const { after } = world.tasks;
  world.tasks.after = (ms, run) => after(ms === 180_000 ? 0 : ms, run);
  const ended = await ends(await begins(`${verb} 200`));
  expect(ended.card).toContain('still runs. It may yet switch off, and will then stay off');
  expect(ended.card).toContain(offer);
});

test('a boot is green only when the agent answers again, also after a restart of the bot', async () => {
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

test('the task of somebody else is named before the approval', async () => {
  const { world, asks, card } = await openRuns({ watch: true });
  world.simulator.tasks.start({ node: 'ovh4', type: 'qmshutdown', id: '200' }, (run) => run.wait(60_000));
  expect(card(await asks('stop 200'))).toMatch(/root@pam.*holds the guest.*\/pve task stop id:\w+/);
  expect(world.oscar.sees().join()).not.toContain('[Stop task]');
});

test('with SSH access, a button ends the task of somebody else, and the stop then works', async () => {
  const { world, approves, asks, ends } = await openRuns({ ssh: true });
  const spec = { node: 'ovh4', type: 'qmshutdown', id: '200' };
  world.guest(200)!.heldBy = world.simulator.tasks.start(spec, (run) => run.wait(60_000));
  const stop = await asks('stop 200');
  await world.oscar.clicks('Stop task');
  const { id } = await world.becomes('waiting', 'task stop');
  await world.oscar.reads(id);
  expect((await ends(await approves(id))).state).toBe('done');
  expect((await ends(await approves(stop))).state).toBe('done');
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
  expect(new Set(asked)).toEqual(new Set(['200/agent/get-fsinfo', '299/agent/info']));
});
