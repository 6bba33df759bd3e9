import { type PowerContext, startGuest } from '../api/power.ts';
import { nowInSeconds } from './clock.ts';
import { cloudInitDriveOf } from './cloud-init-drive.ts';
import { noteConfigWrite } from './identity.ts';
import { applyPendingSettings } from './pending-settings.ts';
import { replicatableVolumes, replicationStateOn } from './replication.ts';
import { sendVolumes } from './replication-run.ts';
import { assertGuestCanStart, hostDevicesOf, unmappedDevicesOn } from './start-requirements.ts';
import type { SimulatedGuest, SimulatedReplicationJob } from './state.ts';
import type { TaskRun } from './tasks.ts';
import { nodeLogTime } from './time-zone.ts';
import { kindLabel, type World } from './world.ts';

/** This file imitates the tasks vzmigrate and qmigrate. The guest's lock is `migrate` while its disks are copied. */

export interface MigrationOptions {
  target: string;
  /** A container is shut down, moved, and started on the target. */
  restart?: boolean;
  online?: boolean;
  /** The local disks of a VM may be copied while it runs. */
  withLocalDisks?: boolean;
}

const DISK_KEY = /^(rootfs|mp\d+|scsi\d+|virtio\d+|sata\d+|ide\d+|efidisk0|tpmstate0|unused\d+)$/;

const localDisks = (world: World, { config, vmid, node }: SimulatedGuest): string[] =>
  Object.entries(config)
    .filter(([key, value]) => DISK_KEY.test(key) && !/media=cdrom/.test(String(value)))
    .map(([, value]) => String(value).split(',')[0] ?? '')
    .filter((volid) =>
      world.volumes.some(
        (candidate) => candidate.volid === volid && candidate.node === node && candidate.vmid === vmid,
      ),
    )
    .sort();

/** The guest's config is not touched when one of these checks fails. */
function assertCanMigrate(world: World, guest: SimulatedGuest, options: MigrationOptions): void {
  const { kind, config, lock, running } = guest;
  if (lock !== undefined) throw new Error(`${kindLabel(guest)} is locked (${lock})`);
  if (kind === 'lxc' && running && options.online) throw new Error('lxc live migration is currently not implemented');
  for (const [key, value] of Object.entries(config)) {
    if (!DISK_KEY.test(key)) continue;
    const text = String(value);
    if (text.startsWith('/') && !/(?:^|,)shared=1/.test(text))
      throw new Error(`cannot migrate local ${text.startsWith('/dev/') ? 'device' : 'bind'} mount point '${key}'`);
    const storage = world.state.storages.get(text.split(':')[0] ?? '');
    if (storage?.nodes && !storage.nodes.includes(options.target))
      throw new Error(`storage '${storage.id}' is not available on node '${options.target}'`);
  }
  if (kind === 'qemu') assertDevicesCanMove(world, guest, options.target);
  if (!world.reaches(guest.node, options.target))
    throw new Error("Can't connect to destination address using public key");
  if (kind === 'qemu' && running && !options.withLocalDisks && localDisks(world, guest).length > 0)
    if (!replicationJobTo(world, guest, options.target))
      throw new Error(`can't live migrate attached local disks without with-local-disks option`);
}

function assertDevicesCanMove(world: World, guest: SimulatedGuest, target: string): void {
  const devices = hostDevicesOf(guest);
  const localDevices = devices.filter(({ mapping }) => mapping === undefined).map(({ key }) => key);
  if (localDevices.length > 0) throw new Error(`can't migrate VM which uses local devices: ${localDevices.join(', ')}`);
  const missing = unmappedDevicesOn(world, guest, target);
  if (missing.length > 0) throw new Error(`can't migrate to '${target}': missing mapped devices ${missing.join(', ')}`);
  const blocking = devices.filter(({ mapping = '' }) => !world.state.mappings.get(mapping)?.live);
  if (!guest.running || blocking.length === 0) return;
  const names = blocking.map(({ key, mapping }) => `${key}:${mapping}`).join(', ');
  throw new Error(`can't live migrate running VM which uses following mapped devices: ${names}`);
}

/**
 * Proxmox checks this only after it has shut a container down. The reason is in the log, and not in the task's error.
 */
function assertVolumesCanMove(world: World, guest: SimulatedGuest, log: (line: string) => void): void {
  for (const [key, value] of Object.entries(guest.config)) {
    const volid = String(value).split(',')[0] ?? '';
    const storage = world.state.storages.get(volid.split(':')[0] ?? '');
    if (!DISK_KEY.test(key) || !storage || storage.shared) continue;
    const owner = /(?:vm|subvol|base|basevol)-(\d+)-[^/]*$/.exec(volid)?.[1];
    const base = /(base(?:vol)?-\d+-[^/]+)\//.exec(volid)?.[1];
    const foreign = owner !== undefined && Number(owner) !== guest.vmid;
    if (!foreign && base === undefined) continue;
    const why = foreign ? `owned by other guest (owner = ${owner})` : `clone of '${base}'`;
    log(`can't migrate local volume '${volid}': ${why}`);
    throw new Error(`can't migrate ${kindLabel(guest)} - check log`);
  }
}

/** A CD counts whether it is in the drive now, or was when a snapshot was made (qemu-server 9.2, source). */
function assertMediaCanMove(world: World, guest: SimulatedGuest, log: (line: string) => void): void {
  const drives = [guest, ...guest.snapshots].flatMap(({ config }) =>
    Object.entries(config).flatMap(([key, value]) => (DISK_KEY.test(key) ? String(value).split(',', 1) : [])),
  );
  const isLocalImage = (volid: string) =>
    volid.includes(':iso/') && !world.state.storages.get(volid.split(':')[0] ?? '')?.shared;
  const medium = drives.find((volid) => volid === 'cdrom' || isLocalImage(volid));
  if (medium === undefined) return;
  log(
    medium === 'cdrom' ? "can't migrate local cdrom drive" : `can't migrate local disk '${medium}': local cdrom image`,
  );
  throw new Error("Problem found while scanning volumes - can't migrate VM - check log");
}

const replicationJobTo = (world: World, guest: SimulatedGuest, target: string): SimulatedReplicationJob | undefined =>
  [...world.state.jobs.values()].find((job) => job.guest === guest.vmid && job.target === target && !job.removeJob);

/** A node that has the replica gets only the changes. The job then reverses its direction and keeps its state. */
function replicate(
  world: World,
  guest: SimulatedGuest,
  job: SimulatedReplicationJob,
  log: (line: string) => void,
): string[] {
  const node = world.node(guest.node);
  const state = { ...replicationStateOn(node, job.id) };
  const started = Math.max(nowInSeconds(world.clock), state.lastSync + 1);
  const volumes = replicatableVolumes(world, world.state, guest);
  sendVolumes(world, job, { guest, node, state, started, volumes, log });
  for (const volid of volumes)
    for (const listener of world.onReplicated) listener(job.id, volid, node.name, job.target, started);
  node.replication.delete(job.id);
  // This is a run of the job like any other, so it ends its earlier failures too (PVE 9.2, source).
  const synced = { lastSync: started, lastTry: started, lastNode: job.target, failCount: 0, error: undefined };
  world.node(job.target).replication.set(job.id, { ...state, ...synced, runningSince: undefined });
  Object.assign(job, { source: job.target, target: node.name });
  return volumes;
}

type DiskSetting = { readonly config: SimulatedGuest['config']; readonly key: string; readonly line: string };

/** These are read before the first disk moves, since its new name may be the old one of another. */
const diskSettingsOf = (guest: SimulatedGuest): DiskSetting[] =>
  [guest, ...guest.snapshots].flatMap(({ config }) =>
    Object.entries(config).flatMap(([key, line]) => (DISK_KEY.test(key) ? { config, key, line: String(line) } : [])),
  );

/** A disk whose name is taken on the target gets the next free name; the existing disk keeps its own. */
function moveVolume(
  world: World,
  guest: SimulatedGuest,
  volid: string,
  target: string,
  settings: readonly DiskSetting[],
  log: (line: string) => void,
): void {
  const volume = world.volumes.find((candidate) => candidate.volid === volid && candidate.node === guest.node);
  if (!volume) throw new Error(`storage migration for '${volid}' failed - dataset does not exist`);
  const isTaken = (name: string) =>
    world.volumes.some((candidate) => candidate.volid === name && candidate.node === target);
  let name = volid;
  for (let number = 0; isTaken(name); number++) name = volid.replace(/-(disk-\d+|cloudinit)/, `-disk-${number}`);
  world.data.flush(guest);
  Object.assign(volume, { node: target, volid: name });
  for (const { config, key, line } of settings)
    if (line.split(',')[0] === volid) config[key] = line.replace(volid, name);
  log(`successfully imported '${name}'`);
  log(`volume '${volid}' is '${name}' on the target`);
}

/** Saved memory and the cloud-init drive move along. Since qemu-server 9.1.4, the drive is no longer renamed. */
function otherLocalVolumes(world: World, guest: SimulatedGuest, target: string): string[] {
  const isLocal = (volid: string) => world.volumeOn(guest.node, volid)?.node !== undefined;
  const drive = cloudInitDriveOf(guest) ?? '';
  if (isLocal(drive) && world.volumeOn(target, drive) && world.pve !== '8.4')
    throw new Error(`volume 'rpool/data/${drive.split(':')[1]}' already exists`);
  return [drive, ...guest.snapshots.map(({ config }) => String(config['vmstate']))].filter(isLocal);
}

export async function migrateGuest(
  context: PowerContext,
  guest: SimulatedGuest,
  options: MigrationOptions,
  run: TaskRun,
): Promise<void> {
  const { world } = context;
  const { target } = options;
  const startedAt = world.clock.now();
  const log = (line: string) => run.log(`${nodeLogTime(world)} ${line}`);
  const guestLabel = `${kindLabel(guest)} ${guest.vmid}`;
  const wasRunning = guest.running;
  try {
    await run.pass(0.1, 'checking');
    assertCanMigrate(world, guest, options);
    if (guest.kind === 'lxc' && wasRunning) {
      log(`shutdown ${guestLabel}`);
      await run.pass(0.2, 'stopping');
      world.halt(guest);
      applyPendingSettings(guest);
    }
    log(`starting migration of ${guestLabel} to node '${target}' (${world.node(target).ip})`);
    guest.lock = 'migrate';
    const local = localDisks(world, guest);
    for (const volid of local) log(`found local volume '${volid}' (in current VM config)`);
    assertVolumesCanMove(world, guest, log);
    assertMediaCanMove(world, guest, log);
    if (guest.kind === 'qemu' && wasRunning) assertGuestCanStart(world, guest, target, true);
    await run.pass(0.4, 'copying');
    const others = otherLocalVolumes(world, guest, target);
    const job = replicationJobTo(world, guest, target);
    const sent = job ? replicate(world, guest, job, log) : [];
    const settings = diskSettingsOf(guest);
    for (const volid of [...local, ...others])
      if (!sent.includes(volid)) moveVolume(world, guest, volid, target, settings, log);
    // QEMU mirrors only the current data of a running VM, and the old volumes are destroyed with their snapshots.
    // `onDisk` stands for all disks of a guest, so they stay if any disk was sent.
    if (guest.kind === 'qemu' && wasRunning && local.length > 0 && sent.length === 0) delete guest.onDisk;
  } catch (error) {
    if (guest.lock === 'migrate') guest.lock = undefined;
    log(`ERROR: migration aborted (duration 00:00:00): ${(error as Error).message}`);
    if (guest.kind === 'lxc' && wasRunning && !guest.running) await startGuest(context, guest, run);
    throw new Error('migration aborted');
  }
  guest.node = target;
  noteConfigWrite(world, guest);
  guest.lock = undefined;
  const { effects, by } = context;
  effects.add({ kind: 'migrate', id: String(guest.vmid), node: target, by, at: world.clock.now(), upid: run.upid });
  log('start final cleanup');
  if (guest.kind === 'lxc' && wasRunning) {
    log('start container on target node');
    await startGuest(context, guest, run);
  }
  const duration = new Date(world.clock.now() - startedAt).toISOString().slice(11, 19);
  log(`migration finished successfully (duration ${duration})`);
}
