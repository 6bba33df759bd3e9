import { expect, test } from 'vitest';
import { REAL_PROGRAM_START_MS } from '../../../adapters/simulator/cluster/faults.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR } from '../../../src/core/basics/time-units.ts';
import { MONITORING_STARTED, QUORUM_OK } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** An answer that is late or missing must not be taken for an empty one. */

let world: World;

const slowDown = (path: RegExp) =>
  world.simulator.onRequest({ path, times: Number.POSITIVE_INFINITY }, { kind: 'delay', ms: 2_400 });

test("quorum has corosync's own answer from a node program as slow as a real one", async () => {
  world = await openTestWorld({ ssh: true, automations: [] });
  world.simulator.faults.programStartMs = REAL_PROGRAM_START_MS;
  await world.oscar.says('quorum details:yes');
  const card = await world.oscar.reads(QUORUM_OK);
  expect(card).toContain('Corosync on ovh1: 4 of 4 votes');
  expect(card).not.toContain('UNKNOWN');
});

test('a template on a slow storage is found, and not downloaded again', async () => {
  world = await openTestWorld({ automations: [] });
  slowDown(/\/ovh1\/storage\/local\/content/);
  await world.oscar.says('ct create fresh node:ovh1 replicate:no');
  const { plan } = await world.becomes('waiting');
  expect(plan.intent).toMatchObject({ template: expect.stringMatching(/^local:/) });
  expect(plan.steps.map(({ name }) => name).join()).not.toContain('download');
});

test('the check before a run keeps its plan although the storage with the backups has become slow since', async () => {
  world = await openTestWorld({ automations: [] });
  const volid = 'backups:backup/vzdump-lxc-115-2027_01_13-09_00_00.tar.zst';
  const file = { storage: 'backups', content: 'backup', format: 'tar.zst', size: GIB, used: GIB } as const;
  world.simulator.world.volumes.push({ ...file, volid, vmid: 115, ctime: Math.floor(Date.now() / 1000) - HOUR });
  await world.alice.says('ct destroy 115');
  const request = await world.becomes('waiting');
  expect(request.plan.risks.map(({ code }) => code)).not.toContain('no-recent-backup');
  slowDown(/\/storage\/backups\/content/);
  // Nobody has voted, so a plan that still holds goes back to waiting.
  expect(await world.bot.recheck.check(request)).toEqual({ go: false, became: 'waiting' });
  expect((await world.store.requests({ limit: 9 })).map(({ id }) => id)).toEqual([request.id]);
});

test('monitoring does not start with "no problems" on a cluster that has given no usable answer', async () => {
  world = await openTestWorld({ watch: true, automations: [] });
  const refusal = { kind: 'answer', status: 401, reason: 'Authentication failed!' } as const;
  world.simulator.onRequest({ times: Number.POSITIVE_INFINITY }, refusal);
  await world.polls();
  expect(await world.oscar.reads(MONITORING_STARTED)).toContain('state of cluster off UNKNOWN');
});
