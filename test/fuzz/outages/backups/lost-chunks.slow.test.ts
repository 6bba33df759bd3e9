import { expect, onTestFinished, test } from 'vitest';
import { MINUTE } from '../../../../src/core/basics/time-units.ts';
import { claimsOn, textOf } from '../channel.ts';
import { ChatUser } from '../chat-user.ts';
import { DATASTORE, GUESTS, STORAGES, scenarioOf } from './scenario.ts';
import { BackupWorld } from './world.ts';

const { ledger, mail } = GUESTS;

test('after a lost chunk, no guest is replaced on the strength of a backup that was not verified since', async () => {
  const settings = { onlyWatches: false, hasSecondJob: true, verifiesAgain: false, collectsGarbage: true };
  const world = await BackupWorld.open({ ...scenarioOf(2), ...settings });
  onTestFinished(() => world.close());
  const { simulator, server } = world;
  const user = new ChatUser(world);
  const onServer = (vmid: number) => simulator.backups.of(vmid).filter(({ storage }) => storage === STORAGES.server);
  const replacing = (vmid: number) => user.considers(`restore ${vmid} overwrite:yes from:${onServer(vmid)[0]!.volid}`);
  const botLooks = async () => {
    for (const pause of [11 * MINUTE, MINUTE, MINUTE]) await world.pollsAfter(pause);
  };
  await world.backsUp();
  await world.backsUp();
  await world.startBot();
  await world.pollsAfter(MINUTE);
  for (const { volid } of onServer(ledger)) simulator.backups.damage(volid, { chunk: 'lost' });
  const log = server.jobs.collectGarbage(DATASTORE)!.log;
  expect(log.filter((line) => line.includes('non-existent chunk'))).toHaveLength(1);
  simulator.backupJobs.runOnAll(simulator.world.state.backupJobs.get('nightly-0')!);
  await world.passesUntil(async () => onServer(mail).filter(({ unfinished }) => !unfinished).length === 3, MINUTE);
  expect(onServer(ledger).map(({ volid }) => simulator.backups.canRestore(volid))).toEqual([false, false, false]);
  for (const vmid of [ledger, mail]) simulator.world.guest(vmid)!.running = false;
  await botLooks();

  // Accepting the alerts lifts none of the checks below.
  const alerts = await world.running.store.incidents({ states: ['open'] });
  expect(alerts).not.toEqual([]);
  for (const subject of [...alerts.map(({ id }) => `id:${id}`), `storage:${DATASTORE}`, 'job:nightly-0'])
    expect((await user.types(`alert silence ${subject} reason:known`)).request?.state, subject).toBe('done');
  await world.pollsAfter(MINUTE);

  const { card: list } = await user.types(`backup list ${ledger}`);
  expect(claimsOn(list).filter(({ claim }) => 'storage' in claim && claim.storage === STORAGES.server)).toEqual([]);
  for (const vmid of [ledger, mail]) {
    const { card, request } = await replacing(vmid);
    expect([request, textOf(card)]).toEqual([undefined, expect.stringContaining('lost chunks')]);
  }
  const copy = await user.considers(`restore ${ledger} from:${onServer(ledger)[0]!.volid}`);
  expect(copy.request?.plan.risks).toContainEqual(expect.objectContaining({ code: 'damaged-backup' }));

  // A second collection misses the same chunk, which does not undo the verification.
  server.jobs.add({ kind: 'verify', id: 'v-all', ignoreVerified: false });
  server.jobs.run('v-all');
  await world.pollsAfter(MINUTE);
  server.jobs.collectGarbage(DATASTORE);
  await botLooks();
  expect((await replacing(ledger)).request).toBeUndefined();
  expect((await replacing(mail)).request?.plan.intent).toMatchObject({ safety: STORAGES.share });
  simulator.world.state.backupJobs.delete('nightly-1');
  expect((await replacing(mail)).request?.plan.intent).toMatchObject({ safety: STORAGES.share });
  simulator.world.state.storages.delete(STORAGES.share);
  expect(textOf((await replacing(mail)).card)).toContain('the safety backup would be no way back');
});

test('a guest stays in doubt when its failed backup is deleted and the bot restarts, until a backup has passed', async () => {
  const settings = { onlyWatches: false, hasSecondJob: false, verifiesAgain: false, collectsGarbage: false };
  const world = await BackupWorld.open({ ...scenarioOf(2), ...settings });
  onTestFinished(() => world.close());
  const { backups } = world.simulator;
  const user = new ChatUser(world);
  const usable = async (vmid: number) => {
    for (const pause of [11 * MINUTE, MINUTE, MINUTE]) await world.pollsAfter(pause);
    const { card } = await user.types(`backup list ${vmid}`);
    return new Set(claimsOn(card).flatMap(({ claim }) => (claim.kind === 'usable-backup' ? claim.at : []))).size;
  };
  await world.backsUp();
  await world.startBot();
  await world.pollsAfter(MINUTE);
  backups.damage(backups.of(ledger)[0]!.volid);
  await world.backsUp();
  expect([await usable(ledger), await usable(mail)]).toEqual([0, 2]);
  const deleting = await user.considers(`backup delete ${ledger} volume:${backups.of(ledger)[1]!.volid}`);
  expect(textOf(deleting.card)).toContain('the next backup would take over the damage');

  world.deletesFailedBackups();
  expect(await usable(ledger)).toBe(0);
  await world.killBot();
  await world.startBot();
  world.simulator.world.guest(ledger)!.running = false;
  expect(await usable(ledger)).toBe(0);
  const { card, request } = await user.considers(`restore ${ledger} overwrite:yes`);
  expect([request, textOf(card)]).toEqual([undefined, expect.stringContaining('lost chunks')]);
  const copy = await user.considers(`restore ${ledger}`);
  expect(copy.request?.plan.risks).toContainEqual(expect.objectContaining({ code: 'damaged-backup' }));

  // The first new backup takes the chunk over and fails. The next is sent in full, and the last builds on that.
  await world.backsUp();
  await world.backsUp();
  backups.add(ledger, { storage: STORAGES.server });
  expect(await usable(ledger)).toBe(2);
});

test.each(['test', 'verification'])(
  'the doubt of a failed test outlives pruning and a restart, as does the %s that ends it',
  async (proof) => {
    const settings = { onlyWatches: false, hasSecondJob: false, verifiesAgain: false, collectsGarbage: false };
    const world = await BackupWorld.open({ ...scenarioOf(2), ...settings });
    onTestFinished(() => world.close());
    const { backups } = world.simulator;
    const user = new ChatUser(world);
    const botLooks = async () => {
      for (const pause of [61 * MINUTE, MINUTE, MINUTE]) await world.pollsAfter(pause);
    };
    const keepsOnlyANewBackup = async () => {
      await botLooks();
      for (const { volid } of backups.of(ledger)) world.simulator.world.dropVolume(volid);
      backups.add(ledger, { storage: STORAGES.server });
      await botLooks();
    };
    const replacing = async () => (await user.considers(`restore ${ledger} overwrite:yes`)).request;
    await world.backsUp();
    await world.startBot();
    world.simulator.world.guest(ledger)!.running = false;
    await world.pollsAfter(MINUTE);
    backups.damage(backups.of(ledger)[0]!.volid);
    expect((await user.types(`backup test ${ledger}`)).request?.state).toBe('failed');
    await world.killBot();
    await world.startBot();
    await keepsOnlyANewBackup();
    expect(await replacing()).toBeUndefined();
    const alerts = world.channel.messages.filter(({ isAlert }) => isAlert).map(({ card }) => textOf(card));
    expect(alerts.join()).toMatch(/test the newest: .*backup test/);

    world.server.jobs.add({ kind: 'verify', id: 'once' });
    if (proof === 'test') expect((await user.types(`backup test ${ledger}`)).request?.state).toBe('done');
    else world.server.jobs.run('once');
    await keepsOnlyANewBackup();
    // The newest backup counts again, but nobody has read it, so the safety backup goes elsewhere.
    expect((await replacing())?.plan.intent).toMatchObject({ safety: STORAGES.share });
  },
);
