import { expect } from 'vitest';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The calls of creating CT 100 on ovh1, and of undoing that. */
export const CREATE = 'POST /nodes/ovh1/lxc';
export const START = 'POST /nodes/ovh1/lxc/100/status/start';
export const STOP = 'POST /nodes/ovh1/lxc/100/status/stop';
export const REPLICATE = 'POST /cluster/replication';
export const UNPROTECT = 'PUT /nodes/ovh1/lxc/100/config';
export const DESTROY = 'DELETE /nodes/ovh1/lxc/100';
const ENDS: readonly string[] = ['done', 'failed', 'in-doubt'];

/** Opens a world for a run that creates CT 100, watched and held in the middle. */
export async function openCreation(options: WorldOptions = {}) {
  const world = await openTestWorld(options);
  return {
    world,
    /** Tasks stop as soon as this call has arrived; the earlier ones run. */
    holdAt: (call: string) => world.tasks.hold(() => world.writes().includes(call)),
    arrived: (call: string) => world.slack.waitFor(() => world.writes().includes(call), call),
    underWay: (step: number) =>
      world.slack.waitFor(async () => {
        const request = await world.request();
        return (await world.store.steps(request.id))[step]?.upid ? request : undefined;
      }, `step ${step} under way`),
    over: () =>
      world.slack.waitFor(async () => {
        const request = await world.request();
        return ENDS.includes(request.state) ? request : undefined;
      }, 'the end of the run'),
    /** Oscar asks for CT 100 on ovh1, Alice approves. */
    async approveCreate() {
      const { oscar, alice } = world;
      await oscar.says('ct create hostname:fresh node:ovh1');
      await oscar.seesRequest('create CT 100 fresh');
      await alice.clicks('Approve');
    },
    nothingOfOursIsLeft() {
      const { simulator, guest } = world;
      expect(guest(100)).toBeUndefined();
      expect([...simulator.world.state.jobs.keys()].filter((id) => id.startsWith('100-'))).toEqual([]);
      expect(simulator.world.volumes.filter((volume) => volume.vmid === 100)).toEqual([]);
    },
    itIsThereOnce() {
      const { effects, world: cluster } = world.simulator;
      expect(effects.count('create', 100)).toBe(1);
      expect(effects.count('start', 100)).toBe(1);
      expect(effects.count('replication.create', '100-0')).toBe(1);
      expect(world.guest(100)).toMatchObject({ running: true, config: { hostname: 'fresh', protection: 1 } });
      expect([...cluster.state.jobs.keys()].filter((id) => id.startsWith('100-'))).toEqual(['100-0']);
    },
  };
}

/** Oscar asks for CT 100 on ovh1, Alice approves; resolves once it has ended, well or badly. */
export async function creating(fault: (simulator: Simulator) => void, options: WorldOptions = {}) {
  const creation = await openCreation(options);
  fault(creation.world.simulator);
  await creation.approveCreate();
  const request = await creation.over();
  await creation.world.settled();
  return { ...creation, request };
}
