import { randomUUID } from 'node:crypto';
import { isCdDrive } from '../../../src/core/pve/guest-config.ts';
import { isCloudInitDrive } from '../../../src/core/pve/volumes.ts';
import { requireAllChunks } from '../cluster/backups.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import { cloudInitDriveOf, generateCloudInitDrive } from '../cluster/cloud-init-drive.ts';
import { identityAfterRestore, setIdentity } from '../cluster/identity.ts';
import { hostDevicesOf } from '../cluster/start-requirements.ts';
import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { requireRoomToAllocate } from '../cluster/thick-lvm.ts';
import { thinPoolAdvice } from '../cluster/thin-pools.ts';
import {
  type ApiRoute,
  badParameters,
  guestKindLabel,
  hasParam,
  hasPrivilege,
  isParamOn,
  permissionDenied,
  type RouteCall,
  recordEffect,
  requirePrivileges,
  requireQuorumToWrite,
  serverError,
  taskSpec,
} from './call.ts';
import { volidIn } from './formats.ts';
import { randomMacAddress, storedConfigValue } from './lxc-create.ts';
import { beforeCreation } from './next-id.ts';
import {
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  textParam,
  vmidParam,
} from './param-rules.ts';
import { startGuestAsCaller } from './power.ts';
import { startVmCreation } from './qemu-create.ts';
import { cloudInitRules, hardwareRules } from './qemu-settings.ts';
import {
  diskBytesInOptions,
  findArchive,
  openArchive,
  requireArchiveAccess,
  requireRestoredBridges,
} from './restore-archive.ts';
import { requireRightsForFirstTags } from './tags.ts';
import { unpackInto } from './unpacking.ts';

/** POST /nodes/N/qemu with `archive` restores a VM from a backup (qemu-server 9.1, source). */

const rules: ParamRules = {
  node: nodeParam,
  vmid: vmidParam,
  archive: optionalParam(textParam({ maxLength: 255 })),
  force: flagParam,
  unique: flagParam,
  start: flagParam,
  storage: optionalParam(formatParam('pve-storage-id')),
  pool: optionalParam(formatParam('pve-poolid')),
  bwlimit: optionalParam(integerParam(0)),
  name: optionalParam(formatParam('dns-name')),
  description: optionalParam(textParam({ maxLength: 8192 })),
  ...cloudInitRules,
  ...hardwareRules,
  'scsi[n]': optionalParam(textParam()),
  'virtio[n]': optionalParam(textParam()),
  onboot: flagParam,
  protection: flagParam,
  tags: optionalParam(formatParam('pve-tag-list')),
};

const NOT_SETTINGS = new Set(['node', 'vmid', 'archive', 'force', 'unique', 'start', 'storage', 'pool', 'bwlimit']);
const DISK_KEY = /^(ide|sata|scsi|virtio|efidisk|tpmstate)\d+$/;

function createOrRestoreVm(call: RouteCall): string {
  const { archive, pool, storage } = call.params;
  const id = Number(call.params.vmid);
  requireRightsForFirstTags(call);
  if (archive === undefined) return startVmCreation(call);
  requireQuorumToWrite(call);
  if (storage !== undefined) requirePrivileges(call, `/storage/${storage}`, 'Datastore.AllocateSpace');
  const mayAllocateInPool = pool !== undefined && hasPrivilege(call, `/pool/${pool}`, 'VM.Allocate');
  if (!hasPrivilege(call, `/vms/${id}`, 'VM.Allocate') && !mayAllocateInPool) throw permissionDenied();
  const drive = Object.keys(call.params).find((key) => DISK_KEY.test(key));
  if (drive) throw badParameters({ [drive]: `option conflicts with option 'archive'` });
  requireArchiveAccess(call, archive);
  findArchive(call, archive, call.node.name);
  if (hasParam(call, 'net0')) requirePrivileges(call, `/vms/${id}`, 'VM.Config.Network');
  if (hasParam(call, 'onboot') || hasParam(call, 'description'))
    requirePrivileges(call, `/vms/${id}`, 'VM.Config.Options');
  const errorPrefix = `unable to restore VM ${id} -`;
  const existing = call.state.guests.get(id);
  if (existing && (!isParamOn(call, 'force') || existing.kind !== 'qemu' || existing.node !== call.node.name))
    throw serverError(
      `${errorPrefix} ${guestKindLabel(existing.kind)} ${id} already exists on node '${existing.node}'`,
    );
  const guest: SimulatedGuest = existing ?? {
    vmid: id,
    kind: 'qemu',
    node: call.node.name,
    config: {},
    lock: 'create',
    running: false,
    snapshots: [],
    template: false,
  };
  guest.lock = 'create';
  if (!existing) beforeCreation(call, id);
  call.state.guests.set(id, guest);
  return call.tasks.start(taskSpec(call, 'qmrestore', id), (run) => restoreFromArchive(call, guest, archive, run));
}

/** A restore that fails leaves a configuration without disks, lock and notes. */
async function restoreFromArchive(
  call: RouteCall,
  guest: SimulatedGuest,
  archive: string,
  run: TaskRun,
): Promise<void> {
  const { params, world } = call;
  const allocated: SimulatedVolume[] = [];
  try {
    await run.pass(0.1, 'locked');
    if (guest.config.protection === 1) throw new Error(`unable to restore VM ${guest.vmid} - protection mode enabled`);
    if (guest.running) throw new Error(`unable to restore VM ${guest.vmid} - vm is running`);
    const { backup, config: archived } = openArchive(call, guest, archive);
    const identity = identityAfterRestore(call, guest, archived);
    requireRestoredBridges(call, archived);
    requireDeviceRights(call, { ...guest, config: archived });
    const archivedDisks = Object.entries(archived).filter(
      ([key, value]) => DISK_KEY.test(key) && !/media=cdrom|backup=0/.test(value),
    );
    // Only disks that the backup holds are deleted; others stay, and are unused after the rescan that ends a restore.
    const unusedVolids: string[] = [];
    const oldDrive = cloudInitDriveOf(guest);
    if (oldDrive) world.dropVolume(oldDrive, guest.node);
    for (const [key, value] of Object.entries(guest.config)) {
      if (!(DISK_KEY.test(key) || /^unused\d+$/.test(key)) || String(value).includes('media=cdrom')) continue;
      const isInBackup = archivedDisks.some(([archivedKey]) => archivedKey === key);
      if (isInBackup) world.dropVolume(volidIn(value), guest.node);
      else unusedVolids.push(volidIn(value));
    }
    Object.assign(guest, {
      config: { memory: 128 },
      lock: undefined,
      snapshots: [],
      parent: undefined,
      onDisk: undefined,
    });
    // The firewall file is replaced first, and stays so if the restore fails (recorded on Proxmox VE 9.2).
    if (backup.firewall !== undefined) call.state.firewalls.set(guest.vmid, backup.firewall);
    const diskLines = restoreCloudInitDrive(call, guest, archived, allocated);
    for (const [key, line] of archivedDisks) {
      const [oldVolid = '', ...options] = line.split(',');
      const volume = allocateDisk(call, guest, oldVolid, diskBytesInOptions(options));
      allocated.push(volume);
      for (const advice of thinPoolAdvice(call.state.storages.get(volume.storage), volume.volid)) run.log(advice);
      diskLines[key] = [volume.volid, ...options].join(',');
    }
    run.log(`restore vma archive: vma extract -v -r /var/tmp/vzdumptmp1.fifo ${archive}`);
    const root = allocated.find(({ volid }) => !isCloudInitDrive(volid));
    await unpackInto(call, root, backup, run, 0.7);
    requireAllChunks(backup, run);
    call.world.reports.beforeChange(guest);
    guest.config = { ...mergeConfig(call, archived), ...diskLines };
    setIdentity(world, guest, identity);
    world.data.restore(backup, guest);
    rescan(call, guest, unusedVolids, run);
    await run.pass(0.2, 'complete');
  } catch (error) {
    for (const { volid, node } of allocated) world.dropVolume(volid, node);
    guest.lock = undefined;
    world.reports.afterFailedRestore(guest);
    run.log(
      `error before or during data restore, some or all disks were not completely restored. VM ${guest.vmid} state is NOT cleaned up.`,
    );
    throw error;
  }
  if (params.pool !== undefined) call.state.pools.get(params.pool)?.vms.push(guest.vmid);
  recordEffect(call, 'restore', guest.vmid, { node: guest.node });
  if (isParamOn(call, 'start')) await startGuestAsCaller(call, guest, run);
}

/**
 * Every disk with the VM's number, on any storage of the node that answers, is entered as unused, even if another guest
 * uses it (recorded on Proxmox VE 9.2).
 */
function rescan({ world }: RouteCall, guest: SimulatedGuest, ofOldConfig: readonly string[], run: TaskRun): void {
  run.log('rescan volumes...');
  const referenced = new Set(Object.values(guest.config).map(volidIn));
  const onStorages = world
    .storagesOf(guest.node)
    .filter(({ offline, isDisabled }) => !offline && !isDisabled)
    .flatMap(({ id }) => world.volumesOn(guest.node, id))
    .filter(({ vmid, content, volid }) => vmid === guest.vmid && content === 'images' && !volid.includes('-state-'))
    .map(({ volid }) => volid);
  const unreferenced = new Set([...ofOldConfig, ...onStorages]).difference(referenced);
  for (const [index, volid] of [...unreferenced].entries()) {
    run.log(`VM ${guest.vmid} add unreferenced volume '${volid}' as 'unused${index}' to config`);
    guest.config[`unused${index}`] = volid;
  }
}

const MAPPING_KINDS: Readonly<Record<string, string>> = { hostpci: 'pci', usb: 'usb', virtiofs: 'dir' };

function requireDeviceRights(call: RouteCall, archived: SimulatedGuest): void {
  if (call.caller.full === 'root@pam') return;
  for (const { key, mapping } of hostDevicesOf(archived)) {
    const kind = MAPPING_KINDS[key.replace(/\d+$/, '')];
    if (kind === undefined) continue;
    if (mapping === undefined) {
      const adjective = kind === 'usb' ? 'real' : 'non-mapped';
      throw new Error(`only root can set '${key}' config for ${adjective} devices`);
    }
    requirePrivileges(call, `/mapping/${kind}/${mapping}`, 'Mapping.Use');
  }
}

/** The drive has a fixed name, so one that is on the storage already fails the restore (recorded on Proxmox VE 9.2). */
function restoreCloudInitDrive(
  { params, world }: RouteCall,
  guest: SimulatedGuest,
  archived: Record<string, string>,
  allocated: SimulatedVolume[],
): Record<string, string> {
  const isDrive = ([key, line]: [string, string]) => DISK_KEY.test(key) && isCloudInitDrive(volidIn(line));
  const [key, line] = Object.entries(archived).find(isDrive) ?? [];
  if (!key || !line) return {};
  const volid = `${params.storage ?? line.split(':')[0]}:vm-${guest.vmid}-cloudinit`;
  if (world.volumeOn(guest.node, volid)) throw new Error(`volume '${volid}' already exists`);
  const config = { [key]: line.replace(volidIn(line), volid) };
  generateCloudInitDrive(world, { ...guest, config });
  const drive = world.volumeOn(guest.node, volid);
  if (drive) allocated.push(drive);
  return config;
}

/** Without the parameter `storage`, a disk goes to the storage that it was backed up from. */
function allocateDisk(call: RouteCall, guest: SimulatedGuest, oldVolid: string, size: number): SimulatedVolume {
  const id = call.params.storage ?? oldVolid.split(':')[0] ?? 'local';
  const storage = call.state.storages.get(id);
  if (!storage?.content.some((kind) => /images|vm-vol/.test(kind)))
    throw new Error(`Content type 'images' is not available on storage '${id}'`);
  requireRoomToAllocate(call.world, guest.node, storage, size);
  const taken = new Set(call.world.volumesOn(guest.node, id).map(({ volid }) => volid));
  let index = 0;
  while (taken.has(`${id}:vm-${guest.vmid}-disk-${index}`)) index++;
  const volume: SimulatedVolume = {
    volid: `${id}:vm-${guest.vmid}-disk-${index}`,
    storage: id,
    vmid: guest.vmid,
    content: 'images',
    format: 'raw',
    used: 0,
    made: randomUUID(),
    size,
    ctime: nowInSeconds(call.world.clock),
  };
  if (!storage.shared) volume.node = guest.node;
  call.world.volumes.push(volume);
  return volume;
}

const isNetworkCard = (key: string) => /^net\d+$/.test(key);
const withNewMac = (line: string) => line.replace(/^(\w+)(=[0-9A-Fa-f:]{17})?(?=,|$)/, `$1=${randomMacAddress()}`);

/** The parameters win over the backup, and for a VM also over `unique=1`, which makes new MACs and a new UUID. */
function mergeConfig(call: RouteCall, archived: Record<string, string>): SimulatedGuest['config'] {
  const isUnique = isParamOn(call, 'unique');
  const config: SimulatedGuest['config'] = {};
  for (const [key, value] of Object.entries(archived)) {
    if (/^(digest|lock|parent|unused\d+)$/.test(key)) continue;
    // A CD drive comes back as it was, whether its image still exists or not.
    if (DISK_KEY.test(key) && !isCdDrive(key, value)) continue;
    if (isNetworkCard(key)) config[key] = isUnique ? withNewMac(value) : value;
    else config[key] = storedConfigValue(key, value);
  }
  for (const [key, value] of Object.entries(call.params)) {
    if (NOT_SETTINGS.has(key)) continue;
    // A MAC address that is sent stays (recorded on Proxmox VE 9.2).
    if (isNetworkCard(key)) config[key] = /=(\w\w:){5}\w\w/.test(value) ? value : withNewMac(value);
    else config[key] = storedConfigValue(key, value);
  }
  if (isUnique) config.smbios1 = `uuid=${randomUUID()}`;
  return config;
}

export const qemuRestoreRoutes: ApiRoute[] = [
  { method: 'POST', path: '/nodes/{node}/qemu', rules, run: createOrRestoreVm },
];
