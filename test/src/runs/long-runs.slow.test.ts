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

test('a drain waits for an update of another node, and its node does not count as being emptied meanwhile', async () => {
  const { world, asks, begins, card, updateHeldInApt } = await openLongRuns();
  const update = await updateHeldInApt('node update ovh4');
  const drain = await begins('node drain ovh3');
  await world.oscar.reads(drain, `Waits for run ${update} that may not run at the same time`);
  expect(card(await asks('ct start 115'))).toContain('start CT 115');
  expect(world.writes()).toEqual([]);
});

test('a node that is lost during its installation ends that step and the run, which then holds nothing', async () => {
  const { world, ends, installs, updateHeldInApt, waitsBecause } = await openLongRuns();
  const update = await updateHeldInApt('node update ovh2,ovh3 reboot:no');
  await world.simulator.unplug('ovh2');
  world.tasks.release();
  await waitsBecause(update, 'ovh2 is unreachable, which was not planned. How far this step got is unknown');
  expect(await ends(update)).toMatchObject({ state: 'failed' });
  expect([installs(), await world.store.reserved('off')]).toEqual([1, new Set()]);
});

test('a node that crashed and came back while the bot was away ends the run, and its newer data stays', async () => {
  const { world, ends, installs, updateHeldInApt, works } = await openLongRuns();
  await works('ha add 104');
  const update = await updateHeldInApt('node update ovh4,ovh2');
  await world.restart(async () => {
    await world.simulator.unplug('ovh2');
    world.tasks.release();
    await expect.poll(() => world.guest(104)!.node).toBe('ovh1');
    world.simulator.world.state.jobs.get('104-0')!.disable = true;
    for (const clock of [world.clock, world.tasks]) clock.passes(5 * 60_000);
    await world.simulator.plug('ovh2');
  });
  const ended = await ends(update);
  expect(ended.card).toContain('ovh2 was away, which was not planned');
  expect([ended.state, installs(), world.guest(104)!.node]).toEqual(['failed', 1, 'ovh1']);
});

test('a guest that somebody else has moved away is not moved back, and the result says so', async () => {
  const { world, begins, ends, until, updateHeldInApt } = await openLongRuns();
  const update = await updateHeldInApt('node update ovh4,ovh2');
  const move = await begins('ct migrate 104 ovh1');
  await until(move, 'to run', ({ state }) => state === 'running');
  world.tasks.release();
  const ended = await ends(update);
  expect(ended.card).toContain('this run did not move it away, so it stays where it is');
  expect(ended.card).not.toContain('All guests that moved are home');
  expect([ended.state, world.guest(103)!.node, world.guest(104)!.node]).toEqual(['done', 'ovh2', 'ovh1']);
});

test('a drain passes over guests that were deleted or moved to a third node, and does not claim to have moved them', async () => {
  const { world, ends, heldInFirstMove } = await openLongRuns();
  const drain = await heldInFirstMove('node drain ovh1');
  const { plan } = (await world.store.request(drain))!;
  const move = plan.steps.find(({ name }) => name === 'move-117')!;
  expect(move.probe).toMatchObject({ target: 'ovh4' });
  world.guest(117)!.node = 'ovh3';
  const waiting = world.writes().some((call) => call.includes('/101/')) ? 102 : 101;
  world.simulator.world.state.guests.delete(waiting);
  world.tasks.release();
  const ended = await ends(drain);
  expect(ended.card).toContain('it was moved to ovh3 meanwhile');
  expect(ended.card).toContain('it does not exist any more');
  expect(ended.card).not.toContain('117 wiki: now on');
  expect([ended.state, world.guest(117)!.node]).toEqual(['done', 'ovh3']);
});

test('a guest that somebody else has stopped is not started after the reboot, also by a restarted bot', async () => {
  const { world, comes, ends, updateHeldInApt } = await openLongRuns();
  world.guest(110)!.config['onboot'] = 0;
  const update = await updateHeldInApt('node update ovh3 move:no down:yes');
  world.guest(110)!.running = false;
  world.tasks.release();
  const isOff = () => !world.simulator.world.node('ovh3').powered;
  world.tasks.hold(isOff);
  await comes('the reboot', isOff);
  await world.restart();
  world.tasks.release();
  const ended = await ends(update);
  expect(ended.card).toContain('somebody else had stopped it before the reboot');
  expect([ended.state, world.guest(110)!.running]).toEqual(['done', false]);
});

test.each(['node update ovh3 move:no', 'node reboot ovh3'])(
  '%s does not start a guest that somebody stops just after the boot',
  async (command) => {
    const { world, begins, comes, ends } = await openLongRuns();
    world.guest(110)!.config['onboot'] = 1;
    const write = world.store.writeStep;
    world.store.writeStep = async (row, audit) => {
      await write.call(world.store, row, audit);
      if (!row.name.startsWith('reboot') || row.state !== 'done') return;
      const tasks = () => world.simulator.tasks.of('ovh3');
      await comes('the start', () => world.guest(110)!.running && tasks().every(({ status }) => status === 'stopped'));
      world.guest(110)!.running = false;
    };
    const ended = await ends(await begins(`${command} down:yes`));
    expect(ended.card).toMatch(/CT 110 .*it ran after the reboot and is stopped now/);
    expect(ended.card).not.toContain('All guests');
    expect([ended.state, world.guest(110)!.running]).toEqual(['done', false]);
  },
);

test('a reboot that is stopped half way names the guests that it leaves down', async () => {
  const { world, begins, comes, ends } = await openLongRuns();
  world.guest(110)!.config['onboot'] = 0;
  const isOff = () => !world.simulator.world.node('ovh3').powered;
  world.tasks.hold(isOff);
  const reboot = await begins('node reboot ovh3 down:yes');
  await comes('the reboot', isOff);
  await world.oscar.clicks('Stop here');
  await world.oscar.reads('Stopping');
  world.tasks.release();
  expect((await ends(reboot)).card).toContain('These guests are still off after the reboot of ovh3: 110 metabase.');
  expect(world.guest(110)!.running).toBe(false);
});

test('access ends while the bot backs up the guest', async () => {
  const { world, begins, comes, stateOf, works } = await openLongRuns();
  await works('ssh grant person:oscar vmid:110');
  const isBackingUp = () => world.writes().some((call) => call.endsWith('/vzdump'));
  world.simulator.onTask({ type: 'vzdump' }, { delayMs: 36_000_000 });
  const backup = await begins('backup run vmid:110 storage:backups');
  await comes('the backup', isBackingUp);
  await works('ssh revoke person:oscar vmid:110');
  expect(await stateOf(backup)).toBe('running');
});

test.each([
  ['backup run vmid:104 storage:backups', 'replication disable 104-0'],
  ['replication run 104-0', 'ssh revoke person:oscar vmid:104'],
])('while %s lasts, %s does not wait', async (long, urgent) => {
  const { world, begins, comes, stateOf, works } = await openLongRuns();
  await works('ssh grant person:oscar vmid:104');
  const earlier = world.writes().length;
  const isUnderWay = () => world.writes().length > earlier;
  world.tasks.hold(isUnderWay);
  const id = await begins(long);
  await comes('the long work', isUnderWay);
  await works(urgent);
  expect(await stateOf(id)).toBe('running');
});

test('a move that a backup gets ahead of is sent again', async () => {
  const { world, works } = await openLongRuns();
  world.simulator.onTask({ type: 'vzmigrate', id: '104' }, { fail: 'CT is locked (backup)' });
  await works('ct migrate 104 ovh1');
  expect(world.writes()).toHaveLength(2);
});

test('a move does not wait for the lock of a killed backup, which would hold up the unlock', async () => {
  const { world, begins, ends } = await openLongRuns();
  const write = world.store.writeStep;
  world.store.writeStep = async (row, audit) => {
    await write.call(world.store, row, audit);
    world.guest(104)!.lock = 'backup';
  };
  const id = await begins('ct migrate 104 ovh1');
  expect(await ends(id)).toMatchObject({ state: 'failed', note: expect.stringContaining('CT is locked (backup)') });
  expect(world.writes()).toHaveLength(1);
});

test('of two removals of backup jobs that are approved at once, the second asks again', async () => {
  const { approves, asks, stateOf, works } = await openLongRuns();
  for (const job of ['one', 'two']) await works(`backup add ${job} vmid:110 schedule:03:00 storage:backups`);
  const ids = [await asks('backup remove one'), await asks('backup remove two')];
  await Promise.all(ids.map(approves));
  await expect.poll(async () => new Set(await Promise.all(ids.map(stateOf)))).toEqual(new Set(['done', 'superseded']));
});
