import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';

/** vm.discard removes the VM that a killed create or clone of the bot has left locked. No copy outlives its task here. */

function findLocalVm({ program }: ProgramCall, vmid: number): SimulatedGuest | undefined {
  const guest = program.world.guest(vmid);
  return guest?.kind === 'qemu' && guest.node === program.node ? guest : undefined;
}

function mustBeLeftByBot({ vmid, lock, config }: SimulatedGuest, marker: string, { program }: ProgramCall): void {
  const { description = '', meta: _identity, ...settings } = config;
  if (Object.keys(settings).length > 0 && (lock !== 'clone' || !hasMarker(String(description), marker)))
    refuse('forbidden', `it has settings, and is no clone that carries ${marker}`);
  const task = program.tasks
    .of(program.node)
    .filter(({ id, log }) => id === String(vmid) || log.includes(`creating a clone of VM ${id} with ID ${vmid}`))
    .sort((a, b) => a.pid - b.pid)
    .findLast(({ type }) => /^qm(create|clone|restore)$/.test(type));
  if (task?.status === 'running') refuse('conflict', 'a task that may be making it is still running');
  if (task?.type !== `qm${lock}` || task.exitstatus === 'OK' || !task.upid.includes(':bascule@pve!'))
    refuse('forbidden', 'no create or clone by a token of bascule@pve has left its lock');
}

function vmDiscard({ vmid, marker, storage }: VerbArgs<'vm.discard'>, call: ProgramCall) {
  const { node, world } = call.program;
  const vm = findLocalVm(call, vmid);
  const disks = world
    .volumesOn(node, storage)
    .filter((volume) => volume.vmid === vmid && volume.content === 'images')
    .map(({ volid }) => volid);
  if (!vm && disks.length > 0) refuse('refused', `these are there without the VM: ${disks.join(', ')}`);
  if (!vm?.lock) return { vmid, changed: false, evidence: vm ? 'it is not locked' : 'it is not on this node' };
  mustBeLeftByBot(vm, marker, call);
  for (const other of world.state.guests.values()) {
    const words = Object.values(other.config).join().split(/[,=]/);
    const used = disks.find((volid) => other !== vm && words.includes(volid));
    if (used === undefined) continue;
    const why = `${used} has its number, and guest ${other.vmid} uses it`;
    fault('forbidden', `VM ${vmid} was not removed`, why, `check it on the node: qm config ${vmid}`);
  }
  call.beginChange();
  for (const volid of disks) world.dropVolume(volid, node);
  world.state.guests.delete(vmid);
  call.program.happened('vm.discard', vmid);
  return { vmid, changed: true, evidence: 'it was removed with its disks' };
}

export const discardVmVerbs = {
  'vm.discard': {
    run: vmDiscard,
    probe({ vmid }, call) {
      const vm = findLocalVm(call, vmid);
      if (vm?.lock !== undefined) return { state: 'absent', evidence: `it is there, locked (${vm.lock})` };
      return { state: 'already', evidence: vm ? 'it is not locked' : 'it is not on this node' };
    },
  },
} satisfies Partial<ProgramVerbs>;
