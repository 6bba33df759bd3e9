import { expect, test } from 'vitest';
import { packagesOf } from '../../../../adapters/simulator/systems/packages.ts';
import type { Json } from '../../../../src/core/basics/json.ts';
import { NODE_VERBS } from '../../../../src/core/verbs/index.ts';
import { NODE, openTwin } from '../../ssh/agent/twin.ts';

const readProbe = (answer: unknown) =>
  NODE_VERBS['update.install'].probe({ state: 'unknown', evidence: '' }, answer as Json);

/** An update of a simulated node, as the bot's step sees it. */

async function beginUpdate() {
  const twin = await openTwin();
  const packages = packagesOf(twin.world, NODE);
  packages.installMs = 1000;
  async function ask(verb: string, args: object = {}, mode = 'run') {
    const { stdout } = await twin.agent.answer(Buffer.from(JSON.stringify({ v: 1, id: 'run-1', verb, mode, args })));
    return JSON.parse(stdout).result;
  }
  const args = { digest: (await ask('update.refresh')).digest, run: 'run-1' };
  await ask('update.install', args);
  const probe = async () => readProbe(await ask('update.install', args, 'probe'))!;
  const reboot = async () => {
    await twin.simulator.unplug(NODE);
    await twin.clock.advance(5000);
    await twin.simulator.plug(NODE);
  };
  return { ...twin, packages, ask, probe, reboot };
}

test('the step waits for apt and names a kept config file, and the new kernel runs after the reboot', async () => {
  const { packages, ask, probe, reboot, clock } = await beginUpdate();
  packages.editedConfigs = ['/etc/issue'];
  expect(await probe()).toMatchObject({ state: 'running', underWay: true });
  await clock.advance(1000);
  expect(await probe()).toMatchObject({
    state: 'done',
    result: { rebootDue: true, keptConfigs: ['/etc/issue'] },
  });
  const { bootId, kernel } = await ask('update.list');
  await reboot();
  const after = await ask('update.list');
  expect(after).toMatchObject({ install: [], rebootDue: false, kernel: { running: kernel.boots } });
  expect(after.bootId).not.toBe(bootId);
});

test('an update that loses its power has failed, and stands in the way of the next', async () => {
  const { ask, probe, reboot } = await beginUpdate();
  await reboot();
  expect((await probe()).gaveUp).toContain('cut off: the node has rebooted. dpkg has not finished with openssl');
  expect((await ask('update.list')).obstacles).toMatchObject([{ code: 'half-configured' }]);
});

test('an answer that cannot be read is no result', () => {
  expect(readProbe({ state: 'done' })).toBeUndefined();
});

test('a node that holds pve-manager back takes no other package of the next major version', async () => {
  const { agent, world } = await openTwin();
  const install = [{ name: 'pve-manager', from: '8.4.1', to: '9.0.3', security: false }];
  Object.assign(packagesOf(world, NODE), { held: ['pve-manager'], offered: { install, remove: [] } });
  const request = { v: 1, id: 'run-1', verb: 'update.refresh', args: {} };
  const { stdout } = await agent.answer(Buffer.from(JSON.stringify(request)));
  expect(JSON.parse(stdout).result.obstacles).toMatchObject([{ code: 'major-version' }]);
});
