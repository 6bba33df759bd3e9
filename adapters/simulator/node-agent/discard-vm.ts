import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, oneLine } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';

/** vm.discard removes the VM that a killed create or clone of the bot has left locked. No copy outlives its task here. */

interface DiscardArgs {
  readonly vmid: number;
  readonly marker: string;
  readonly storage: string;
}

const BOT_USER = 'bascule@pve';

function findLocalVm({ agent }: AgentCall, vmid: number): SimulatedGuest | undefined {
  const guest = agent.world.guest(vmid);
  return guest?.kind === 'qemu' && guest.node === agent.node ? guest : undefined;
}

const disksWithNumber = ({ vmid, storage }: DiscardArgs, { agent }: AgentCall): readonly string[] =>
  agent.world
    .volumesOn(agent.node, storage)
    .filter((volume) => volume.vmid === vmid && volume.content === 'images')
    .map(({ volid }) => volid);

/** The real program has to work out which tasks may have left the lock. The simulator knows the one that has. */
function assertMayDiscard({ vmid, marker }: DiscardArgs, vm: SimulatedGuest, lock: string, { agent }: AgentCall): void {
  const what = `VM ${vmid} was not removed`;
  const forbidden = (why: string) => fault('forbidden', what, why, `check it on the node: qm config ${vmid}`);
  const { description = '', ...settings } = vm.config;
  const hasSettings = Object.keys(settings).length > 0;
  if (lock !== 'create' && lock !== 'clone') forbidden(`its lock is ${oneLine(lock)}, not that of a create or clone`);
  if (lock === 'create' && hasSettings)
    forbidden('it has settings beside the lock, as a VM has that was being restored');
  if (hasSettings && !String(description).split(/\s+/).includes(marker))
    forbidden(`its description does not carry ${marker}`);
  if (vm.snapshots.length > 0 || vm.running) forbidden('it has snapshots, or has been started');
  const task = agent.tasks
    .of(agent.node)
    .filter(({ type, id, log }) =>
      lock === 'clone'
        ? type === 'qmclone' && log.includes(`creating a clone of VM ${id} with ID ${vmid}`)
        : /^qm(create|restore)$/.test(type) && id === String(vmid),
    )
    .sort((a, b) => a.pid - b.pid)
    .at(-1);
  if (task?.status === 'running')
    fault('conflict', what, 'a task that may be making it is still running', 'wait for that task, or stop it');
  if (!task || task.exitstatus === 'OK') forbidden('no task of this node is known to have left its lock');
  const user = task?.upid.split(':')[7] ?? '';
  if (task?.type !== `qm${lock}` || !user.startsWith(`${BOT_USER}!`))
    forbidden(`its lock may be that of ${task?.type} by ${user}, not of a ${lock} by a token of ${BOT_USER}`);
}

function assertDisksUnused(vmid: number, disks: readonly string[], { agent }: AgentCall): void {
  for (const other of agent.world.state.guests.values()) {
    const words = Object.values(other.config).flatMap((value) => String(value).split(/[,=]/));
    const used = disks.find((volid) => words.includes(volid));
    if (other.vmid === vmid || used === undefined) continue;
    const why = `${used} has its number, and guest ${other.vmid} uses it`;
    fault('forbidden', `VM ${vmid} was not removed`, why, `check it on the node: qm config ${vmid}`);
  }
}

function vmDiscardProbe({ vmid }: DiscardArgs, call: AgentCall): object {
  const vm = findLocalVm(call, vmid);
  if (vm?.lock !== undefined) return { state: 'absent', evidence: `it is there, locked (${oneLine(vm.lock)})` };
  return { state: 'already', evidence: vm ? 'it is not locked' : 'it is not on this node' };
}

function vmDiscard(args: DiscardArgs, call: AgentCall) {
  const { vmid } = args;
  const { node, world } = call.agent;
  const vm = findLocalVm(call, vmid);
  const disks = disksWithNumber(args, call);
  if (!vm && disks.length > 0) {
    const why = `these are there without the VM: ${disks.join(', ')}`;
    fault('refused', `the disks of VM ${vmid} were not removed`, why, 'check whose they are; pvesm free deletes one');
  }
  if (vm?.lock === undefined)
    return { vmid, changed: false, evidence: vm ? 'it is not locked' : 'it is not on this node' };
  assertMayDiscard(args, vm, vm.lock, call);
  assertDisksUnused(vmid, disks, call);
  runOrRecord(call, 'qm', ['destroy', String(vmid), '--skiplock', '1', '--purge', '1'], '', () => {
    for (const volid of disks) world.dropVolume(volid, node);
    world.state.guests.delete(vmid);
    call.agent.happened('vm.discard', vmid);
  });
  return { vmid, changed: true, evidence: 'it was removed with its disks' };
}

export const discardVmVerbs = {
  'vm.discard': defineVerb({
    needs: { vmid: field.aVmid, marker: field.aMarker, storage: field.aStorage },
    may: {},
    run: vmDiscard,
    probe: vmDiscardProbe,
  }),
} satisfies Partial<AgentVerbs>;
