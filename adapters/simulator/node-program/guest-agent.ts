import { isAmongGuests } from '../../../src/core/node-program/node-allowances.ts';
import { allowVmsLine } from '../../../src/core/node-program/vm-allowance.ts';
import { NODE_VERBS, type VerbName } from '../../../src/core/verbs/index.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, refuse } from './answer.ts';
import type { ProgramConfig, ProgramState } from './call.ts';

/** The way into a VM: what root allows, and how its guest agent fails. */

/** Returns the VM that a call is about, or undefined if the verb is to look for a container. */
export function allowedVm(
  program: ProgramState,
  config: ProgramConfig,
  verb: VerbName,
  vmid: number,
): SimulatedGuest | undefined {
  if (!NODE_VERBS[verb].rights.includes('vms')) return undefined;
  const guest = program.world.guest(vmid);
  if (guest?.kind !== 'qemu' || guest.node !== program.node) return undefined;
  if (isAmongGuests(config.vms ?? [], vmid)) return guest;
  const why = `this node does not allow SSH access and files in VM ${vmid}`;
  return fault('forbidden', 'nothing was done', why, `an admin runs: ${allowVmsLine(vmid, program.node)}`);
}

/** Ends the call unless the agent would start a command now. */
export function assertVmReachable(guest: SimulatedGuest, mac: string | undefined, what: string): void {
  const { vmid } = guest;
  const its = /=((?:[0-9A-F]{2}:){5}[0-9A-F]{2})(?:,|$)/i.exec(String(guest.config['net0']))?.[1]?.toUpperCase();
  if (mac !== undefined && its !== mac)
    refuse('changed', `its network card net0 is ${its ?? 'GONE'}, not ${mac}: it is another VM`);
  if (guest.lock !== undefined)
    fault('conflict', what, `VM ${vmid} is locked (${guest.lock})`, 'wait until the lock is gone');
  assertAgentAnswers(guest, what);
  if (guest.isFrozen)
    fault(
      'conflict',
      what,
      `the file systems of VM ${vmid} are frozen`,
      `ask again in a minute; if no backup, snapshot or replication of it runs, thaw them on this node: qm guest cmd ${vmid} fsfreeze-thaw`,
    );
  if (guest.agentTrouble === 'blocked')
    fault(
      'conflict',
      what,
      `the guest agent of VM ${vmid} does not allow guest-exec and guest-exec-status`,
      'allow that in the settings of qemu-guest-agent in the VM and restart it; during a snapshot of the VM, only ask again',
    );
}

function assertAgentAnswers({ vmid, config, running, isAgentSilent }: SimulatedGuest, what: string): void {
  const isEnabled = /(?:^|,)(?:enabled=)?(?:1|on|yes|true)(?:,|$)/i.test(String(config.agent));
  if (isEnabled && running && !isAgentSilent) return;
  let why = 'QEMU guest agent is not running';
  let next = 'in the VM, install qemu-guest-agent or start it: systemctl start qemu-guest-agent';
  if (!running) [why, next] = [`VM ${vmid} is not running`, 'start the VM'];
  if (config.agent === undefined) why = 'No QEMU guest agent configured';
  if (!isEnabled)
    next = `enable the agent (qm set ${vmid} --agent 1), install qemu-guest-agent in the VM, then shut it down and start it`;
  fault('conflict', what, `the guest agent of VM ${vmid} does not answer: ${why}`, next);
}

/** Ends the call unless accounts and files can be touched in the VM now. */
export function assertVmFit(guest: SimulatedGuest, mac: string | undefined): void {
  const what = `VM ${guest.vmid} was not changed`;
  assertVmReachable(guest, mac, what);
  const unfit = (why: string) => fault('conflict', what, why, 'do this in the VM by hand');
  if (guest.agentTrouble === 'windows') unfit('it runs Windows, and this works only in Linux');
  if (guest.agentTrouble === 'selinux')
    unfit('SELinux confines its guest agent, which may not touch accounts or files');
}

/** Returns whether the agent stops with this command. */
export function countDownToSilence(guest: SimulatedGuest): boolean {
  if (guest.agentStopsAfter === undefined) return false;
  guest.agentStopsAfter -= 1;
  if (guest.agentStopsAfter > 0) return false;
  delete guest.agentStopsAfter;
  guest.isAgentSilent = true;
  return true;
}

/** Counts a command that has changed the VM, and loses its answer if the agent is to stop now. */
export function countAgentCommand(guest: SimulatedGuest): void {
  if (!countDownToSilence(guest)) return;
  fault(
    'in-doubt',
    `the result in VM ${guest.vmid} is UNKNOWN`,
    'no result came back: its guest agent told none in time, and the command may still run',
    'check the agent in the VM (systemctl status qemu-guest-agent), then ask again',
  );
}
