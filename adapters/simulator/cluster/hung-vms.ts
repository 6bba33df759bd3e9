import { toMs } from '../../../src/core/basics/time-units.ts';
import type { SimulatedGuest } from './state.ts';
import type { SimulatedTasks, TaskRun } from './tasks.ts';

/** VMs that Proxmox lists as running, and that do not obey (PVE 9.2, recorded). */

const LOCK_TIMEOUT = 10;

export function hangVm(guest: SimulatedGuest, part: SimulatedGuest['hung'] = 'kernel'): void {
  guest.hung = part;
  guest.isAgentSilent = true;
}

/** This lock is a file on the node. No answer of the API shows it. */
export async function waitForConfigLock(tasks: SimulatedTasks, guest: SimulatedGuest, run: TaskRun): Promise<void> {
  for (let waited = 0; guest.heldBy && tasks.find(guest.heldBy)?.status === 'running'; waited++) {
    if (waited === LOCK_TIMEOUT)
      throw new Error(`can't lock file '/var/lock/qemu-server/lock-${guest.vmid}.conf' - got timeout`);
    await run.wait(toMs(1));
  }
}

/** Holds the config lock until the timeout, if the VM does not power off. */
export async function waitForPowerOff(guest: SimulatedGuest, run: TaskRun, timeout: number, force: boolean) {
  if (!guest.running || !(guest.hung || guest.ignoresShutdown)) return;
  guest.heldBy = run.upid;
  await run.wait(toMs(timeout));
  if (force || !guest.running) return;
  const usedPowerButton = guest.hung !== 'qemu' && (guest.isAgentSilent || guest.config.agent === undefined);
  throw new Error(`VM quit/powerdown failed${usedPowerButton ? ' - got timeout' : ''}`);
}
