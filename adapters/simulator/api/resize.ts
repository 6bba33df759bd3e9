import type { Guest } from '../cluster/state.ts';
import { guestDigest } from '../cluster/world.ts';
import { ApiError, broken, type Call, guestInTask, guestOf, onGuest, type Route } from './call.ts';
import { needWritableConfig } from './guest.ts';
import { bytesOf, diskSize } from './guest-rows.ts';
import { flag, node, optional, text, vmid } from './verify.ts';

/** PUT …/resize: only ever larger; `+1G` adds. */

/** A mount point that is not there is read as an empty text. */
const formatError = (...missing: string[]): ApiError =>
  new ApiError(500, 'format error', {
    errors: Object.fromEntries(missing.map((key) => [key, 'property is missing and it is not optional'])),
  });

function wantedSize(guest: Guest, { disk = '', size = '' }: Call['params']): { now: number; wanted: number } {
  const now = diskSize(guest, disk);
  return { now, wanted: size.startsWith('+') ? now + bytesOf(size.slice(1)) : bytesOf(size) };
}

/** Of a container everything is checked before there is a task. */
function ofContainer(call: Call): string {
  const guest = guestOf(call, 'lxc');
  const { disk = '', digest } = call.params;
  const { now, wanted } = wantedSize(guest, call.params);
  if (guest.lock !== undefined) throw broken(`CT is locked (${guest.lock})`);
  if (digest !== undefined && digest !== guestDigest(guest))
    throw broken('detected modified configuration - file changed by other user? Try again.');
  if (guest.config[disk] === undefined) throw formatError('mp', 'volume');
  if (wanted < now) throw broken('unable to shrink disk size');
  if (wanted === now) throw broken('disk is already at specified size');
  return work(call, async () => grow(call, guest, disk, wanted));
}

/** Of a VM nothing is. The same size again is fine and changes nothing. */
function ofMachine(call: Call): string {
  const { disk = '', digest } = call.params;
  return work(call, async () => {
    const guest = guestInTask(call, 'qemu');
    if (digest !== undefined && digest !== guestDigest(guest))
      throw new Error('checksum mismatch (file change by other user?)');
    if (guest.lock !== undefined) throw new Error(`VM is locked (${guest.lock})`);
    if (guest.config[disk] === undefined) throw new Error(`disk '${disk}' does not exist`);
    const { now, wanted } = wantedSize(guest, call.params);
    if (wanted < now) throw new Error('shrinking disks is not supported');
    if (wanted > now) grow(call, guest, disk, wanted);
  });
}

function work(call: Call, change: () => Promise<void>): string {
  return call.tasks.start(
    { node: call.node.name, type: 'resize', id: String(call.params.vmid), caller: call.caller },
    async (run) => {
      await run.pass(0.4, 'working');
      await change();
    },
  );
}

function grow(call: Call, guest: Guest, disk: string, wanted: number): void {
  needWritableConfig(call, guest.kind, guest.vmid);
  setDiskSize(call, guest, disk, wanted);
  call.effects.add({
    kind: 'resize',
    id: String(guest.vmid),
    node: guest.node,
    by: call.caller.full,
    at: call.world.clock.now(),
  });
}

const SIZES = [
  ['T', 1024 ** 4],
  ['G', 1024 ** 3],
  ['M', 1024 ** 2],
  ['K', 1024],
] as const;

/** As Proxmox writes a size: the largest unit that needs no fraction. */
export function sizeText(bytes: number): string {
  const unit = SIZES.find(([, each]) => bytes > 0 && bytes % each === 0);
  return unit ? `${bytes / unit[1]}${unit[0]}` : String(bytes);
}

/** In the configuration and on the storage; of a container's volume on ZFS the quota. */
export function setDiskSize({ world }: Pick<Call, 'world'>, guest: Guest, disk: string, bytes: number): void {
  const [line, size] = [String(guest.config[disk]), `size=${sizeText(bytes)}`];
  guest.config[disk] = line.includes('size=') ? line.replace(/size=[^,]+/, size) : `${line},${size}`;
  const volid = String(guest.config[disk]).split(',')[0];
  const volume = world.volumes.find(
    (each) => each.volid === volid && (each.node === undefined || each.node === guest.node),
  );
  if (volume) volume.size = bytes;
}

const size = text({ pattern: /^\+?\d+(?:\.\d+)?[KMGT]?$/ });
const shared = { node, vmid, size, digest: optional(text({ maxLength: 40 })) };
const drives = /^(?:ide[0-3]|sata[0-5]|scsi(?:[12]?\d|30)|virtio(?:\d|1[0-5])|efidisk0|tpmstate0)$/;

export const resizeRoutes: Route[] = [
  {
    method: 'PUT',
    path: '/nodes/{node}/lxc/{vmid}/resize',
    run: ofContainer,
    may: onGuest('VM.Config.Disk'),
    rules: { ...shared, disk: text({ pattern: /^(?:rootfs|mp\d{1,3})$/ }) },
  },
  {
    method: 'PUT',
    path: '/nodes/{node}/qemu/{vmid}/resize',
    run: ofMachine,
    may: onGuest('VM.Config.Disk'),
    rules: { ...shared, disk: text({ pattern: drives }), skiplock: flag },
  },
];
