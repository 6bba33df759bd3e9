import type { VmMount } from '../../../src/core/backups/vm-backups.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { FILE_SYSTEM_BYTES, mountedFileSystemOf } from '../disks/vm-file-systems.ts';
import { fault, visibleBytes } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { assertVmFit, countDownToSilence } from './guest-agent.ts';
import type { PathPlace } from './place.ts';

/** The file verbs treat a VM like a container with one volume and no snapshots. */
export function placeInVm(guest: SimulatedGuest, path: string, { program }: ProgramCall): PathPlace {
  assertVmFit(guest, undefined);
  return {
    vmid: guest.vmid,
    config: { guest, now: {}, description: '', sections: new Set() },
    path,
    point: '',
    relative: path.slice(1),
    dataset: 'vm',
    storage: undefined,
    disk: program.disks.root(guest),
    settings: {},
    snapshots: [],
  };
}

export function mountInVm({ fileSystems }: SimulatedGuest, fullPath: string): VmMount {
  const found = mountedFileSystemOf(fullPath, fileSystems);
  if (!found) return { path: visibleBytes(fullPath, 4000), kind: 'other', names: [] };
  const [disk = '', kind = '', ...names] = found.at.split('/');
  const mount = { path: visibleBytes(found.path, 4000), kind, names };
  if (kind === 'lvm') return mount;
  return { ...mount, bytes: FILE_SYSTEM_BYTES, ...(disk.startsWith('scsi') && { disk }) };
}

/** A restore counts as two commands: one writes the file beside its target, and one moves it. This is the first. */
export function countWriteInVm(guest: SimulatedGuest, { path }: PathPlace): void {
  if (!countDownToSilence(guest)) return;
  fault(
    'refused',
    'nothing was restored',
    `its guest agent stopped answering; ${visibleBytes(path, 4000)} is untouched`,
    'check the agent in the VM (systemctl status qemu-guest-agent), then ask again',
  );
}
