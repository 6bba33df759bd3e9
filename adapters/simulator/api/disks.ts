import { randomUUID } from 'node:crypto';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import type { SimulatedGuest, SimulatedStorage, SimulatedVolume } from '../cluster/state.ts';
import { requireRoomToAllocate } from '../cluster/thick-lvm.ts';
import { hasNewestRules } from '../cluster/versions.ts';
import {
  type ApiRoute,
  badParameters,
  guestKindLabel,
  guestPrivilegeCheck,
  isParamOn,
  type RouteCall,
  recordEffect,
  requireGuestOnNode,
  requirePrivileges,
  requireQuorumToWrite,
  requireStorageOnNode,
  serverError,
  taskSpec,
} from './call.ts';
import { propertyValue, volidIn } from './formats.ts';
import { configuredDiskBytes } from './guest-rows.ts';
import { allocateContainerVolume } from './lxc-create.ts';
import {
  enumParam,
  flagParam,
  formatParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  textParam,
  vmidParam,
} from './param-rules.ts';

/** New, attached, moved and deleted disks of guests that exist (pve-container 5 and 6, qemu-server 8 and 9, source). */

const DISK_KEY = /^(mp|scsi|virtio|sata|ide)\d+$/;
const NEW_DISK = /^([^/:\s]+):(\d+(?:\.\d+)?)$/;

/** Whether a setting asks for a new volume, as `local-zfs:50` does. */
export const asksForNewDisk = (key: string, line = ''): boolean => DISK_KEY.test(key) && NEW_DISK.test(volidIn(line));

function requireDiskStorage(call: RouteCall, { kind }: SimulatedGuest, id: string): SimulatedStorage {
  requirePrivileges(call, `/storage/${id}`, 'Datastore.AllocateSpace');
  const storage = requireStorageOnNode(call, id);
  if (kind === 'qemu' && !/images|vm-vol/.test(storage.content.join()))
    throw badParameters({ storage: `storage '${id}' does not support vm images` });
  if (kind === 'lxc' && !/rootdir|ct-vol/.test(storage.content.join()))
    throw serverError(`storage '${id}' does not allow content type 'rootdir' (Container)`);
  return storage;
}

function allocateVolume(
  call: RouteCall,
  guest: SimulatedGuest,
  storage: SimulatedStorage,
  gib: number,
  format = 'raw',
) {
  const { vmid } = guest;
  if (guest.kind === 'lxc') return allocateContainerVolume(call, vmid, { key: '', storage, gib, options: [] });
  requireRoomToAllocate(call.world, guest.node, storage, gib * GIB);
  const isFile = ['dir', 'nfs', 'btrfs'].includes(storage.type);
  const ending = storage.type === 'lvm' && format === 'qcow2' ? '.qcow2' : '';
  const nameOf = (n: number) => (isFile ? `${vmid}/vm-${vmid}-disk-${n}.${format}` : `vm-${vmid}-disk-${n}${ending}`);
  const taken = new Set(call.world.volumesOn(guest.node, storage.id).map(({ volid }) => volid));
  let number = 0;
  while (taken.has(`${storage.id}:${nameOf(number)}`)) number++;
  const volume: SimulatedVolume = {
    volid: `${storage.id}:${nameOf(number)}`,
    format,
    storage: storage.id,
    node: storage.shared ? undefined : guest.node,
    vmid,
    content: 'images',
    size: Math.round(gib * GIB),
    used: 0,
    made: randomUUID(),
    ctime: nowInSeconds(call.world.clock),
  };
  call.world.volumes.push(volume);
  return volume;
}

function keepAsUnused({ config }: SimulatedGuest, volid: string): void {
  let index = 0;
  while (config[`unused${index}`] !== undefined) index++;
  config[`unused${index}`] = volid;
}

function assertReplicable(call: RouteCall, guest: SimulatedGuest, storage: SimulatedStorage, options: string[]): void {
  const isReplicated = [...call.state.jobs.values()].some((job) => job.guest === guest.vmid);
  if (isReplicated && !options.includes('replicate=0') && storage.type !== 'zfspool' && !storage.shared)
    throw serverError('cannot add non-replicatable volume to a replicated VM');
}

/** Makes the volume that the setting asks for. A disk that had the key becomes an unused one, so a repeat makes two. */
export function attachNewDisk(call: RouteCall, guest: SimulatedGuest, key: string): void {
  const [first = '', ...options] = String(call.params[key]).split(',');
  const [, id = '', gib = ''] = NEW_DISK.exec(volidIn(first)) ?? [];
  const storage = requireDiskStorage(call, guest, id);
  assertReplicable(call, guest, storage, options);
  const { volid } = allocateVolume(
    call,
    guest,
    storage,
    Number(gib),
    propertyValue(String(call.params[key]), 'format'),
  );
  const kept = options.filter((option) => !option.startsWith('format='));
  plugIn(call, guest, key, [volid, ...[...kept, `size=${gib}G`].sort()].join(','));
}

/** Whether a setting gives a key to a volume that the guest has as an unused disk. */
export const asksForUnusedDisk = ({ config }: SimulatedGuest, key: string, line = ''): boolean =>
  /^(rootfs|(mp|scsi|virtio|sata|ide)\d+)$/.test(key) && findUnusedKey(config, volidIn(line)) !== undefined;

const findUnusedKey = (config: SimulatedGuest['config'], volid: string): string | undefined =>
  Object.keys(config).find((key) => key.startsWith('unused') && config[key] === volid);

/** Of a root disk, Proxmox looks up neither whether it exists nor its size. */
export function attachUnusedDisk(call: RouteCall, guest: SimulatedGuest, key: string): void {
  const [volid = '', ...options] = String(call.params[key]).split(',');
  const storage = requireStorageOnNode(call, volid.replace(/:.*/, ''));
  assertReplicable(call, guest, storage, options);
  if (key !== 'rootfs') {
    const volume = call.world.volumesOn(guest.node, storage.id).find((each) => each.volid === volid);
    if (!volume) throw serverError(`volume '${volid}' does not exist`);
    if (!options.some((option) => option.startsWith('size='))) options.push(`size=${volume.size / GIB}G`);
  }
  const unusedKey = findUnusedKey(guest.config, volid);
  plugIn(call, guest, key, [volid, ...options.sort()].join(','));
  if (unusedKey !== undefined) delete guest.config[unusedKey];
}

/** A replaced disk is kept as an unused one, unless it is a root disk. */
function plugIn({ world }: RouteCall, guest: SimulatedGuest, key: string, line: string): void {
  world.data.flush(guest);
  if (guest.running && !canPlugIn(guest, key)) {
    guest.pending = { ...guest.pending, [key]: line };
    return;
  }
  const replaced = guest.config[key];
  if (replaced !== undefined && key !== 'rootfs') keepAsUnused(guest, volidIn(replaced));
  guest.config[key] = line;
}

function canPlugIn({ config, kind }: SimulatedGuest, key: string): boolean {
  if (kind === 'lxc') return config[key] === undefined;
  return /^(scsi|virtio)/.test(key) && /disk|^1$/.test(String(config.hotplug ?? 1));
}

export const isInSnapshot = ({ snapshots }: SimulatedGuest, volid: string): boolean =>
  snapshots.some(({ config }) => Object.values(config).some((line) => volidIn(line) === volid));

/** Unlike a container, a VM refuses this while a snapshot needs the disk. */
export function deleteUnusedVmDisk(call: RouteCall, guest: SimulatedGuest, key: string): void {
  const line = guest.config[key];
  if (line === undefined) return;
  const volid = volidIn(line);
  if (guest.config.protection === 1) throw serverError(`can't remove unused disk '${volid}' - protection mode enabled`);
  if (isInSnapshot(guest, volid)) throw serverError(`unable to delete '${volid}' - volume is still in use (snapshot?)`);
  call.world.dropVolume(volid, guest.node);
  delete guest.config[key];
}

function assertMovable(call: RouteCall, guest: SimulatedGuest, key: string): void {
  const { kind, lock } = guest;
  const line = guest.config[key];
  if (lock !== undefined) throw serverError(`${guestKindLabel(kind)} is locked (${lock})`);
  if (kind === 'lxc' && guest.running) throw serverError('cannot move volumes of a running container');
  if (kind === 'lxc' && guest.config.protection === 1 && hasNewestRules(call.world, call.node))
    throw serverError('cannot move volumes of a protected container - protection mode enabled');
  if (line === undefined) throw serverError(`disk '${key}' does not exist`);
  if (kind === 'qemu' && volidIn(line).startsWith(`${call.params.storage}:`))
    throw serverError("you can't move to the same storage with same format");
  if (isParamOn(call, 'delete') && isInSnapshot(guest, volidIn(line)))
    throw serverError(`you can't move a ${kind === 'lxc' ? 'volume' : 'disk'} with snapshots and delete the source`);
}

/** Replication is not asked. A container is locked meanwhile, and a VM is not. */
function moveDisk(call: RouteCall, kind: SimulatedGuest['kind']): string {
  const guest = requireGuestOnNode(call, kind);
  const key = String(kind === 'lxc' ? call.params.volume : call.params.disk);
  if (call.params.storage === undefined)
    throw badParameters({ storage: "both 'storage' and 'target-vmid' missing, either needs to be set" });
  const storage = requireDiskStorage(call, guest, call.params.storage);
  assertMovable(call, guest, key);
  requireQuorumToWrite(call);
  const line = String(guest.config[key]);
  const oldVolid = volidIn(line);
  if (kind === 'lxc') guest.lock = 'disk';
  const spec = taskSpec(call, kind === 'lxc' ? 'move_volume' : 'qmmove', guest.vmid);
  return call.tasks.start(spec, async (run) => {
    try {
      if (key === 'tpmstate0' && guest.running) throw new Error('cannot move TPM state while VM is running');
      await run.pass(0.8, 'copying');
      const old = call.world.volumesOn(guest.node, oldVolid.replace(/:.*/, '')).find(({ volid }) => volid === oldVolid);
      if (!old) throw new Error(`volume '${oldVolid}' does not exist`);
      if (old.used > storage.total - call.world.used(guest.node, storage)) throw new Error('No space left on device');
      const copy = allocateVolume(call, guest, storage, configuredDiskBytes(guest, key) / GIB, call.params.format);
      copy.used = old.used;
      call.world.data.copy(old, copy);
      guest.config[key] = line.replace(oldVolid, copy.volid);
      if (isParamOn(call, 'delete')) call.world.dropVolume(oldVolid, guest.node);
      else keepAsUnused(guest, oldVolid);
      recordEffect(call, 'config', guest.vmid, { node: guest.node, upid: run.upid });
    } finally {
      if (kind === 'lxc') guest.lock = undefined;
    }
  });
}

const moveRules: ParamRules = {
  node: nodeParam,
  vmid: vmidParam,
  storage: optionalParam(formatParam('pve-storage-id')),
  delete: flagParam,
};

export const diskRoutes: ApiRoute[] = [
  {
    method: 'POST',
    path: '/nodes/{node}/lxc/{vmid}/move_volume',
    rules: { ...moveRules, volume: textParam({ pattern: /^(?:rootfs|mp\d{1,3})$/ }) },
    checkRights: guestPrivilegeCheck('VM.Config.Disk'),
    run: (call) => moveDisk(call, 'lxc'),
  },
  {
    method: 'POST',
    path: '/nodes/{node}/qemu/{vmid}/move_disk',
    rules: {
      ...moveRules,
      format: optionalParam(enumParam('raw', 'qcow2', 'vmdk')),
      disk: textParam({ pattern: /^(?:ide|sata|scsi|virtio|efidisk|tpmstate)\d{1,2}$/ }),
    },
    checkRights: guestPrivilegeCheck('VM.Config.Disk'),
    run: (call) => moveDisk(call, 'qemu'),
  },
];
