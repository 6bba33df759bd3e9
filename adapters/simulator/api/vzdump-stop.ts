import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import type { RouteCall } from './call.ts';

/** A container is off while it is copied, and a VM only until the copy begins. Both start again even after a failure. */
export async function writeInStopMode(
  { world, tasks }: RouteCall,
  guest: SimulatedGuest,
  run: TaskRun,
  write: () => Promise<void>,
): Promise<void> {
  const stoppedAt = world.clock.now();
  world.halt(guest);
  try {
    await run.pass(0, 'stopped');
    if (guest.kind === 'lxc') await write();
  } finally {
    run.log(guest.kind === 'lxc' ? 'INFO: restarting vm' : 'INFO: resuming VM again');
    if (guest.kind === 'lxc' && guest.startFails !== undefined) {
      // The backup still counts as a success, without a warning (pve-manager 9.2, source).
      run.log(guest.startFails);
      run.log(`startup for container '${guest.vmid}' failed`);
    } else {
      Object.assign(guest, { running: true, pid: tasks.nextPid(), startedAt: world.clock.now() });
      run.log(`INFO: guest is online again after ${Math.ceil(toSeconds(world.clock.now() - stoppedAt))} seconds`);
    }
  }
  if (guest.kind === 'qemu') await write();
}
