import { expect, test } from 'vitest';
import { hangVm } from '../../../adapters/simulator/cluster/hung-vms.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openRuns } from './requests-by-id.ts';

const effects = (world: World) =>
  world.simulator.effects.all.map(({ kind }) => kind).filter((kind) => /^(stop|start|reboot)$/.test(kind));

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
