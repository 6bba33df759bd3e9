import { homeLabWorld } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import type { GuestSpec, WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import { backupTests } from '../../../../handlers/schedules/backup-tests.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { RUNNABLE_STATES } from '../../../../src/core/plans/request.ts';
import { OPS, type World, type WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

export const ON_CALL = 'S000ONCALL';
export const MINUTE = 60_000;

export const container = (vmid: number, name: string): GuestSpec => ({
  vmid,
  name,
  node: 'pve',
  storage: 'local-lvm',
  onboot: true,
});
export const vm = (vmid: number, name: string, config: GuestSpec['config'] = { agent: '1' }): GuestSpec => ({
  ...container(vmid, name),
  kind: 'qemu',
  disk: 8,
  config: { memory: 1024, ...config },
});

/** One host whose guests have a backup on a Backup Server that is not under `pbs:`. Their agents have answered. */
export async function openSite(guests: GuestSpec[], options: WorldOptions = {}): Promise<World> {
  const home = homeLabWorld(options.pve ?? DEFAULT_PVE);
  const place = { server: '127.0.0.8', datastore: 'main', username: 'pve@pbs' };
  const spec: WorldSpec = {
    ...home,
    guests,
    storages: [
      ...home.storages,
      { id: 'pbs', type: 'pbs', content: ['backup'], shared: true, total: 4000 * GIB, place },
    ],
    backupJobs: [{ id: 'nightly', storage: 'pbs', schedule: '03:00', vmid: 'all' }],
  };
  const world = await openTestWorld({
    automations: [backupTests],
    ...options,
    simulator: { world: spec, taskMs: 1, ...options.simulator },
    cluster: { alerts: [{ slack: OPS, mentions: [ON_CALL] }], house: {}, ...options.cluster },
  });
  world.simulator.backups.addRunOfEachJob();
  for (let polls = 0; polls < 3; polls++) await passes(world, MINUTE);
  return world;
}

export function turnClocks({ clock, tasks }: World, ms: number): void {
  tasks.passes(ms);
  clock.passes(ms);
}

/** Time jumps, and the bot polls and posts what is due. It does not wait for runs. */
export async function passes(world: World, ms: number): Promise<void> {
  turnClocks(world, ms);
  await world.bot.poller.poll('off');
  await world.bot.incidents.tick();
  await world.bot.outbox.settled();
}

/** Waits until no run is under way. The ten minutes for a silent copy pass as soon as it has been asked. */
export async function runsEnd(world: World): Promise<void> {
  const { requests } = world.simulator;
  let asked = requests.length;
  await world.slack.waitFor(async () => {
    if (requests.slice(asked).some(({ path, status }) => path.endsWith('/agent/info') && status === 500)) {
      await passes(world, MINUTE);
      turnClocks(world, 9 * MINUTE);
      asked = requests.length;
    }
    return (await world.store.requests({ states: RUNNABLE_STATES })).length === 0;
  }, 'the end of all runs');
  await world.settled();
}

/** Calls `act` with each copy that is restored from now on, and with the vmid of its original. */
export function onCopies({ simulator }: World, act: (copy: SimulatedGuest, original: number) => void): void {
  const { guests } = simulator.world.state;
  guests.set = (vmid, guest) => {
    const params = simulator.requests.findLast(({ path }) => /\/(qemu|lxc)$/.test(path))?.params ?? {};
    const original = /backup\/\w+\/(\d+)/.exec(String(params['archive'] ?? params['ostemplate']))?.[1];
    if (original) act(guest, Number(original));
    return Map.prototype.set.call(guests, vmid, guest);
  };
}

export const vmidsOf = ({ simulator }: World): number[] => [...simulator.world.state.guests.keys()];
