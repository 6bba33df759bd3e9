import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { guestDigest } from '../cluster/world.ts';
import {
  ApiError,
  type ApiRoute,
  guestPrivilegeCheck,
  type RouteCall,
  recordEffect,
  requireGuestInTask,
  requireGuestOnNode,
  serverError,
  taskSpec,
} from './call.ts';
import { volidIn } from './formats.ts';
import { requireWritableConfig } from './guest.ts';
import { configuredDiskBytes, diskSizeToBytes } from './guest-rows.ts';
import { flagParam, nodeParam, optionalParam, textParam, vmidParam } from './param-rules.ts';

/** PUT …/resize makes a disk larger, never smaller. A size such as `+1G` is added to the current one. */

/** Proxmox reads a mount point that is not there as an empty text, and then misses its keys. */
const missingKeysError = (...missing: string[]): ApiError =>
  new ApiError(500, 'format error', {
    errors: Object.fromEntries(missing.map((key) => [key, 'property is missing and it is not optional'])),
  });

function sizesOf(
  guest: SimulatedGuest,
  { disk = '', size = '' }: RouteCall['params'],
): { current: number; wanted: number } {
  const current = configuredDiskBytes(guest, disk);
  if (size.startsWith('+')) return { current, wanted: current + diskSizeToBytes(size.slice(1)) };
  return { current, wanted: diskSizeToBytes(size) };
}

/** For a container, everything is checked before there is a task. */
function resizeContainerDisk(call: RouteCall): string {
  const guest = requireGuestOnNode(call, 'lxc');
  const { disk = '', digest } = call.params;
  const { current, wanted } = sizesOf(guest, call.params);
  if (guest.lock !== undefined) throw serverError(`CT is locked (${guest.lock})`);
  if (digest !== undefined && digest !== guestDigest(guest))
    throw serverError('detected modified configuration - file changed by other user? Try again.');
  if (guest.config[disk] === undefined) throw missingKeysError('mp', 'volume');
  if (wanted < current) throw serverError('unable to shrink disk size');
  if (wanted === current) throw serverError('disk is already at specified size');
  return startResizeTask(call, async (run) => {
    growDisk(call, guest, disk, wanted);
    if (guest.needsFsck && !guest.running) repairFileSystem(guest, disk, run);
  });
}

/** After a repair `e2fsck` exits with 1, so Proxmox skips `resize2fs`. The task ends with OK (pve-container 6.1, source). */
function repairFileSystem(guest: SimulatedGuest, disk: string, run: TaskRun): void {
  const device = `/dev/pve/${volidIn(String(guest.config[disk])).split(':')[1]}`;
  guest.needsFsck = false;
  run.log(`${device}: ***** FILE SYSTEM WAS MODIFIED *****`);
  run.log(`Failed to update the container's filesystem: command 'e2fsck -f -y ${device}' failed: exit code 1`);
}

/** For a VM, everything is checked inside the task. The current size is accepted and changes nothing. */
function resizeVmDisk(call: RouteCall): string {
  const { disk = '', digest } = call.params;
  return startResizeTask(call, async () => {
    const guest = requireGuestInTask(call, 'qemu');
    if (digest !== undefined && digest !== guestDigest(guest))
      throw new Error('checksum mismatch (file change by other user?)');
    if (guest.lock !== undefined) throw new Error(`VM is locked (${guest.lock})`);
    if (guest.config[disk] === undefined) throw new Error(`disk '${disk}' does not exist`);
    const { current, wanted } = sizesOf(guest, call.params);
    if (wanted < current) throw new Error('shrinking disks is not supported');
    if (wanted > current) growDisk(call, guest, disk, wanted);
  });
}

function startResizeTask(call: RouteCall, change: (run: TaskRun) => Promise<void>): string {
  return call.tasks.start(taskSpec(call, 'resize', String(call.params.vmid)), async (run) => {
    await run.pass(0.4, 'working');
    await change(run);
  });
}

function growDisk(call: RouteCall, guest: SimulatedGuest, disk: string, wanted: number): void {
  requireWritableConfig(call, guest.kind, guest.vmid);
  setDiskSize(call, guest, disk, wanted);
  recordEffect(call, 'resize', guest.vmid, { node: guest.node });
}

const UNITS = [
  ['T', 1024 ** 4],
  ['G', GIB],
  ['M', MIB],
  ['K', 1024],
] as const;

/** Writes a size as Proxmox does: in the largest unit that needs no fraction. */
export function diskSizeText(bytes: number): string {
  for (const [unit, unitBytes] of UNITS) {
    if (bytes > 0 && bytes % unitBytes === 0) return `${bytes / unitBytes}${unit}`;
  }
  return String(bytes);
}

/** Sets the size in the configuration and on the storage. For a container's volume on ZFS that is the quota. */
export function setDiskSize(
  { world }: Pick<RouteCall, 'world'>,
  guest: SimulatedGuest,
  disk: string,
  bytes: number,
): void {
  const line = String(guest.config[disk]);
  const size = `size=${diskSizeText(bytes)}`;
  guest.config[disk] = line.includes('size=') ? line.replace(/size=[^,]+/, size) : `${line},${size}`;
  const volid = volidIn(guest.config[disk]);
  const volume = world.volumes.find(
    (each) => each.volid === volid && (each.node === undefined || each.node === guest.node),
  );
  if (volume) volume.size = bytes;
}

const size = textParam({ pattern: /^\+?\d+(?:\.\d+)?[KMGT]?$/ });
const commonRules = { node: nodeParam, vmid: vmidParam, size, digest: optionalParam(textParam({ maxLength: 40 })) };
const VM_DISK_KEY = /^(?:ide[0-3]|sata[0-5]|scsi(?:[12]?\d|30)|virtio(?:\d|1[0-5])|efidisk0|tpmstate0)$/;

export const resizeRoutes: ApiRoute[] = [
  {
    method: 'PUT',
    path: '/nodes/{node}/lxc/{vmid}/resize',
    run: resizeContainerDisk,
    checkRights: guestPrivilegeCheck('VM.Config.Disk'),
    rules: { ...commonRules, disk: textParam({ pattern: /^(?:rootfs|mp\d{1,3})$/ }) },
  },
  {
    method: 'PUT',
    path: '/nodes/{node}/qemu/{vmid}/resize',
    run: resizeVmDisk,
    checkRights: guestPrivilegeCheck('VM.Config.Disk'),
    rules: { ...commonRules, disk: textParam({ pattern: VM_DISK_KEY }), skiplock: flagParam },
  },
];
