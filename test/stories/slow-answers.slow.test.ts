import { afterEach, expect, test } from 'vitest';
import { REAL_PROGRAM_START_MS } from '../../adapters/simulator/cluster/faults.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';

/** Everything answers here, but later than the simulator usually does. */

let world: World;
afterEach(() => world.close());

const slowDown = (path: RegExp) =>
  world.simulator.onRequest({ path, times: Number.POSITIVE_INFINITY }, { kind: 'delay', ms: 2_200 });

test("quorum has corosync's own answer from a node program as slow as a real one", async () => {
  world = await openWorld({ ssh: true, automations: [] });
  world.simulator.faults.programStartMs = REAL_PROGRAM_START_MS;
  await world.oscar.says('quorum details:yes');
  const card = await world.oscar.reads('Quorum OK');
  expect(card).toContain('Corosync on ovh1: 4 of 4 votes');
  expect(card).not.toContain('UNKNOWN');
});

test('a template on a slow storage is found, and not downloaded again', async () => {
  world = await openWorld({ automations: [] });
  slowDown(/\/ovh1\/storage\/local\/content/);
  await world.oscar.says('ct create fresh node:ovh1 replicate:no');
  const { plan } = await world.becomes('waiting');
  expect(plan.intent).toMatchObject({ template: expect.stringMatching(/^local:/) });
  expect(plan.steps.map(({ name }) => name).join()).not.toContain('download');
});

test('an approval holds although the storage with the backups has become slow since', async () => {
  world = await openWorld({ automations: [], simulator: { speed: 0, past: true } });
  world.simulator.world.guest(102)!.running = false;
  await world.alice.says('ct destroy 102');
  const request = await world.becomes('waiting');
  slowDown(/\/storage\/backups\/content/);
  await world.bot.recheck.check(request);
  expect((await world.store.requests({ limit: 9 })).map(({ id }) => id)).toEqual([request.id]);
});
