import { expect, test } from 'vitest';
import { hangVm } from '../../../adapters/simulator/cluster/hung-vms.ts';
import { simulatedScriptsOf } from '../../../adapters/simulator/node-program/site-scripts.ts';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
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

/** The script `update` may take half an hour in VM 200. */
async function openScriptRuns() {
  const file = openTempFolder().put('update.sh', '#!/bin/sh\necho updated\n');
  const scripts = { update: { summary: 'Update', file, guests: 'all', timeout: '30min' } };
  const runs = await openRuns({ ssh: true, config: { scripts } });
  const { simulator, config } = runs.world;
  simulator.allowOnNodes(wantedAllowances(config, 'off'));
  runs.world.guest(200)!.config.agent = '1';
  const calls = (mode: string) =>
    simulator.sshCalls.filter(({ request }) => request?.verb === 'script.run' && request.mode === mode).length;
  return {
    ...runs,
    calls,
    async hangingScript() {
      simulator.faults.onSsh({ verb: 'script.run', mode: 'run' }, { kind: 'hang' });
      const id = await runs.begins('script update 200');
      await expect.poll(() => calls('run')).toBe(1);
      return id;
    },
    async lostScript() {
      simulatedScriptsOf(simulator.world).set('update', () => ({ output: '', end: 'lost' }));
      return runs.ends(await runs.begins('script update 200'));
    },
  };
}

test.each([
  ['reboot 200 force:yes', ['stop', 'start']],
  ['stop 200', ['stop']],
])('"%s" names the script that hangs in the VM, and does not wait for it', async (forced, expected) => {
  const { world, approves, asks, card, ends, hangingScript } = await openScriptRuns();
  const script = await hangingScript();
  const id = await asks(forced);
  expect(card(id)).toContain(`The script update (run ${script}) is still running`);
  expect((await ends(await approves(id))).state).toBe('done');
  expect(effects(world)).toEqual(expected);
});

test('a stop that was planned before the script began asks again before it cuts that off', async () => {
  const { world, approves, asks, card, ends, hangingScript, until } = await openScriptRuns();
  const stop = await asks('stop 200');
  await hangingScript();
  await until(await approves(stop), 'to be replaced', ({ state }) => state === 'superseded');
  const { id } = (await world.store.requests({ states: ['waiting'] }))[0]!;
  await expect.poll(() => card(id)).toContain('The script update');
  expect(effects(world)).toEqual([]);
  expect((await ends(await approves(id))).state).toBe('done');
});

test('a normal reboot still waits for the script', async () => {
  const { world, begins, hangingScript, until } = await openScriptRuns();
  const script = await hangingScript();
  await until(await begins('reboot 200'), 'to wait', ({ note }) => note.includes(`waits for run ${script}`));
  expect(effects(world)).toEqual([]);
});

test('a script whose result is lost for good ends after one look, and does not hold up a forced reboot', async () => {
  const { approves, asks, calls, card, ends, lostScript } = await openScriptRuns();
  expect((await lostScript()).state).toBe('in-doubt');
  expect(calls('probe')).toBe(1);
  const id = await asks('reboot 200 force:yes');
  expect(card(id)).toContain('may still be running');
  expect((await ends(await approves(id))).state).toBe('done');
});

test('a VM that went down during a script can be started', async () => {
  const { world, begins, ends, lostScript } = await openScriptRuns();
  await lostScript();
  world.guest(200)!.running = false;
  expect((await ends(await begins('start 200'))).state).toBe('done');
  expect(world.guest(200)?.running).toBe(true);
});
