import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../adapters/simulator/index.ts';
import { DAY, toMs } from '../../src/core/basics/time-units.ts';
import type { World } from '../support/fakes/bot-world.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';

const poolOf = (world: World, vmid: number) =>
  [...world.simulator.world.state.pools.values()].find(({ vms }) => vms.includes(vmid))?.id;

test.each(['8.4', DEFAULT_PVE] as const)('on %s one plan changes tags, notes, start at boot and pool', async (pve) => {
  const world = await openTestWorld({ pve });
  for (const vmid of [117, 200]) {
    Object.assign(world.guest(vmid)!.config, { tags: 'web', onboot: 0, description: 'root: hunter2\n' });
    await world.alice.says(`set ${vmid} tags:wiki, -web onboot:yes pool:data notes:+Ask Nina: 50% done`);
    await world.oscar.clicks('Approve', `and pool of ${vmid === 200 ? 'VM' : 'CT'} ${vmid}`);
    await world.alice.reads(`Changed: tags, notes, start at boot and pool of ${vmid}`);
    const { tags, onboot, description } = world.guest(vmid)!.config;
    expect([tags, Number(onboot), String(description).trim(), poolOf(world, vmid)]).toEqual([
      'wiki',
      1,
      'root: hunter2\n\nAsk Nina: 50% done',
      'data',
    ]);
  }
  const { id } = await world.request('set');
  await world.alice.says(`approval show ${id}`);
  await world.settled();
  expect(JSON.stringify([world.alice.sees(), await world.store.auditOf(id)])).not.toContain('hunter2');
});

test('when Proxmox refuses the last step, the earlier ones are undone', async () => {
  const world = await openTestWorld();
  const before = { ...world.guest(117)!.config };
  world.simulator.failNext({ method: 'PUT', path: '/pools' }, { status: 500, reason: 'update pools failed: no' });
  await world.alice.says('set 117 tags:wiki notes:New address:10.1.0.217 pool:none');
  await world.oscar.clicks('Approve', 'and pool of CT 117');
  await world.alice.reads('FAILED, undone');
  expect([world.guest(117)?.config, poolOf(world, 117), world.writes().length]).toEqual([before, 'web', 7]);
});

test('notes reach only operators and admins, and never the channel', async () => {
  const world = await openTestWorld();
  await world.alice.says('set 117 onboot:no pool:data notes:"Login: admin / Tulip4711"');
  await world.oscar.clicks('Show the notes');
  await world.oscar.reads('Notes as typed', 'Tulip4711');
  await world.vera.clicks('Show the notes');
  await world.vera.reads('shown only to operators and admins');
  await world.oscar.clicks('Approve');
  await world.becomes('done');

  await world.oscar.says('readonly on reason:audit');
  await world.oscar.says('show 117');
  await world.oscar.reads('117', 'Note: Login: admin / Tulip4711');
  const { id } = await world.request('set');
  await world.vera.says('show 117');
  await world.vera.reads('CT 117', 'Options:');
  await world.vera.says(`run show ${id}`);
  await world.vera.reads('Typed:');
  expect(world.vera.sees().join()).not.toContain('Tulip4711');
});

test('the card of an expired request does not give its notes to whoever presses its button', async () => {
  const world = await openTestWorld();
  await world.alice.says('set 117 notes:"Login: admin / Tulip4711"');
  await world.becomes('waiting');
  world.clock.passes(toMs(2 * DAY));
  await world.becomes('expired');
  await world.vera.clicks('Ask again');
  await world.vera.reads('NOT ALLOWED');
  expect(world.vera.sees().join()).not.toMatch(/Tulip4711|Correct it/);
});
