import { randomUUID } from 'node:crypto';
import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import { beginFreeze } from '../cluster/guest-agents.ts';
import { identityIn, identityRefusal, setIdentity } from '../cluster/identity.ts';
import type { SimulatedGuest, SimulatedStorage, SimulatedVolume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { runsPve93 } from '../cluster/versions.ts';
import {
  type ApiRoute,
  badParameters,
  guestKindLabel,
  guestPrivilegeCheck,
  hasPrivilege,
  isParamOn,
  permissionDenied,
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
import { allocateContainerVolume, parseDiskRequest, randomMacAddress, storedConfigValue } from './lxc-create.ts';
import { requireBridgeUse } from './networks.ts';
import { beforeCreation } from './next-id.ts';
import { enumParam, flagParam, formatParam, nodeParam, optionalParam, textParam, vmidParam } from './param-rules.ts';
import { requireVmSettingRights, storedVmValue } from './qemu-settings.ts';
import { diskSizeText } from './resize.ts';

/** A new VM with imported disks, and a full clone of any guest (Proxmox VE 8.4 and 9.2, source). */

/** An imported disk has the size of the one in its image. */
export const IMPORTED_BYTES = 3 * GIB;
const CLOUD_INIT_BYTES = 4 * MIB;
const DRIVE_KEY = /^(ide|sata|scsi|virtio|efidisk|tpmstate)\d+$/;
const NOT_SETTINGS = new Set(['node', 'vmid', 'pool']);

/** The rights on a pool count for a VM that is made into it. */
function requireOnNewGuest(call: RouteCall, vmid: number, privilege: string): void {
  const { pool } = call.params;
  if (pool !== undefined && !call.state.pools.has(pool)) throw permissionDenied(`pool '${pool}' does not exist`);
  if (pool !== undefined && hasPrivilege(call, `/pool/${pool}`, privilege)) return;
  requirePrivileges(call, `/vms/${vmid}`, privilege);
}

function requireImageStorage(call: RouteCall, id: string): SimulatedStorage {
  const storage = requireStorageOnNode(call, id);
  requirePrivileges(call, `/storage/${id}`, 'Datastore.AllocateSpace');
  if (!/images|vm-vol/.test(storage.content.join()))
    throw badParameters({ storage: `storage '${id}' does not support vm images` });
  return storage;
}

const storageIdIn = (line: string | number): string => String(line).split(':')[0] ?? '';
const withNewMac = (line: string): string => line.replace(/(?:[0-9A-F]{2}:){5}[0-9A-F]{2}/i, randomMacAddress());
const isCloudInit = (line: string | number): boolean => /[:-]cloudinit\b/.test(volidIn(line));

function addLockedGuest(call: RouteCall, vmid: number, lock: string, kind: SimulatedGuest['kind'] = 'qemu') {
  const node = call.node.name;
  const vm: SimulatedGuest = { vmid, kind, node, config: {}, lock, running: false, snapshots: [], template: false };
  beforeCreation(call, vmid);
  call.state.guests.set(vmid, vm);
  return vm;
}

/** Allocates the next disk of the VM, or its cloud-init drive, and returns the line of the configuration. */
function allocateDrive(call: RouteCall, vmid: number, storage: SimulatedStorage, line: string, bytes: number): string {
  const { world } = call;
  const isFile = storage.path !== undefined;
  const format = call.params.format ?? propertyValue(line, 'format') ?? 'raw';
  const ending = storage.type === 'lvm' && format === 'qcow2' ? '.qcow2' : '';
  const volidOf = (name: string) =>
    `${storage.id}:${isFile ? `${vmid}/vm-${vmid}-${name}.${format}` : `vm-${vmid}-${name}${ending}`}`;
  const taken = new Set(world.volumesOn(call.node.name, storage.id).map(({ volid }) => volid));
  let index = 0;
  while (taken.has(volidOf(`disk-${index}`))) index++;
  const size = isCloudInit(line) ? CLOUD_INIT_BYTES : bytes;
  if (storage.total - world.used(call.node.name, storage) < size) throw new Error('out of space');
  const volume: SimulatedVolume = {
    volid: volidOf(isCloudInit(line) ? 'cloudinit' : `disk-${index}`),
    storage: storage.id,
    node: storage.shared ? undefined : call.node.name,
    vmid,
    content: 'images',
    format,
    size,
    used: Math.min(size, GIB),
    made: randomUUID(),
    ctime: nowInSeconds(world.clock),
  };
  world.volumes.push(volume);
  if (isCloudInit(line)) return `${volume.volid},media=cdrom`;
  const options = line.split(',').filter((part, at) => at > 0 && !/^(size|import-from|format)=/.test(part));
  return [volume.volid, ...options, `size=${diskSizeText(size)}`].join(',');
}

/** A failure removes the VM and the disks that it got. A kill leaves both, and the lock. */
async function buildOrRemove(call: RouteCall, vm: SimulatedGuest, errorPrefix: string, build: () => Promise<void>) {
  const { state, world } = call;
  const before = new Set(world.volumes);
  setIdentity(world, vm);
  const identity = identityIn(vm.config);
  try {
    await build();
  } catch (error) {
    const made = world.volumes.filter((volume) => volume.vmid === vm.vmid && !before.has(volume));
    for (const { volid, node } of made) world.dropVolume(volid, node);
    state.guests.delete(vm.vmid);
    throw new Error(`${errorPrefix} ${(error as Error).message}`);
  }
  if (vm.kind === 'qemu') Object.assign(vm.config, { smbios1: `uuid=${randomUUID()}`, vmgenid: randomUUID() });
  setIdentity(world, vm, identity);
  vm.lock = undefined;
  state.pools.get(call.params.pool ?? '')?.vms.push(vm.vmid);
}

/** POST /nodes/N/qemu without an archive. */
export function startVmCreation(call: RouteCall): string {
  const vmid = Number(call.params.vmid);
  const given = Object.entries(call.params).filter(([key]) => !NOT_SETTINGS.has(key));
  requireQuorumToWrite(call);
  requireOnNewGuest(call, vmid, 'VM.Allocate');
  for (const [key, value] of given) {
    requireVmSettingRights(call, key, (privilege) => requireOnNewGuest(call, vmid, privilege));
    if (DRIVE_KEY.test(key)) requireImageStorage(call, storageIdIn(value));
    if (value.includes('import-from=') && !volidIn(value).endsWith(':0'))
      throw badParameters({ [key]: "'import-from' requires special syntax - use <storage ID>:0,import-from=<source>" });
  }
  const errorPrefix = `unable to create VM ${vmid} -`;
  const existing = call.state.guests.get(vmid);
  if (existing)
    throw serverError(
      `${errorPrefix} ${guestKindLabel(existing.kind)} ${vmid} already exists on node '${existing.node}'`,
    );
  const vm = addLockedGuest(call, vmid, 'create');
  const upid = call.tasks.start(taskSpec(call, 'qmcreate', vmid), (run) =>
    buildOrRemove(call, vm, errorPrefix, async () => {
      await run.pass(0.1, 'locked');
      const config = given.map(([key, value]) => [
        key,
        DRIVE_KEY.test(key) ? createDrive(call, vmid, value) : storedVmValue(key, value),
      ]);
      await run.pass(0.9, 'importing');
      vm.config = Object.fromEntries(config);
    }),
  );
  recordEffect(call, 'create', vmid, { upid });
  return upid;
}

function createDrive(call: RouteCall, vmid: number, line: string): string {
  const image = propertyValue(line, 'import-from');
  if (image && !call.world.volumesOn(call.node.name, storageIdIn(image)).some(({ volid }) => volid === image))
    throw new Error(`could not get size of ${image}`);
  const bytes = image ? IMPORTED_BYTES : Number(volidIn(line).split(':')[1]) * GIB;
  return allocateDrive(call, vmid, requireStorageOnNode(call, storageIdIn(line)), line, bytes);
}

/** The task is filed under the number of the original. */
function startClone(call: RouteCall): string {
  const original = requireGuestOnNode(call, 'qemu');
  const { storage, target = call.node.name } = call.params;
  const vmid = Number(call.params.newid);
  requireOnNewGuest(call, vmid, 'VM.Allocate');
  requireQuorumToWrite(call);
  if (original.lock !== undefined) throw serverError(`VM is locked (${original.lock})`);
  if (original.template && !isParamOn(call, 'full')) throw serverError('the simulator makes only full clones');
  if (runsPve93(call.node) && !runsPve93(call.world.node(target))) throw serverError(identityRefusal(target));
  if (original.running && original.config['tpmstate0']) throw serverError('cannot clone TPM state while VM is running');
  const isElsewhere = target !== call.node.name;
  if (storage !== undefined && !requireImageStorage(call, storage).shared && isElsewhere)
    throw serverError(`can't clone to non-shared storage '${storage}'`);
  for (const [key, line] of Object.entries(original.config)) {
    if (/^net\d+$/.test(key)) requireBridgeUse(call, String(line));
    if (isElsewhere && DRIVE_KEY.test(key) && call.state.storages.get(storageIdIn(line))?.shared === false)
      throw serverError(`can't clone VM to node '${target}' (VM uses local storage)`);
  }
  if (call.state.guests.has(vmid)) throw serverError(`unable to create VM ${vmid}: config file already exists`);
  const vm = addLockedGuest(call, vmid, 'clone');
  const upid = call.tasks.start(taskSpec(call, 'qmclone', original.vmid), (run) =>
    buildOrRemove(call, vm, 'clone failed:', async () => {
      await copyVm(call, original, vm, run);
      vm.node = target;
    }),
  );
  recordEffect(call, 'create', vmid, { upid });
  return upid;
}

function copyFiles({ disks }: RouteCall, original: SimulatedGuest, copy: SimulatedGuest): void {
  if (disks.ofGuest(original).some(({ isChanged }) => isChanged)) disks.root(copy).fill(disks.root(original).live());
}

/** A clone inherits everything but its MAC addresses. Its configuration is empty until the disks are copied. */
async function copyVm(call: RouteCall, original: SimulatedGuest, vm: SimulatedGuest, run: TaskRun): Promise<void> {
  const { description, name, storage } = call.params;
  run.log(`creating a clone of VM ${original.vmid} with ID ${vm.vmid}`);
  await run.pass(0.1, 'locked');
  const config: SimulatedGuest['config'] = {};
  for (const [key, value] of Object.entries(original.config)) {
    if (/^(template|unused\d+)$/.test(key)) continue;
    const line = String(value);
    config[key] = /^net\d+$/.test(key) ? withNewMac(line) : value;
    if (!DRIVE_KEY.test(key) || (line.includes('media=cdrom') && !isCloudInit(line))) continue;
    const onStorage = requireStorageOnNode(call, storage ?? storageIdIn(line));
    config[key] = allocateDrive(call, vm.vmid, onStorage, line, configuredDiskBytes(original, key));
  }
  await run.pass(0.8, 'copying');
  config.name = name ?? `Copy-of-VM-${original.config.name ?? original.vmid}`;
  if (description !== undefined) config.description = storedConfigValue('description', description);
  vm.config = config;
  beginFreeze(call.world, original);
  call.world.data.clone(original, vm);
  copyFiles(call, original, vm);
  await run.pass(0.1, 'complete');
}

/** The copy has its settings at once, and its disks later. A kill leaves the locks of both containers. */
function startContainerClone(call: RouteCall): string {
  const original = requireGuestOnNode(call, 'lxc');
  const { description, hostname, snapname, storage } = call.params;
  const vmid = Number(call.params.newid);
  requireOnNewGuest(call, vmid, 'VM.Allocate');
  requireQuorumToWrite(call);
  if (original.lock !== undefined) throw serverError(`CT is locked (${original.lock})`);
  if (call.state.guests.has(vmid)) throw serverError(`CT ${vmid} already exists on node '${call.node.name}'`);
  const source = snapname ? original.snapshots.find(({ name }) => name === snapname) : original;
  if (!source) throw serverError(`snapshot '${snapname ?? ''}' does not exist`);
  if (original.running && !snapname)
    throw serverError('Full clone of a running container is only possible from a snapshot');
  const config: SimulatedGuest['config'] = {};
  const disks = Object.entries({ ...source.config, ...(hostname && { hostname }) }).flatMap(([key, value]) => {
    const line = String(value);
    if (/^(rootfs|mp\d+)$/.test(key)) {
      if (line.startsWith('/')) throw serverError(`unable to clone mountpoint '${key}' (type bind)`);
      const volume = `${storage ?? storageIdIn(line)}:${configuredDiskBytes(original, key) / GIB}`;
      return { ...parseDiskRequest(call, key, volume), line };
    }
    if (key.startsWith('net')) requireBridgeUse(call, line);
    if (!/^(template|unused\d+)$/.test(key)) config[key] = key.startsWith('net') ? withNewMac(line) : value;
    return [];
  });
  if (description) config.description = storedConfigValue('description', description);
  const copy = Object.assign(addLockedGuest(call, vmid, 'create', 'lxc'), { config });
  original.lock = 'disk';
  const upid = call.tasks.start(taskSpec(call, 'vzclone', original.vmid), (run) =>
    buildOrRemove(call, copy, 'clone failed:', async () => {
      for (const disk of disks)
        config[disk.key] = disk.line.replace(/^[^,]+/, allocateContainerVolume(call, vmid, disk).volid);
      await run.pass(1, 'copying');
      call.world.data.clone(original, copy, snapname);
      copyFiles(call, original, copy);
    }).finally(() => delete original.lock),
  );
  recordEffect(call, 'create', vmid, { upid });
  return upid;
}

const cloneRoute = (kind: string, run: ApiRoute['run'], rules: ApiRoute['rules']): ApiRoute => ({
  method: 'POST',
  path: `/nodes/{node}/${kind}/{vmid}/clone`,
  rules: {
    node: nodeParam,
    vmid: vmidParam,
    newid: vmidParam,
    description: optionalParam(textParam()),
    full: flagParam,
    pool: optionalParam(formatParam('pve-poolid')),
    storage: optionalParam(formatParam('pve-storage-id')),
    ...rules,
  },
  checkRights: guestPrivilegeCheck('VM.Clone'),
  run,
});

const nameParam = optionalParam(formatParam('dns-name'));
const diskFormatParam = optionalParam(enumParam('raw', 'qcow2', 'vmdk'));

export const cloneRoutes: ApiRoute[] = [
  cloneRoute('qemu', startClone, { name: nameParam, format: diskFormatParam, target: optionalParam(nodeParam) }),
  cloneRoute('lxc', startContainerClone, {
    hostname: nameParam,
    snapname: optionalParam(formatParam('pve-configid', { maxLength: 40 })),
  }),
];
