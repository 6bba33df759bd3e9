import { genericContentType } from '../../../src/core/pve/content-types.ts';
import { BACKUP_IS_LOCKED, endDueVerification, lacksManifest } from '../cluster/backups.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import type { SimulatedStorage, SimulatedVolume } from '../cluster/state.ts';
import { hasNewestRules, runsPve93 } from '../cluster/versions.ts';
import { digestOf } from '../cluster/world.ts';
import { datasetOf } from '../cluster/zfs.ts';
import {
  ApiError,
  type ApiRoute,
  type ApiRow,
  hasPrivilege,
  type RouteCall,
  requireAnyPrivilege,
  requirePrivileges,
  requireStorageOnNode,
  serverError,
} from './call.ts';
import { splitList } from './formats.ts';
import {
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRule,
  textParam,
  vmidParam,
} from './param-rules.ts';
import { IMPORTED_BYTES } from './qemu-create.ts';

const maySeeStorage = (call: RouteCall, id: string) =>
  hasPrivilege(call, `/storage/${id}`, 'Datastore.Audit') ||
  hasPrivilege(call, `/storage/${id}`, 'Datastore.AllocateSpace');

function usageRow(call: RouteCall, storage: SimulatedStorage) {
  const settings = { type: storage.type, content: storage.content.join(','), shared: Number(storage.shared) };
  if (storage.isDisabled) return { ...settings, active: 0, enabled: 0, total: 0, used: 0, avail: 0 };
  if (storage.offline || call.world.listingError(call.node.name, storage.id))
    return { ...settings, active: 0, enabled: 1, total: 0, used: 0, avail: 0 };
  const used = call.world.thinPools.reportedUse(call.node.name, storage);
  const avail = storage.hasThinPool ? storage.total - used : call.world.available(call.node.name, storage);
  return { ...settings, active: 1, enabled: 1, total: storage.total, used, avail };
}

function matchesFilters(
  storage: SimulatedStorage,
  { storage: id, content, target, enabled }: RouteCall['params'],
): boolean {
  if (enabled === '1' && storage.isDisabled) return false;
  if (id !== undefined && storage.id !== id) return false;
  const allowed = [...storage.content, ...storage.content.map(genericContentType)];
  if (content !== undefined && !splitList(content).some((type) => allowed.includes(type))) return false;
  return target === undefined || !storage.nodes || storage.nodes.includes(target);
}

function listStorages(call: RouteCall): ApiRow[] {
  const storages = call.world
    .storagesOf(call.node.name, call.state)
    .filter((storage) => maySeeStorage(call, storage.id) && matchesFilters(storage, call.params));
  return storages.map((storage) => {
    const row = usageRow(call, storage);
    const usedFraction = row.total > 0 ? row.used / row.total : 0;
    return { storage: storage.id, ...row, used_fraction: usedFraction };
  });
}

function requestedStorage(call: RouteCall): SimulatedStorage {
  const storage = requireStorageOnNode(call, call.params.storage as string);
  if (storage.isDisabled) throw serverError(`storage '${storage.id}' is disabled`);
  return storage;
}

/**
 * A backup or a disk needs rights on its guest, and a snippet the right to manage the storage. Lists leave out what the caller
 * may not read.
 */
function mayReadVolume(call: RouteCall, storage: SimulatedStorage, volume: SimulatedVolume): boolean {
  if (hasPrivilege(call, `/storage/${storage.id}`, 'Datastore.Allocate')) return true;
  if (volume.content === 'snippets') return false;
  if (volume.content === 'backup') {
    const mayWrite = hasPrivilege(call, `/storage/${storage.id}`, 'Datastore.AllocateSpace');
    return volume.vmid !== undefined && hasPrivilege(call, `/vms/${volume.vmid}`, 'VM.Backup') && mayWrite;
  }
  const isDisk = volume.content === 'images' || volume.content === 'rootdir';
  if (isDisk && !hasPrivilege(call, `/vms/${volume.vmid ?? ''}`, 'VM.Config.Disk')) return false;
  return hasPrivilege(call, `/storage/${storage.id}`, 'Datastore.Audit');
}

const VTYPES: Readonly<Record<string, string>> = { images: 'vm-vol', rootdir: 'ct-vol' };

function listContent(call: RouteCall): unknown[] {
  const storage = requestedStorage(call);
  if (storage.offline) throw serverError(`storage '${storage.id}' is not online`);
  const poolError = call.world.listingError(call.node.name, storage.id);
  if (poolError) throw serverError(poolError);
  call.node.reimportAt?.delete(storage.id);
  return call.world
    .volumesOn(call.node.name, storage.id)
    .filter((volume) => call.params.content === undefined || volume.content === call.params.content)
    .filter((volume) => call.params.vmid === undefined || volume.vmid === Number(call.params.vmid))
    .filter((volume) => mayReadVolume(call, storage, volume))
    .map((volume) => endDueVerification(volume, nowInSeconds(call.world.clock)))
    .map((volume) => ({ ...volumeRow(volume), vtype: runsPve93(call.node) ? VTYPES[volume.content] : undefined }));
}

function volumeRow(volume: SimulatedVolume): ApiRow {
  const { volid, content, format, size, ctime, vmid } = volume;
  const row: ApiRow = { volid, content, format, size, ctime, vmid };
  // Only storages of files say how much of a disk is written.
  if (content === 'images' && /\.(raw|qcow2)$/.test(volid)) row.used = volume.used;
  if (content === 'backup') row.subtype = /-lxc-|backup\/ct\//.test(volid) ? 'lxc' : 'qemu';
  // A Backup Server gives no size for an unfinished backup, and Proxmox VE puts 1 in its place.
  if (lacksManifest(volume)) return { ...row, size: 1 };
  Object.assign(row, { notes: volume.notes, verification: volume.verification, encrypted: volume.keyFingerprint });
  if (volume.protected) row.protected = 1;
  return row;
}

const STANDARD_BACKUP_NAME = /:backup\/(vzdump-(lxc|qemu)-\d+-\d{4}(_\d\d){2}-\d\d(_\d\d){2}\.|(ct|vm)\/)/;

/** The preview of pruning names every backup to whoever may audit the storage. A renamed one has its vmid as text. */
function previewPruning(call: RouteCall): ApiRow[] {
  const storage = requestedStorage(call);
  if (!storage.content.includes('backup')) throw serverError(`storage '${storage.id}' does not support backups`);
  if (call.params['prune-backups'] !== 'keep-all=1') throw new ApiError(501, 'Only keep-all=1 is implemented');
  if (storage.offline) throw serverError(`storage '${storage.id}' is not online`);
  return call.world
    .volumesOn(call.node.name, storage.id)
    .filter(({ content }) => content === 'backup')
    .map((volume) => {
      const { volid, ctime, vmid, subtype } = volumeRow(volume);
      const row = { volid, ctime, vmid, type: subtype, mark: 'keep' };
      if (!STANDARD_BACKUP_NAME.test(volume.volid))
        Object.assign(row, { vmid: volume.vmid?.toString(), mark: 'renamed' });
      return volume.protected ? { ...row, mark: 'protected' } : row;
    });
}

/** A caller who may back up a guest may change and delete its backups. */
function requestedBackup(call: RouteCall) {
  const storage = requestedStorage(call);
  const { volume: volumeName = '' } = call.params;
  const volid = volumeName.startsWith(`${storage.id}:`) ? volumeName : `${storage.id}:${volumeName}`;
  const owner = /:backup\/(?:vzdump-(?:lxc|qemu)-|(?:ct|vm)\/)(\d+)/.exec(volid)?.[1];
  if (owner === undefined) throw new ApiError(501, 'Changing other volumes than backups is not implemented');
  requirePrivileges(call, `/storage/${storage.id}`, 'Datastore.AllocateSpace');
  requirePrivileges(call, `/vms/${owner}`, 'VM.Backup');
  return { storage, volid, owner };
}

function updateBackup(call: RouteCall): null {
  const { storage, volid } = requestedBackup(call);
  const volume = call.world.volumesOn(call.node.name, storage.id).find((each) => each.volid === volid);
  if (!volume) throw serverError(`volume '${volid}' does not exist`);
  volume.notes = call.params['notes'] ?? volume.notes;
  if (call.params.protected === undefined) return null;
  if (endDueVerification(volume, nowInSeconds(call.world.clock)).verifying) throw serverError(BACKUP_IS_LOCKED);
  volume.protected = call.params.protected === '1';
  return null;
}

/** Only the task looks whether the file is there or protected. */
function deleteBackup(call: RouteCall): string {
  const { storage, volid, owner } = requestedBackup(call);
  const { caller, node: here, tasks, world } = call;
  return tasks.start({ node: here.name, type: 'imgdel', id: `${owner}@${storage.id}`, caller }, async (run) => {
    await run.pass(0.5, 'delete');
    const volume = world.volumesOn(here.name, storage.id).find((each) => each.volid === volid);
    if (volume?.protected)
      throw new Error(`cannot remove protected volume '${volid.slice(storage.id.length + 1)}' on '${storage.id}'`);
    world.removeBackup(volid, here.name);
    run.log(`Removed volume '${volid}'`);
  });
}

function describeImage(call: RouteCall): ApiRow {
  const storage = requestedStorage(call);
  const { volume: volid = '' } = call.params;
  if (!volid.includes(':import/')) throw new ApiError(501, 'Describing other volumes than images is not implemented');
  const image = call.world.volumesOn(call.node.name, storage.id).find((volume) => volume.volid === volid);
  if (!image) throw serverError(`volume_size_info on '${volid}' failed - no format`);
  const path = `${storage.path}/${volid.slice(storage.id.length + 1)}`;
  return { format: image.format, path, size: IMPORTED_BYTES, used: image.used };
}

function listStorageConfig(call: RouteCall): ApiRow[] {
  const storages = [...call.state.storages.values()];
  const digest = digestOf(storages);
  return storages.filter((storage) => maySeeStorage(call, storage.id)).map((storage) => configRow(storage, digest));
}

function configRow(storage: SimulatedStorage, digest: string): ApiRow {
  const row: ApiRow = { storage: storage.id, type: storage.type, content: storage.content.join(','), digest };
  if (storage.path) row.path = storage.path;
  if (storage.type === 'zfspool') row.pool = datasetOf(storage);
  if (storage.type === 'rbd') row.pool = 'vms';
  if (storage.hasThinPool) Object.assign(row, { vgname: 'pve', thinpool: 'data' });
  Object.assign(row, storage.place);
  if (storage.shared) row.shared = 1;
  if (storage.isDisabled) row.disable = 1;
  if (storage.nodes) row.nodes = storage.nodes.join(',');
  return row;
}

const ids = { node: nodeParam, storage: formatParam('pve-storage-id') };
const requireStorageAudit = (call: RouteCall) =>
  requireAnyPrivilege(call, `/storage/${call.params.storage}`, 'Datastore.Audit', 'Datastore.AllocateSpace');
const STORAGE_TYPES = [
  'btrfs',
  'cephfs',
  'cifs',
  'dir',
  'esxi',
  'glusterfs',
  'iscsi',
  'iscsidirect',
  'lvm',
  'lvmthin',
  'nfs',
  'pbs',
  'rbd',
  'zfs',
  'zfspool',
];
const storageType: ParamRule = {
  type: 'string',
  optional: true,
  valuesIn: { '8.4': STORAGE_TYPES, '9.2': STORAGE_TYPES.filter((each) => each !== 'glusterfs') },
};

export const storageRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/nodes/{node}/storage',
    run: listStorages,
    rules: {
      node: nodeParam,
      content: optionalParam(formatParam('pve-storage-content-list')),
      storage: optionalParam(formatParam('pve-storage-id')),
      target: optionalParam(nodeParam),
      enabled: flagParam,
      format: flagParam,
    },
  },
  {
    method: 'GET',
    path: '/nodes/{node}/storage/{storage}/content',
    run: listContent,
    checkRights: requireStorageAudit,
    rules: { ...ids, content: optionalParam(formatParam('pve-storage-content')), vmid: optionalParam(vmidParam) },
  },
  {
    method: 'GET',
    path: '/nodes/{node}/storage/{storage}/prunebackups',
    run: previewPruning,
    checkRights: (call) =>
      hasNewestRules(call.world, call.node)
        ? requirePrivileges(call, `/storage/${call.params.storage ?? ''}`, 'Datastore.Allocate')
        : requireStorageAudit(call),
    rules: { ...ids, 'prune-backups': optionalParam(formatParam('prune-backups')) },
  },
  {
    method: 'GET',
    path: '/nodes/{node}/storage/{storage}/content/{volume}',
    run: describeImage,
    checkRights: requireStorageAudit,
    rules: { node: nodeParam, storage: optionalParam(formatParam('pve-storage-id')), volume: textParam() },
  },
  {
    method: 'PUT',
    path: '/nodes/{node}/storage/{storage}/content/{volume}',
    run: updateBackup,
    rules: {
      node: nodeParam,
      storage: optionalParam(formatParam('pve-storage-id')),
      volume: textParam(),
      notes: optionalParam(textParam()),
      protected: flagParam,
    },
  },
  {
    method: 'DELETE',
    path: '/nodes/{node}/storage/{storage}/content/{volume}',
    run: deleteBackup,
    rules: {
      node: nodeParam,
      storage: optionalParam(formatParam('pve-storage-id')),
      volume: textParam(),
      delay: optionalParam(integerParam(1, 30)),
    },
  },
  {
    method: 'GET',
    path: '/nodes/{node}/storage/{storage}/status',
    rules: ids,
    run: (call) => usageRow(call, requestedStorage(call)),
    checkRights: requireStorageAudit,
  },
  { method: 'GET', path: '/storage', rules: { type: storageType }, run: listStorageConfig },
];
