import { expect, test } from 'vitest';
import { openLongRuns } from './long-runs.ts';

test('an update holds only the guests of its current part, lets what is urgent pass, and waits for a backup', async () => {
  const { world, asks, begins, comes, ends, stateOf, until, waitsBecause, works } = await openLongRuns();
  await works('ssh grant person:oscar vmid:110');
  const backedUp = world.guest(115)!;
  backedUp.running = true;
  const isOff = () => !world.simulator.world.node('ovh3').powered;
  world.tasks.hold(isOff);
  const update = await begins('node update ovh3,ovh2');
  await comes('the reboot', isOff);
  const { plan } = await world.request('node update');
  backedUp.lock = 'backup';
  world.tasks.release();
  await comes('110 to be home', () => world.guest(110)!.node === 'ovh3' && world.guest(110)!.running);
  await waitsBecause(update, 'locked (backup)');

  // Version 0.3.0 stored all locks of the plan.
  expect(await world.store.lock(update, plan.locks)).toBeUndefined();
  await world.restart();
  await works('ct reboot 104');
  await works('replication disable 103-0');
  world.simulator.world.state.jobs.get('103-0')!.disable = false;
  await works('ssh revoke person:oscar vmid:110');
  await works('snapshot create vmid:110 snapshot:meanwhile');

  const stop = await begins('ct stop 110');
  await world.oscar.reads(stop, `Waits for run ${update} on the same guest`);
  world.clock.passes(6 * 60_000);
  await until(stop, 'to ask again', ({ state }) => state === 'waiting');
  world.clock.passes(60 * 60_000);
  const expired = await world.oscar.reads(
    'Expired: stop CT 110',
    'The request was approved',
    `It waited for run ${update}`,
  );
  expect(expired).not.toContain('Nobody decided');

  const override = await asks('ct stop 110', 'alice');
  await world.alice.fills('Emergency override…', { reason: 'it overwrites files' });
  expect(await ends(override)).toMatchObject({ state: 'done' });

  const start = await begins('ct start 110');
  await world.oscar.reads(start, `Waits for run ${update}`);
  world.guest(104)!.lock = 'backup';
  backedUp.lock = undefined;
  expect(await ends(start)).toMatchObject({ state: 'done' });
  expect([backedUp.node, await stateOf(update)]).toEqual(['ovh3', 'running']);
});

test('of two removals of backup jobs that are approved at once, the second asks again', async () => {
  const { approves, asks, stateOf, works } = await openLongRuns();
  for (const job of ['one', 'two']) await works(`backup add ${job} vmid:110 schedule:03:00 storage:backups`);
  const ids = [await asks('backup remove one'), await asks('backup remove two')];
  await Promise.all(ids.map(approves));
  await expect.poll(async () => new Set(await Promise.all(ids.map(stateOf)))).toEqual(new Set(['done', 'superseded']));
});
