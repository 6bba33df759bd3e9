import { afterEach, beforeEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** The first run of a new job writes over whatever the target has of the guest. */
let world: World;
beforeEach(async () => {
  world = await openWorld({ ssh: true });
  world.simulator.replicationRound();
});
afterEach(() => world.close());

/** 104 ran on ovh2 until that failed; somebody removed only the job and started it on ovh1 by hand. */
function ranThere(): void {
  const { state } = world.simulator.world;
  state.jobs.delete('104-0');
  world.guest(104)!.node = 'ovh1';
}
const disksOn = (node: string) =>
  world.simulator.world.volumes.filter((each) => each.vmid === 104 && each.node === node).map(({ volid }) => volid);

test('a node that has an older copy of the guest, or a newer one, is refused as a target', async () => {
  ranThere();
  const [disk] = disksOn('ovh2');
  await world.oscar.says('replication add 104 ovh2');
  const refusal = await world.oscar.reads('No replication job to ovh2 was added for CT 104 mongodb');
  expect(refusal).toContain(`ovh2 already has ${disk}`);
  expect(refusal).toContain('newer data may be there if a guest 104 ran on ovh2 before');
  expect(refusal).toContain('storage space node:ovh2');
  expect(world.writes()).toEqual([]);
  // Where nothing of it is, it may go.
  await world.oscar.says('replication add 104 ovh4');
  await world.oscar.reads('replicate CT 104 mongodb from ovh1 to ovh4');
});

test('the way that the refusal names shows how to check that copy before it is deleted', async () => {
  ranThere();
  const [disk] = disksOn('ovh2');
  await world.oscar.says(`storage space node:ovh2 storage:${disk!.split(':')[0]}`);
  const card = await world.oscar.reads('Old copy of 104 mongodb');
  expect(card).toContain('keep it, it has changes of its own');
  expect(card).toContain(`pvesm free ${disk}`);
});

test('a bandwidth limit is shown in the unit of Proxmox, and the job gets it', async () => {
  await world.oscar.says('replication add 104 ovh4 rate:100 Mbit/s');
  await world.oscar.reads('replicate CT 104 mongodb', 'at up to 12.5 MB/s');
  await world.oscar.runsIt();
  await world.oscar.reads('Replication added', 'at up to 12.5 MB/s');
  expect(world.simulator.world.state.jobs.get('104-1')).toMatchObject({ target: 'ovh4', rate: 12.5 });
});

test('a unit after a blank is never dropped from the limit, and a refusal says what is wrong with it', async () => {
  for (const [rate, why] of Object.entries({
    '100 Mbps': 'bits or bytes',
    '5 Mbit/s': 'below 1 MB/s',
    '900 kB/s': 'below 1 MB/s',
  })) {
    await world.oscar.says(`replication add 104 ovh4 rate:${rate}`);
    expect(await world.oscar.reads(rate, why)).not.toMatch(/too many|Did you mean/);
  }
  expect(await world.store.requests({ limit: 1 })).toEqual([]);
  await world.oscar.says('replication add 104 ovh4 rate:50 MB/s');
  await world.oscar.reads('at up to 50 MB/s');
});

test('a target that is off gets the other nodes offered, but not that of the guest', async () => {
  await world.simulator.unplug('ovh4');
  await world.oscar.says('replication add 104 ovh4');
  expect(await world.oscar.reads('ovh4 is offline')).toContain('choose another node: target:ovh1, target:ovh3');
});
