import { beforeEach, expect, test } from 'vitest';
import { DAY, toSeconds } from '../../../../src/core/basics/time-units.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

let world: World;
beforeEach(async () => {
  world = await openTestWorld({ simulator: { pbs: true } });
  const { volumes } = world.simulator.world;
  volumes.splice(0, volumes.length, ...volumes.filter(({ content }) => content !== 'backup'));
});

test('an unfinished backup counts neither as recent nor as usable', async () => {
  const { backups } = world.simulator;
  const good = backups.add(102, { storage: 'pbs', at: Math.floor(toSeconds(Date.now())) - 9 * DAY });
  backups.add(102, { storage: 'pbs', unfinished: true });
  await world.alice.says('backup list 102');
  await world.alice.reads('1 backup, but NO recent one');
  await world.alice.says(`backup delete vmid:102 volume:${good.volid}`);
  await world.alice.reads('No other usable backup');
});

test('a guest whose only backup is damaged has no usable one', async () => {
  const only = world.simulator.backups.add(103, { storage: 'pbs' });
  Object.assign(only, { verification: { state: 'failed', upid: '' } });
  await world.alice.says('backup list 103');
  await world.alice.reads('1 backup, but NO usable one');
});

test('a skipped folder is named on the result, and keeps a restore from replacing the guest', async () => {
  world.simulator.backups.skipFolders(110, ['srv/ledger']);
  await world.oscar.says('backup run vmid:110 storage:pbs');
  await world.oscar.runsIt('110 ');
  await world.oscar.reads('with WARNINGS', 'The backup is incomplete', 'ledger');

  // Only a verified backup has its safety backup on the same server.
  world.simulator.backups.of(110)[0]!.verification = { state: 'ok', upid: '' };
  const guest = world.guest(110)!;
  guest.running = false;
  guest.config.cores = 9;
  await world.alice.says('ct restore vmid:110 overwrite:yes');
  await world.alice.confirms('110');
  await world.oscar.clicks('Approve', 'replace CT 110');
  const card = await world.alice.reads('FAILED', 'The backup is incomplete', 'ledger', 'Nothing was deleted');
  expect(card).toContain(world.simulator.backups.of(110)[1]!.volid);
  expect(world.guest(110)?.config.cores).toBe(9);
});

test.each(['stop', 'suspend'])('policies take a backup in %s mode for a reboot too', async (mode) => {
  await world.oscar.says(`backup run vmid:110 storage:pbs mode:${mode}`);
  await world.oscar.seesRequest('back up CT 110');
  expect(JSON.stringify(await world.store.requests({ limit: 1 }))).toContain('ct.reboot');
});
