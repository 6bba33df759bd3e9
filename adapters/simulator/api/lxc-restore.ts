import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import { requireAllChunks } from '../cluster/backups.ts';
import { identityAfterRestore, setIdentity } from '../cluster/identity.ts';
import type { SimulatedGuest, SimulatedVolume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { thinPoolAdvice } from '../cluster/thin-pools.ts';
import { runsPve93 } from '../cluster/versions.ts';
import {
  type ApiRoute,
  badParameters,
  guestKindLabel,
  hasPrivilege,
  isParamOn,
  permissionDenied,
  type RouteCall,
  recordEffect,
  requireGuestOnNode,
  requirePrivileges,
  requireQuorumToWrite,
  serverError,
  taskSpec,
} from './call.ts';
import { volidIn } from './formats.ts';
import {
  allocateContainerVolume,
  type DiskRequest,
  NOT_CONTAINER_SETTINGS,
  parseDiskRequest,
  requireConfigRights,
  startContainerCreation,
  storedConfigValue,
  storedNetworkLine,
} from './lxc-create.ts';
import { containerCreateRules } from './lxc-rules.ts';
import { beforeCreation } from './next-id.ts';
import { startGuestAsCaller } from './power.ts';
import { diskBytesInOptions, openArchive, requireArchiveAccess, requireRestoredBridges } from './restore-archive.ts';
import { unpackInto } from './unpacking.ts';

/**
 * POST /nodes/N/lxc with `restore=1` restores a container from a backup: as a new one, or with `force=1` over the
 * old one.
 */

/** The container that `force=1` overwrites. Any other guest with this vmid is an error. */
function containerToOverwrite(call: RouteCall, vmid: number): SimulatedGuest | undefined {
  const existing = call.world.state.guests.get(vmid);
  if (!existing) return undefined;
  if (!isParamOn(call, 'force') || existing.kind !== 'lxc' || existing.node !== call.node.name)
    throw serverError(`${guestKindLabel(existing.kind)} ${vmid} already exists on node '${existing.node}'`);
  if (existing.running) throw serverError(`can't overwrite running container`);
  if (existing.config.protection === 1) throw serverError(`unable to restore CT ${vmid} - protection mode enabled`);
  return requireGuestOnNode(call, 'lxc');
}

function checkStorage(call: RouteCall): void {
  const id = call.params.storage ?? 'local';
  const storage = call.state.storages.get(id);
  if (!storage) throw serverError(`storage '${id}' does not exist`);
  if (!/rootdir|ct-vol/.test(storage.content.join()))
    throw badParameters({ storage: `storage '${id}' does not support container directories` });
  requirePrivileges(call, `/storage/${id}`, 'Datastore.AllocateSpace');
}

function restoreContainer(call: RouteCall): string {
  const vmid = Number(call.params.vmid);
  const archive = call.params.ostemplate ?? '';
  requireQuorumToWrite(call);
  const old = containerToOverwrite(call, vmid);
  if (!hasPrivilege(call, `/vms/${vmid}`, 'VM.Allocate') && !(old && hasPrivilege(call, `/vms/${vmid}`, 'VM.Backup')))
    throw permissionDenied();
  const keys = Object.keys(call.params).filter((key) => !NOT_CONTAINER_SETTINGS.has(key));
  requireConfigRights(call, keys, call.params.pool);
  requireArchiveAccess(call, archive);
  checkStorage(call);
  const guest: SimulatedGuest = old ?? {
    vmid,
    kind: 'lxc',
    node: call.node.name,
    config: {},
    running: false,
    snapshots: [],
    template: false,
  };
  guest.lock = 'create';
  if (!old) beforeCreation(call, vmid);
  call.state.guests.set(vmid, guest);
  return call.tasks.start(taskSpec(call, 'vzrestore', vmid), async (run) => {
    try {
      await restoreFromArchive(call, guest, archive, run);
    } catch (error) {
      // An old container that still has its configuration was not touched, and stays.
      if (old && Object.keys(guest.config).length > 0) guest.lock = undefined;
      else {
        call.world.reports.afterFailedRestore(guest);
        call.state.guests.delete(vmid);
        call.state.firewalls.delete(vmid);
      }
      throw new Error(`unable to restore CT ${vmid} - ${(error as Error).message}`);
    }

    if (call.params.pool !== undefined) call.state.pools.get(call.params.pool)?.vms.push(guest.vmid);
    recordEffect(call, 'restore', vmid, { node: guest.node });
    if (isParamOn(call, 'start')) await startGuestAsCaller(call, guest, run);
  });
}

/** The old disks and snapshots are deleted before the archive is unpacked, so a damaged archive leaves nothing. */
async function restoreFromArchive(
  call: RouteCall,
  guest: SimulatedGuest,
  archive: string,
  run: TaskRun,
): Promise<void> {
  const { world } = call;
  run.log(`recovering backed-up configuration from '${archive}'`);
  await run.pass(0.1, 'locked');
  const { backup, config: archived } = openArchive(call, guest, archive);
  const identity = identityAfterRestore(call, guest, archived);
  requireRestoredBridges(call, archived);
  const isPrivileged = guest.config.rootfs !== undefined && !Number(guest.config.unprivileged);
  if (archived['unprivileged'] !== '1' && !isPrivileged && !hasPrivilege(call, '/', 'Sys.Modify'))
    throw new Error('Permission check failed (/, Sys.Modify)');
  const allocated: SimulatedVolume[] = [];
  const allocate = (disk: DiskRequest) => {
    try {
      return allocateContainerVolume(call, guest.vmid, disk);
    } catch (error) {
      for (const { volid, node } of allocated) world.dropVolume(volid, node);
      // Before pve-container 6.1.24, the old disks stay on the storage, but the configuration is deleted (source).
      if (!runsPve93(call.node)) guest.config = {};
      throw error;
    }
  };
  const diskLines = disksToRestore(call, archived).map((disk) => {
    const volume = allocate(disk);
    allocated.push(volume);
    for (const advice of thinPoolAdvice(call.state.storages.get(volume.storage), volume.volid)) run.log(advice);
    return [disk.key, [volume.volid, ...disk.options, `size=${disk.gib}G`].join(',')] as const;
  });
  const oldVolids = Object.values(guest.config).map(volidIn);
  for (const volid of oldVolids) if (volid.includes(':')) world.dropVolume(volid, guest.node);
  Object.assign(guest, { config: {}, snapshots: [], parent: undefined, onDisk: undefined });
  try {
    // Where the old disk was missing, the new one got its name, and has just been deleted in its place.
    const deleted = allocated.find((volume) => !world.volumes.includes(volume));
    if (deleted) throw new Error(`volume '${deleted.volid}' does not exist`);
    run.log(`restoring '${archive}' now..`);
    const storage = call.state.storages.get(backup.storage);
    run.log(`extracting archive '${storage?.path ?? ''}/dump/${archive.split('/').at(-1)}'`);
    await unpackInto(call, allocated[0], backup, run, 0.6);
    requireAllChunks(backup, run);
  } catch (error) {
    for (const { volid, node } of allocated) world.dropVolume(volid, node);
    throw error;
  }
  const [root] = allocated;
  run.log(`Total bytes read: ${root?.used ?? 0} (${Math.round((root?.used ?? 0) / MIB)}MiB, 237MiB/s)`);
  run.log('merging backed-up and given configuration..');
  world.reports.beforeChange(guest);
  const settings = mergeConfig(call, isRoot(call) ? archived : withoutRawLines(archived, run));
  const bindMounts = isRoot(call) ? Object.entries(archived).filter(isBindMount) : [];
  guest.config = { ...settings, ...Object.fromEntries([...bindMounts, ...diskLines]) };
  setIdentity(world, guest, identity);
  world.data.restore(backup, guest);
  call.disks.restore(backup, guest);
  if (backup.firewall !== undefined) call.state.firewalls.set(guest.vmid, backup.firewall);
  guest.lock = undefined;
  await run.pass(0.2, 'complete');
}

/**
 * Only root@pam gets raw `lxc.` lines back, and a token never counts as root@pam. The lines of the runtime's
 * environment are kept, like any other setting.
 */
function withoutRawLines({ lxc = '', ...settings }: Record<string, string>, run: TaskRun): Record<string, string> {
  const lines = lxc.split('\n').filter(Boolean);
  const kept = lines.filter((line) => line.startsWith('lxc.environment.runtime'));
  const skipped = lines.filter((line) => !kept.includes(line)).map((line) => line.replace(/(:|\s*=)\s*/, ': '));
  if (skipped.length > 0) {
    const separator = '-'.repeat(32);
    run.warn(['skipping custom lxc options, restore manually as root:', separator, ...skipped, separator].join('\n'));
  }
  if (kept.length === 0) return settings;
  return { ...settings, lxc: kept.join('\n') };
}

const isRoot = ({ caller }: RouteCall): boolean => caller.full === 'root@pam';

const isBindMount = ([key, value]: readonly [string, string]): boolean => /^mp\d+$/.test(key) && value.startsWith('/');

/** The disks that the call gives, or else those of the backup. Only root can restore a bind mount. */
function disksToRestore(call: RouteCall, archived: Record<string, string>): readonly DiskRequest[] {
  const isDisk = ([key]: readonly [string, string]) => /^(rootfs|mp\d+)$/.test(key);
  const given = Object.entries(call.params).filter(isDisk);
  if (given.length > 0) return given.map(([key, text]) => parseDiskRequest(call, key, text));
  return Object.entries(archived)
    .filter((entry) => isDisk(entry) && !(isRoot(call) && isBindMount(entry)))
    .map(([key, value]) => {
      if (value.startsWith('/')) throw new Error(`restoring '${key}' to bind mount is only possible for root`);
      const options = value.split(',').slice(1);
      const size = diskBytesInOptions(options) / GIB;
      return parseDiskRequest(call, key, [`${call.params.storage ?? 'local'}:${size}`, ...options].join(','));
    });
}

/**
 * The parameters win over the backup. With `unique=1`, though, the network cards are those of the backup with new
 * MACs. Without it, the copy has the MAC of the original unless another is given.
 */
function mergeConfig(call: RouteCall, archived: Record<string, string>): SimulatedGuest['config'] {
  const notRestored = /^(digest|lock|parent|template|unused\d+|rootfs|mp\d+)$/;
  const kept = Object.entries(archived).filter(([key]) => !notRestored.test(key));
  const given = Object.entries(call.params).filter(([key]) => !NOT_CONTAINER_SETTINGS.has(key));
  const config = Object.fromEntries([...kept, ...given].map(([key, value]) => [key, storedConfigValue(key, value)]));
  if (!isParamOn(call, 'unique')) return config;
  const cards = kept.filter(([key]) => /^net\d+$/.test(key));
  for (const [key, value] of cards) config[key] = storedNetworkLine(value.replace(/,?hwaddr=[^,]+/, ''));
  return config;
}

export const containerCreateRoutes: ApiRoute[] = [
  {
    method: 'POST',
    path: '/nodes/{node}/lxc',
    rules: containerCreateRules,
    run: (call) => (isParamOn(call, 'restore') ? restoreContainer(call) : startContainerCreation(call)),
  },
];
