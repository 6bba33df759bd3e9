import { startGuest, stopGuest } from '../api/power.ts';
import type { EffectLog } from './faults.ts';
import type { LrmMode, SimulatedGuest } from './state.ts';
import type { SimulatedTasks, TaskRun, TaskWork } from './tasks.ts';
import { haSidOf, kindLabel, simulatedTaskType, type World } from './world.ts';

/** A node that shuts down or reboots cleanly stops its guests first, with the tasks that Proxmox writes (PVE 9.2). */

interface Parts {
  readonly world: World;
  readonly tasks: SimulatedTasks;
  readonly effects: EffectLog;
}

/**
 * Resolves when all guests of the node are stopped or moved; then its power may go. The unit pve-guests ends before
 * pve-ha-lrm, so HA learns of the shutdown only after `stopall` has stopped the guests that it does not manage.
 */
export async function stopNodeGuests(parts: Parts, name: string, mode: LrmMode): Promise<void> {
  const { world, tasks } = parts;
  const runningGuests = () => [...world.state.guests.values()].filter(({ node, running }) => node === name && running);
  const isHaManaged = (guest: SimulatedGuest) => world.state.ha.resources.has(haSidOf(guest));
  const stop = (guest: SimulatedGuest) =>
    runGuestTask(parts, guest, 'shutdown', (run) => stopGuest(rootContext(parts), guest, run, 'shutdown'));
  const stopAll: TaskWork = async (run) => {
    for (const guest of runningGuests().filter((guest) => !isHaManaged(guest))) {
      run.log(`Stopping ${kindLabel(guest)} ${guest.vmid} (timeout = 180 seconds)`);
      await stop(guest);
    }
  };
  world.node(name).isGoingDown = true;
  await new Promise<void>((ended) => tasks.start({ node: name, type: 'stopall', id: '' }, stopAll, ended));

  announceMode(world, name, mode);
  const managed = runningGuests().filter(isHaManaged);
  if (mode === 'maintenance') await waitUntilMoved(world, name, managed);
  else await Promise.all(managed.map(stop));
}

/** The LRM writes its new mode at once, without waiting for its next round. That takes quorum. */
function announceMode(world: World, name: string, mode: LrmMode): void {
  const { lrm } = world.state.ha.manager;
  world.node(name).lrmMode = mode;
  if (lrm[name] && world.quorate(name)) lrm[name] = { ...lrm[name], mode };
}

/** In maintenance HA moves its guests away before the node goes down. */
async function waitUntilMoved(world: World, name: string, guests: readonly SimulatedGuest[]): Promise<void> {
  while (guests.some(({ node }) => node === name))
    await new Promise<void>((resolve) => world.clock.after(10_000, resolve));
}

/** Starts the `onboot` guests of a node that has booted, as soon as it has quorum. Those that HA manages are left to HA. */
export function startOnbootGuests(parts: Parts, name: string): void {
  const { world, tasks } = parts;
  const wanted = () =>
    [...world.state.guests.values()].filter(
      (guest) =>
        guest.node === name &&
        Number(guest.config['onboot'] ?? 0) === 1 &&
        !guest.running &&
        !guest.template &&
        !world.state.ha.resources.has(haSidOf(guest)),
    );
  tasks.start({ node: name, type: 'startall', id: '' }, async (run) => {
    if (!world.quorate(name)) {
      run.log('waiting for quorum ...');
      if (!(await waitForQuorum(world, name))) return;
      run.log('got quorum');
    }
    for (const guest of wanted()) {
      run.log(`Starting ${kindLabel(guest)} ${guest.vmid}`);
      await runGuestTask(parts, guest, 'start', (startRun) => startGuest(rootContext(parts), guest, startRun));
    }
  });
}

/** Resolves false if the node loses its power first. */
function waitForQuorum(world: World, name: string): Promise<boolean> {
  return new Promise((resolve) => {
    world.onReachability.push(() => {
      if (!world.nodes.get(name)?.powered) resolve(false);
      else if (world.quorate(name)) resolve(true);
    });
  });
}

const rootContext = ({ world, tasks, effects }: Parts) => ({ world, tasks, effects, by: 'root@pam' });

function runGuestTask(
  { tasks }: Parts,
  guest: SimulatedGuest,
  verb: string,
  work: (run: TaskRun) => Promise<void>,
): Promise<void> {
  const ended = Promise.withResolvers<void>();
  const type = simulatedTaskType(guest, verb);
  tasks.start({ node: guest.node, type, id: String(guest.vmid) }, work, ended.resolve);
  return ended.promise;
}
