import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import type { Setting } from '../../support/fakes/proxmox-client.ts';
import { openCluster } from './simulated-cluster.ts';

const NONE = new Set<number>();
const refusesVmid = (world: Setting, said: string) =>
  world.sim.failNext(
    { path: '/cluster/nextid' },
    { status: 400, reason: 'Parameter verification failed.', body: { errors: { vmid: said } } },
  );

test.each(['bascule@pve!operate', 'nobody@pve!none'])(
  '%s tells a free number from one that may be given',
  async (token) => {
    const world = await openCluster('9.3');
    world.sim.world.state.options['next-id'] = { lower: 103, upper: 2000, enforce: 1, unique: 1 };
    for (let vmid = 105; vmid < 1000; vmid++) world.sim.world.reports.formerVmids.add(vmid);
    const view = world.connect({ token }).reader();
    const free = await Promise.all([100, 101, 104, 105, 1000, 2000].map((vmid) => view.vmidFree(vmid)));
    expect(free).toEqual([true, false, false, true, true, true]);
    expect(await view.vmidRefusal(104)).toBe('The number 104 is taken');
    expect(await view.vmidRefusal(105)).toContain('used before');
    expect(await view.nextVmid(NONE, [100, 5000])).toBe(1000);
    expect(await failureOf(view.nextVmid(NONE, [100, 254]))).toMatchObject({
      kind: 'conflict',
      why: expect.stringContaining('lower boundary'),
    });
    expect((await failureOf(view.nextVmid(NONE, [2000, 9000]))).why).toContain('upper boundary 2000');
    expect((await world.connect({ token }).observe('/cluster/nextid?vmid=105')).error).toContain('used before');
  },
);

test.each([
  ['an unknown refusal', 105, 'guest ID 105 is on loan'],
  ['a rule that refuses the number of a listed guest', 101, 'guest ID 101 was used before'],
])('%s does not prove that a guest is gone', async (_, vmid, said) => {
  const world = await openCluster('9.3');
  refusesVmid(world, said);
  expect(await world.connect().reader().vmidFree(vmid)).toBe(false);
});
