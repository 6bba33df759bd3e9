import { nowInSeconds } from '../cluster/clock.ts';
import { beginFreeze, thawAfterSnapshot } from '../cluster/guest-agents.ts';
import { identityIn, noteConfigWrite, setIdentity } from '../cluster/identity.ts';
import { replicatableVolumes, replicationStateOn } from '../cluster/replication.ts';
import type { SimulatedGuest, SimulatedReplicationJob, SimulatedSnapshot } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { requireRoomToAllocate } from '../cluster/thick-lvm.ts';
import type { SimulatedDisk } from '../disks/index.ts';
import { guestKindLabel, isParamOn, type RouteCall, recordEffect } from './call.ts';
import { volidIn } from './formats.ts';

/**
 * The work of the snapshot tasks, in the order of PVE::AbstractConfig. A create that fails in an ordinary way cleans
 * up. One that is killed leaves its lock, and so does any delete or rollback that fails on its way.
 */

const EXTENT_BYTES = 4 * 2 ** 20;

const snapshotStorages = new Set(['zfspool', 'btrfs', 'rbd', 'lvmthin']);

const isUnused = (key: string): boolean => /^unused\d+$/.test(key);

/** Every disk with its key and volume. CD drives do not count. */
function disksOf(guest: Pick<SimulatedGuest, 'config'>): (readonly [key: string, volid: string])[] {
  return Object.entries(guest.config)
    .filter(
      ([key, value]) => /^(rootfs|(mp|scsi|virtio|sata|ide)\d+|efidisk0)$/.test(key) && !/media=cdrom/.test(`${value}`),
    )
    .map(([key, value]) => [key, volidIn(value)] as const);
}

const storageType = (call: RouteCall, volid: string): string | undefined =>
  call.state.storages.get(volid.split(':')[0] ?? '')?.type;

/**
 * Every disk must support snapshots. vzdump sets `onlyBackedUp`, since it asks only about the mount points that it
 * takes.
 */
export const canSnapshot = (call: RouteCall, guest: SimulatedGuest, onlyBackedUp = false): boolean =>
  disksOf(guest)
    .filter(([key]) => !onlyBackedUp || !key.startsWith('mp') || /(?:^|,)backup=1/.test(String(guest.config[key])))
    .every(([, volid]) => volid.endsWith('.qcow2') || snapshotStorages.has(storageType(call, volid) ?? ''));

function zfsDisks(call: RouteCall, guest: Pick<SimulatedGuest, 'config'>): string[] {
  const volids = disksOf(guest).map(([, volid]) => volid);
  return volids.filter((volid) => storageType(call, volid) === 'zfspool');
}

/** After a failover, the config may have a snapshot that was never sent to this node. */
function findDiskWithout(call: RouteCall, guest: SimulatedGuest, snapshot: SimulatedSnapshot): string | undefined {
  const holding = call.disks.ofGuest(guest).filter((disk) => disk.snapshot(snapshot.name));
  return zfsDisks(call, snapshot).find((volid) => !holding.some(({ volume }) => volume.volid === volid));
}

/** The memory is saved in a volume of its own, beside the first disk. */
function saveMemory({ world }: RouteCall, guest: SimulatedGuest, { name, config, snaptime }: SimulatedSnapshot): void {
  const disk = world.volumeOn(guest.node, disksOf(guest)[0]?.[1] ?? '');
  if (!disk) return;
  const volid = `${disk.storage}:vm-${guest.vmid}-state-${name}`;
  world.volumes.push({ ...disk, volid, used: 0, ctime: snaptime, sent: undefined });
  config['vmstate'] = volid;
}

function requireSnapshot(guest: SimulatedGuest, name: string): SimulatedSnapshot {
  const snapshot = guest.snapshots.find((each) => each.name === name);
  if (!snapshot) throw new Error(`snapshot '${name}' does not exist`);
  return snapshot;
}

function checkLock(guest: SimulatedGuest): void {
  if (guest.lock !== undefined) throw new Error(`${guestKindLabel(guest.kind)} is locked (${guest.lock})`);
}

function recordSnapshotEffect(call: RouteCall, kind: string, guest: SimulatedGuest, name: string, run: TaskRun): void {
  recordEffect(call, kind, `${guest.vmid}/${name}`, { node: guest.node, upid: run.upid });
}

function requireRoomForSnapshot({ world, state }: RouteCall, guest: SimulatedGuest): void {
  const volumes = disksOf(guest).flatMap(([, volid]) => world.volumeOn(guest.node, volid) ?? []);
  for (const storage of state.storages.values()) {
    const bytes = volumes.reduce((sum, volume) => sum + (volume.storage === storage.id ? volume.size : 0), 0);
    requireRoomToAllocate(world, guest.node, storage, bytes);
  }
}

export async function createSnapshot(
  call: RouteCall,
  guest: SimulatedGuest,
  name: string,
  run: TaskRun,
): Promise<void> {
  await run.pass(0.1, 'working');
  if (guest.template) throw new Error(`you can't take a snapshot if it's a template`);
  checkLock(guest);
  if (guest.snapshots.some((each) => each.name === name)) throw new Error(`snapshot name '${name}' already used`);
  if (!canSnapshot(call, guest)) throw new Error('snapshot feature is not available');
  call.world.thinPools.assertRoomForSnapshot(guest, name);
  let { description = '' } = call.params;
  if (description !== '' && !description.endsWith('\n')) description += '\n';
  const snapshot: SimulatedSnapshot = {
    name,
    description,
    snaptime: nowInSeconds(call.world.clock),
    snapstate: 'prepare',
    config: { ...Object.fromEntries(Object.entries(guest.config).filter(([key]) => !isUnused(key))), description },
  };
  if (guest.parent !== undefined) snapshot.parent = guest.parent;
  if (isParamOn(call, 'vmstate') && guest.running) snapshot.vmstate = true;
  guest.lock = 'snapshot';
  noteConfigWrite(call.world, guest);
  guest.snapshots.push(snapshot);
  if (!snapshot.vmstate) beginFreeze(call.world, guest);
  try {
    if (guest.kind === 'qemu')
      for (const [key, volid] of disksOf(guest)) run.log(`snapshotting 'drive-${key}' (${volid})`);
    await run.pass(0.4, 'prepared');
    if (!snapshot.vmstate) thawAfterSnapshot(guest, run);
    requireRoomForSnapshot(call, guest);
  } catch (error) {
    guest.snapshots = guest.snapshots.filter((each) => each !== snapshot);
    guest.lock = undefined;
    throw error;
  }
  call.world.data.takeSnapshot(guest, name);
  if (snapshot.vmstate) saveMemory(call, guest, snapshot);
  snapshot.snapstate = undefined;
  guest.lock = undefined;
  guest.parent = name;
  recordSnapshotEffect(call, 'snapshot', guest, name, run);
  await run.pass(0.1, 'committed');
}

const replicationJobsOf = (call: RouteCall, guest: SimulatedGuest): SimulatedReplicationJob[] =>
  [...call.state.jobs.values()].filter((job) => job.guest === guest.vmid && !job.removeJob);

/** Replication holds the same lock while it runs; Proxmox waits ten seconds for it. */
async function waitForReplication(
  call: RouteCall,
  guest: SimulatedGuest,
  run: TaskRun,
  complaint: string,
): Promise<void> {
  const isReplicating = () =>
    replicationJobsOf(call, guest).some((job) => replicationStateOn(call.node, job.id).runningSince !== undefined);
  if (!isReplicating()) return;
  await run.pass(2, 'waiting');
  if (isReplicating()) throw new Error(complaint);
}

/** A job without a snapshot of its own on the disk may need this one as the base of its next run. */
function checkNotReplicationBase(call: RouteCall, guest: SimulatedGuest, name: string): void {
  if (replicationJobsOf(call, guest).length === 0 || replicatableVolumes(call.world, call.state, guest).length === 0)
    return;
  for (const job of replicationJobsOf(call, guest)) {
    const { lastSync, lostBase } = replicationStateOn(call.node, job.id);
    const hasBase = lastSync > 0 || call.disks.ofGuest(guest).some((disk) => disk.hasSnapshotOfJob(job.id));
    if (!hasBase || lostBase)
      throw new Error(`snapshot '${name}' needed by replication job '${job.id}' - run replication first`);
  }
}

export async function deleteSnapshot(
  call: RouteCall,
  guest: SimulatedGuest,
  name: string,
  run: TaskRun,
): Promise<void> {
  await run.pass(0.1, 'working');
  const force = call.params.force === '1';
  if (!force)
    await waitForReplication(call, guest, run, 'Failed to obtain guest migration lock - replication running?');
  const snapshot = requireSnapshot(guest, name);
  if (!force) checkNotReplicationBase(call, guest, name);
  checkLock(guest);
  guest.lock = 'snapshot-delete';
  snapshot.snapstate = 'delete';
  await run.pass(0.4, 'deleting');
  if (findDiskWithout(call, guest, snapshot)) {
    const complaint = 'zfs error: could not find any snapshots to destroy; check snapshot names.';
    if (!force) throw new Error(complaint);
    run.log(complaint);
  }
  if (snapshot.vmstate) call.world.dropVolume(String(snapshot.config['vmstate']), guest.node);
  guest.snapshots = guest.snapshots.filter((each) => each !== snapshot);
  call.world.data.deleteSnapshot(guest, snapshot);
  for (const disk of call.disks.ofGuest(guest)) disk.drop((each) => each.name === name);
  for (const each of guest.snapshots) if (each.parent === name) each.parent = snapshot.parent;
  if (guest.parent === name) guest.parent = snapshot.parent;
  guest.lock = undefined;
  recordSnapshotEffect(call, 'snapshot.delete', guest, name, run);
}

/**
 * ZFS can roll back only to the newest snapshot. Newer snapshots of replication are removed first, and any other
 * newer one prevents the rollback.
 */
function prepareZfsRollback(call: RouteCall, guest: SimulatedGuest, wanted: SimulatedSnapshot, run: TaskRun): void {
  const volumes = zfsDisks(call, wanted);
  if (volumes.length === 0) return;
  const disks = call.disks.ofGuest(guest).filter(({ volume }) => volumes.includes(volume.volid));
  const lacking = !wanted.snapstate && findDiskWithout(call, guest, wanted);
  if (lacking) {
    // Proxmox deletes the snapshots of replication before it notices (recorded on 9.2).
    for (const disk of disks) disk.drop(({ by }) => by === 'job');
    for (const { id } of replicationJobsOf(call, guest))
      call.node.replication.set(id, { ...replicationStateOn(call.node, id), lostBase: true });
    throw new Error(`can't rollback, snapshot '${wanted.name}' does not exist on '${lacking}'`);
  }
  const newestOn = ({ snapshots }: SimulatedDisk) => snapshots.findLast(({ by }) => by !== 'job')?.name;
  if (disks.some((disk) => disk.snapshot(wanted.name) && newestOn(disk) !== wanted.name))
    throw new Error(`can't rollback, '${wanted.name}' is not most recent snapshot on '${volumes[0]}'`);
  let removed = false;
  for (const job of replicationJobsOf(call, guest)) {
    const state = replicationStateOn(call.node, job.id);
    if (state.lastSync < wanted.snaptime || state.lostBase) continue;
    for (const volid of volumes)
      run.log(`WARN: removing replication snapshot '${volid}@__replicate_${job.id}_${state.lastSync}__'`);
    state.lostBase = true;
    removed = true;
  }
  if (removed) run.log(`WARN: you shouldn't remove '${wanted.name}' before running the next replication!`);
}

/** A volume chain has no branches, on any type of storage (pve-storage 9.1, source). */
function checkNewestInChain({ state }: RouteCall, guest: SimulatedGuest, wanted: SimulatedSnapshot): void {
  const newer = guest.snapshots.slice(guest.snapshots.indexOf(wanted) + 1).flatMap(disksOf);
  for (const [, volid] of disksOf(wanted)) {
    if (!newer.some(([, other]) => other === volid)) continue;
    const [id = '', name] = volid.split(':');
    if (volid.endsWith('.qcow2') && Number(state.storages.get(id)?.place?.['snapshot-as-volume-chain']))
      throw new Error(`can't rollback, '${wanted.name}' is not most recent snapshot on '${name}'`);
  }
}

/**
 * With `saferemove`, the present volume of a chain keeps its room until another task has wiped it. If the new one does
 * not fit beside it, the VM is left without that disk (recorded on 9.2).
 */
function renewChainVolumes(call: RouteCall, guest: SimulatedGuest, wanted: SimulatedSnapshot, run: TaskRun): void {
  const { world, state } = call;
  const beingWiped = new Map<string, number>();
  for (const [, volid] of disksOf(wanted)) {
    const [id = '', name] = volid.split(':');
    const storage = state.storages.get(id);
    if (storage?.type !== 'lvm' || !Number(storage.place?.['saferemove'])) continue;
    const volume = world.volumeOn(guest.node, volid);
    const group = storage.place?.['vgname'] ?? id;
    if (!volume) throw new Error(`qemu-img: Could not open '/dev/${group}/${name}': No such file or directory`);
    run.log(`  Renamed "${name}" to "del-${name}" in volume group "${group}"`);
    const free = Math.floor(world.available(guest.node, storage) / EXTENT_BYTES) - (beingWiped.get(id) ?? 0);
    // The metadata of qcow2 takes one more extent.
    const needed = Math.ceil(volume.size / EXTENT_BYTES) + 1;
    beingWiped.set(id, (beingWiped.get(id) ?? 0) + needed);
    if (needed <= free) continue;
    world.dropVolume(volid, guest.node);
    throw new Error(
      `can't allocate new volume ${name}: lvcreate '${group}/${name}' error:   Volume group "${group}" has insufficient free space (${free} extents): ${needed} required.`,
    );
  }
}

export async function rollBackToSnapshot(
  call: RouteCall,
  guest: SimulatedGuest,
  name: string,
  run: TaskRun,
): Promise<void> {
  await run.pass(0.1, 'working');
  const lockFile = `/var/lock/pve-manager/pve-migrate-${guest.vmid}`;
  await waitForReplication(call, guest, run, `can't lock file '${lockFile}' - got timeout`);
  const wanted = requireSnapshot(guest, name);
  if (guest.template) throw new Error(`you can't rollback if vm is a template`);
  checkNewestInChain(call, guest, wanted);
  prepareZfsRollback(call, guest, wanted, run);
  if (wanted.snapstate) throw new Error(`unable to rollback to incomplete snapshot (snapstate = ${wanted.snapstate})`);
  checkLock(guest);
  call.world.reports.beforeChange(guest);
  call.world.halt(guest);
  guest.lock = 'rollback';
  await run.pass(0.4, 'rolling back');
  renewChainVolumes(call, guest, wanted, run);
  // The current description and unused disks are kept.
  const kept = Object.entries(guest.config).filter(([key]) => key === 'description' || isUnused(key));
  const { description: _description, vmstate: _vmstate, ...before } = wanted.config;
  call.world.reports.beforeChange(guest);
  const identity = identityIn(guest.config);
  guest.config = { ...before, ...Object.fromEntries(kept) };
  setIdentity(call.world, guest, identity);
  delete guest.pending;
  guest.parent = name;
  guest.lock = undefined;
  call.world.data.rollBack(guest, name);
  for (const listener of call.world.onRollback) listener(guest, name);
  recordSnapshotEffect(call, 'rollback', guest, name, run);
  if (call.params.start !== '1' && !wanted.vmstate) return;
  guest.running = true;
  guest.pid = call.tasks.nextPid();
  guest.startedAt = call.world.clock.now();
}
