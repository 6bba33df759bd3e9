import { toMs } from '../../../src/core/basics/time-units.ts';
import type { SimulatedGuest } from './state.ts';
import type { SimulatedTasks, TaskRun } from './tasks.ts';
import type { World } from './world.ts';

/** When Proxmox freezes the file systems of a VM, and what its guest agent then refuses (PVE 9.2, recorded). */

/** This is longer than the 3 s after which a question through the API gives up. */
const USUAL_FREEZE_SECONDS = 5;

const ALLOWED_WHILE_FROZEN = ['ping', 'info', 'fsfreeze-status', 'fsfreeze-thaw'];

export const AGENT_COMMANDS = [...ALLOWED_WHILE_FROZEN, 'fsfreeze-freeze', 'get-fsinfo', 'network-get-interfaces'];

export const agentAllows = ({ isFrozen, agentForbids = [] }: SimulatedGuest, command: string): boolean =>
  !agentForbids.includes(command) && (!isFrozen || ALLOWED_WHILE_FROZEN.includes(command));

export const freezeSecondsOf = (guest: SimulatedGuest): number => guest.freezeSeconds ?? USUAL_FREEZE_SECONDS;

/** A backup, snapshot or clone calls this. The freeze is over when its time has passed, or that work has ended. */
export function beginFreeze(world: World, guest: SimulatedGuest): void {
  if (guest.kind === 'qemu') guest.freezeBeganAt = world.clock.now();
}

/** A thaw that fails is printed, and is no warning of the task. The second try of qemu-server 9.2.22 is not imitated. */
export function thawAfterSnapshot(guest: SimulatedGuest, run: TaskRun): void {
  if (!guest.thawFails || !guest.running) return;
  Object.assign(guest, { isFrozen: true, thawFails: false });
  run.log(`guest-fsfreeze-thaw problems - VM ${guest.vmid} qga command 'guest-fsfreeze-thaw' failed - got timeout`);
}

/** Returns the work for which Proxmox is freezing the VM at this moment. */
export function freezeUnderWay(world: World, tasks: SimulatedTasks, guest: SimulatedGuest): string | undefined {
  const { vmid, node, lock, config, running, isAgentSilent, halted, isFrozen } = guest;
  const isSwitchedOff = config.agent === undefined || /^(enabled=)?0|freeze-fs=0/.test(String(config.agent));
  if (isSwitchedOff || !running || isAgentSilent || halted || isFrozen) return undefined;
  const isRecent = (at?: number) => at !== undefined && world.clock.now() - at < toMs(freezeSecondsOf(guest));
  for (const [id, { runningSince }] of world.node(node).replication)
    if (id.startsWith(`${vmid}-`) && isRecent(runningSince)) return 'replication';
  if (!isRecent(guest.freezeBeganAt)) return undefined;
  if (lock === 'backup' || lock === 'snapshot') return lock;
  const isCloned = tasks
    .of(node)
    .some((task) => task.type === 'qmclone' && task.id === `${vmid}` && task.status === 'running');
  return isCloned ? 'clone' : undefined;
}
