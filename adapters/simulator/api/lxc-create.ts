import { randomBytes, randomUUID } from 'node:crypto';
import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import { setIdentity } from '../cluster/identity.ts';
import type { SimulatedGuest, SimulatedStorage, SimulatedVolume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { systemOfTemplate, warnWithoutNesting } from '../cluster/template-system.ts';
import { requireRoomToAllocate } from '../cluster/thick-lvm.ts';
import {
  badParameters,
  guestKindLabel,
  hasParam,
  hasPrivilege,
  isParamOn,
  permissionDenied,
  type RouteCall,
  recordEffect,
  requireAnyPrivilege,
  requirePrivileges,
  requireQuorumToWrite,
  requireStorageOnNode,
  serverError,
  taskSpec,
} from './call.ts';
import { splitList } from './formats.ts';
import { networkRule, privilegeForSetting } from './lxc-rules.ts';
import { requireBridgeUse } from './networks.ts';
import { beforeCreation } from './next-id.ts';
import { parseProperties } from './param-rules.ts';
import { startGuestAsCaller } from './power.ts';
import { requireRightsForFirstTags } from './tags.ts';

/**
 * POST /nodes/N/lxc: a new container from a template. Restores and updates share its handling of settings and disks.
 */

/** An unpacked Debian takes this much space. */
const UNPACKED_BYTES = 640 * MIB;

/** These parameters steer the call, and are not written into the configuration. */
export const NOT_CONTAINER_SETTINGS = new Set([
  'node',
  'vmid',
  'ostemplate',
  'password',
  'pool',
  'restore',
  'force',
  'unique',
  'ssh-public-keys',
  'start',
  'storage',
  'bwlimit',
  'ha-managed',
  'ignore-unpack-errors',
  'delete',
  'digest',
  'revert',
]);

const NUMERIC_KEY =
  /^(balloon|numa|sockets|cores|memory|swap|onboot|protection|unprivileged|console|tty|template|debug)$/;

export const randomMacAddress = (): string =>
  ['BC', '24', '11', ...[...randomBytes(3)].map((byte) => byte.toString(16).padStart(2, '0').toUpperCase())].join(':');

/** Proxmox writes a network card back with the keys in its own order, and adds a MAC and a type. */
export function storedNetworkLine(value: string, currentMac?: string): string {
  const given = parseProperties(networkRule, value) as Record<string, string>;
  const { name, bridge, ...rest }: Record<string, string> = {
    type: 'veth',
    hwaddr: currentMac ?? randomMacAddress(),
    ...given,
  };
  const pairs = [['name', name]];
  if (bridge !== undefined) pairs.push(['bridge', bridge]);
  pairs.push(...Object.entries(rest).sort(([a], [b]) => (a < b ? -1 : 1)));
  return pairs.map((pair) => pair.join('=')).join(',');
}

/** A value as Proxmox stores it: notes get a final line feed, tags are lower-cased, and numbers become numbers. */
export function storedConfigValue(key: string, value: string, before?: string | number): string | number {
  if (key === 'description') return value.endsWith('\n') ? value : `${value}\n`;
  if (key === 'tags') return [...new Set(splitList(value.toLowerCase()))].join(';');
  if (/^net\d+$/.test(key)) return storedNetworkLine(value, /hwaddr=([^,]+)/.exec(String(before ?? ''))?.[1]);
  if (key === 'cpuunits') return Math.min(Number(value), 10_000);
  return NUMERIC_KEY.test(key) ? Number(value) : value;
}

/** Checks each configuration key against its privilege; a pool's rights count for a guest made into it. */
export function requireConfigRights(call: RouteCall, keys: string[], pool?: string): void {
  const guestPath = `/vms/${call.params.vmid}`;
  for (const key of keys) {
    const priv = privilegeForSetting(key);
    if (key === 'features') requireFeatureRights(call, guestPath, pool);
    else if (key === 'hookscript' || /^dev\d+$/.test(key))
      throw permissionDenied(`configuring ${key} is only allowed for root@pam`);
    else if (key === 'unprivileged' && call.world.pve === '9.2' && !isParamOn(call, 'unprivileged'))
      requirePrivileges(call, '/', 'Sys.Modify');
    else requireOnGuestOrPool(call, guestPath, pool, priv);
    if (/^net\d+$/.test(key)) requireBridgeUse(call, call.params[key] ?? '');
  }
}

function requireOnGuestOrPool(call: RouteCall, guestPath: string, pool: string | undefined, priv: string): void {
  if (pool !== undefined && hasPrivilege(call, `/pool/${pool}`, priv)) return;
  requirePrivileges(call, guestPath, priv);
}

/** Proxmox checks who asks, and no privilege: not even root's own tokens may set anything but nesting. */
function requireFeatureRights(call: RouteCall, guestPath: string, pool: string | undefined): void {
  const beyondNesting = splitList(call.params.features ?? '').filter((part) => !part.startsWith('nesting='));
  if (beyondNesting.length > 0 && call.caller.full !== 'root@pam') {
    throw permissionDenied('changing feature flags (except nesting) is only allowed for root@pam');
  }
  requireOnGuestOrPool(call, guestPath, pool, 'VM.Allocate');
}

/** A disk to allocate. In `local-zfs:16,mp=/data` the size is a number of GiB without a unit. */
export interface DiskRequest {
  key: string;
  storage: SimulatedStorage;
  gib: number;
  options: string[];
}

export function parseDiskRequest(call: RouteCall, key: string, text: string): DiskRequest {
  const [volume = '', ...options] = text.replace(/^volume=/, '').split(',');
  const isSize = (part: string) => /^\d+(?:\.\d+)?$/.test(part);
  const volumeWithStorage = isSize(volume) ? `${call.params.storage ?? 'local'}:${volume}` : volume;
  const [id = '', size = ''] = volumeWithStorage.split(/:(.*)/);
  const storage = requireStorageOnNode(call, id);
  if (!/rootdir|ct-vol/.test(storage.content.join()))
    throw badParameters({ storage: `storage '${id}' does not support container directories` });
  requirePrivileges(call, `/storage/${id}`, 'Datastore.AllocateSpace');
  if (!isSize(size)) {
    if (storage.type === 'zfspool') throw serverError(`unable to parse zfs volume name '${size}'`);
    throw serverError(`unable to parse volume ID '${id}:${size}'`);
  }
  return { key, storage, gib: Number(size), options: options.filter((part) => !part.startsWith('size=')) };
}

/** `rootfs` comes first, because Proxmox numbers the volumes in this order. Bind mounts are for root@pam only. */
function requestedDisks(call: RouteCall): DiskRequest[] {
  const mounts = Object.keys(call.params).filter((key) => /^mp\d+$/.test(key));
  if (mounts.length > 0 && !hasParam(call, 'rootfs'))
    throw serverError(`mount points configured, but 'rootfs' not set - aborting`);
  const disks = [parseDiskRequest(call, 'rootfs', call.params.rootfs ?? '4')];
  for (const key of mounts.sort()) {
    const text = call.params[key] as string;
    if (/^(?:volume=)?\//.test(text)) throw serverError('Only root can pass arbitrary filesystem paths.');
    disks.push(parseDiskRequest(call, key, text));
  }
  return disks;
}

function checkTemplateAccess(call: RouteCall): void {
  const volid = call.params.ostemplate ?? '';
  const storage = /^([a-z][a-z0-9\-_.]*[a-z0-9]):vztmpl\/[^/\s]+$/i.exec(volid)?.[1];
  if (storage === undefined) throw serverError('Only root can pass arbitrary filesystem paths.');
  if (!call.state.storages.has(storage)) throw serverError(`storage '${storage}' does not exist`);
  requireAnyPrivilege(call, `/storage/${storage}`, 'Datastore.AllocateSpace', 'Datastore.Audit');
}

/** The call itself checks the rights and the vmid, and takes the lock. The rest happens, and fails, in the task. */
export function startContainerCreation(call: RouteCall): string {
  const vmid = Number(call.params.vmid);
  const pool = call.params.pool;
  const existing = call.world.state.guests.get(vmid);
  requireQuorumToWrite(call);
  if (call.world.pve === '9.2' && call.params.unprivileged === '0') requirePrivileges(call, '/', 'Sys.Modify');
  if (isParamOn(call, 'ha-managed')) requirePrivileges(call, '/', 'Sys.Console');
  if (existing) throw serverError(`${guestKindLabel(existing.kind)} ${vmid} already exists on node '${existing.node}'`);
  checkSshKeys(call.params['ssh-public-keys']);
  if (pool !== undefined && !call.state.pools.has(pool)) throw permissionDenied(`pool '${pool}' does not exist`);
  const allowed =
    hasPrivilege(call, `/vms/${vmid}`, 'VM.Allocate') ||
    (pool !== undefined && hasPrivilege(call, `/pool/${pool}`, 'VM.Allocate'));
  if (!allowed) throw permissionDenied();
  const keys = Object.keys(call.params).filter((key) => !NOT_CONTAINER_SETTINGS.has(key));
  const keysBesideRootfs = keys.filter((key) => key !== 'rootfs');
  requireConfigRights(call, keysBesideRootfs, pool);
  if (hasParam(call, 'rootfs')) requireConfigRights(call, ['rootfs'], pool);
  requireRightsForFirstTags(call);
  checkTemplateAccess(call);
  const disks = requestedDisks(call);

  const guest: SimulatedGuest = {
    vmid,
    kind: 'lxc',
    node: call.node.name,
    config: {},
    lock: 'create',
    running: false,
    snapshots: [],
    template: false,
  };
  beforeCreation(call, vmid);
  call.state.guests.set(vmid, guest);
  setIdentity(call.world, guest);
  const upid = call.tasks.start(taskSpec(call, 'vzcreate', vmid), (run) =>
    buildContainer(call, guest, keys, disks, run),
  );
  recordEffect(call, 'create', vmid, { upid });
  return upid;
}

function checkSshKeys(keys: string | undefined): void {
  const hasInvalidKey = (keys ?? '')
    .split('\n')
    .filter((line) => line.trim() !== '')
    .some(
      (line) => !/^(?:\S+\s+)?(?:ssh-(?:rsa|ed25519|dss)|ecdsa-sha2-\S+|sk-\S+)\s+[A-Za-z0-9+/=]+(?:\s.*)?$/.test(line),
    );
  if (hasInvalidKey) throw serverError('SSH public key validation error');
}

/** As measured, the configuration first holds only the lock. It is whole and unlocked while the task still runs. */
async function buildContainer(
  call: RouteCall,
  guest: SimulatedGuest,
  keys: string[],
  disks: DiskRequest[],
  run: TaskRun,
): Promise<void> {
  const { world, state } = call;
  const volumes: SimulatedVolume[] = [];
  try {
    await run.pass(0.1, 'locked');
    const template = call.params.ostemplate as string;
    const hasTemplate = world.volumes.some(
      ({ volid, node }) => volid === template && (node === undefined || node === guest.node),
    );
    if (!hasTemplate) throw new Error(`volume '${template}' does not exist`);
    for (const disk of disks) volumes.push(allocateContainerVolume(call, guest.vmid, disk));
    await run.pass(0.25, 'unpacking');
    unpackTemplate(call, volumes[0] as SimulatedVolume, (disks[0] as DiskRequest).storage, template, run);
    if (!world.quorate(guest.node))
      throw new Error(
        `unable to open file '/etc/pve/nodes/${guest.node}/lxc/${guest.vmid}.conf.tmp.${call.tasks.nextPid()}' - Permission denied`,
      );
    world.reports.beforeChange(guest);
    const { arch, ostype, systemd } = systemOfTemplate(template);
    guest.systemd = systemd;
    guest.config = { ...guest.config, arch, ostype, ...initialConfig(call, keys, disks, volumes) };
    guest.lock = undefined;
    await run.pass(0.65, 'complete');
    run.log(`Detected container architecture: ${arch}`);
    warnWithoutNesting(world, guest, run);
    if (call.params.pool !== undefined) state.pools.get(call.params.pool)?.vms.push(guest.vmid);
  } catch (error) {
    // Without quorum /etc/pve is read-only: the locked configuration stays behind.
    if (world.quorate(guest.node)) state.guests.delete(guest.vmid);
    for (const volume of volumes) world.dropVolume(volume.volid, volume.node);
    throw new Error(`unable to create CT ${guest.vmid} - ${(error as Error).message}`);
  }
  if (isParamOn(call, 'ha-managed'))
    state.ha.resources.set(`ct:${guest.vmid}`, {
      sid: `ct:${guest.vmid}`,
      type: 'ct',
      state: isParamOn(call, 'start') ? 'started' : 'stopped',
    });
  if (isParamOn(call, 'start')) await startGuestAsCaller(call, guest, run);
}

function volumeName({ id, type }: SimulatedStorage, vmid: number, disk: number): { volid: string; format: string } {
  if (type === 'zfspool') return { volid: `${id}:subvol-${vmid}-disk-${disk}`, format: 'subvol' };
  if (['rbd', 'lvm', 'lvmthin'].includes(type)) return { volid: `${id}:vm-${vmid}-disk-${disk}`, format: 'raw' };
  return { volid: `${id}:${vmid}/vm-${vmid}-disk-${disk}.raw`, format: 'raw' };
}

export function allocateContainerVolume(
  call: RouteCall,
  vmid: number,
  { storage, gib: size }: DiskRequest,
): SimulatedVolume {
  requireRoomToAllocate(call.world, call.node.name, storage, size * GIB);
  let disk = 0;
  const taken = new Set(call.world.volumesOn(call.node.name, storage.id).map((each) => each.volid));
  while (taken.has(volumeName(storage, vmid, disk).volid)) disk++;
  const volume: SimulatedVolume = {
    ...volumeName(storage, vmid, disk),
    storage: storage.id,
    node: storage.shared ? undefined : call.node.name,
    vmid,
    content: 'rootdir',
    size: Math.round(size * GIB),
    used: 0,
    made: randomUUID(),
    ctime: nowInSeconds(call.world.clock),
  };
  call.world.volumes.push(volume);
  return volume;
}

function unpackTemplate(
  call: RouteCall,
  volume: SimulatedVolume,
  storage: SimulatedStorage,
  template: string,
  run: TaskRun,
): void {
  const file = template.split('/')[1] as string;
  run.log(`extracting archive '${storage.path ?? '/var/lib/vz'}/template/cache/${file}'`);
  const free = storage.total - call.world.used(call.node.name, storage);
  if (free < UNPACKED_BYTES || volume.size < UNPACKED_BYTES) {
    const reason = storage.type === 'zfspool' ? 'Disk quota exceeded' : 'No space left on device';
    run.log(`tar: ./usr/lib/x86_64-linux-gnu/libicudata.so.76.1: Cannot write: ${reason}`);
    run.log('tar: Exiting with failure status due to previous errors');
    throw new Error(
      `command 'lxc-usernsexec -m u:0:100000:65536 -m g:0:100000:65536 -- tar xpf - --zstd --totals' failed: exit code 2`,
    );
  }
  volume.used = UNPACKED_BYTES;
  run.log(`Total bytes read: ${UNPACKED_BYTES} (${UNPACKED_BYTES / MIB}MiB, 237MiB/s)`);
}

function initialConfig(
  call: RouteCall,
  keys: string[],
  disks: DiskRequest[],
  volumes: SimulatedVolume[],
): SimulatedGuest['config'] {
  const given = Object.fromEntries(keys.map((key) => [key, storedConfigValue(key, call.params[key] as string)]));
  const mounts = disks.map(({ key, options, gib: size }, index) => [
    key,
    [volumes[index]?.volid, ...[...options, `size=${size}G`].sort()].join(','),
  ]);
  const isUnprivileged = hasParam(call, 'unprivileged') ? isParamOn(call, 'unprivileged') : call.world.pve === '9.2';
  const config: SimulatedGuest['config'] = {
    hostname: `CT${call.params.vmid}`,
    memory: 512,
    swap: 512,
    ...given,
    ...Object.fromEntries(mounts),
  };
  if (isUnprivileged) config.unprivileged = 1;
  else delete config.unprivileged;
  return config;
}
