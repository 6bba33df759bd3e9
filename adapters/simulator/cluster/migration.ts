import { type PowerContext, startGuest } from '../api/power.ts';
import { seconds } from './clock.ts';
import { checkNeeds, devicesOf, unmappedOn } from './needs.ts';
import { replicatable, stateOn } from './replication.ts';
import { sendVolumes } from './replication-run.ts';
import type { Guest, ReplicationJob } from './state.ts';
import type { TaskRun } from './tasks.ts';
import { haltGuest, type World } from './world.ts';
import { localTime } from './zone.ts';

/** What vzmigrate and qmigrate do. The guest's lock is `migrate` while its disks are on their way. */

export interface MigrationOptions {
  target: string;
  /** Of a container: shut it down, move it, start it there. */
  restart?: boolean;
  online?: boolean;
  /** Of a running VM: its local disks may be copied while it runs. */
  withLocalDisks?: boolean;
}

const disk = /^(rootfs|mp\d+|scsi\d+|virtio\d+|sata\d+|ide\d+|efidisk0|tpmstate0|unused\d+)$/;

const localDisks = (world: World, { config, vmid, node }: Guest): string[] =>
  Object.entries(config)
    .filter(([key, value]) => disk.test(key) && !/media=cdrom/.test(String(value)))
    .map(([, value]) => String(value).split(',')[0] ?? '')
    .filter((volid) => world.volumes.some((each) => each.volid === volid && each.node === node && each.vmid === vmid))
    .sort();

/** The config is not touched when one of these fails. */
function check(world: World, guest: Guest, options: MigrationOptions): void {
  const { kind, config, lock, running } = guest;
  if (lock !== undefined) throw new Error(`${kind === 'lxc' ? 'CT' : 'VM'} is locked (${lock})`);
  if (kind === 'lxc' && running && options.online) throw new Error('lxc live migration is currently not implemented');
  for (const [key, value] of Object.entries(config)) {
    if (!disk.test(key)) continue;
    const text = String(value);
    if (text.startsWith('/') && !/(?:^|,)shared=1/.test(text))
      throw new Error(`cannot migrate local ${text.startsWith('/dev/') ? 'device' : 'bind'} mount point '${key}'`);
    const storage = world.state.storages.get(text.split(':')[0] ?? '');
    if (storage?.nodes && !storage.nodes.includes(options.target))
      throw new Error(`storage '${storage.id}' is not available on node '${options.target}'`);
  }
  if (kind === 'qemu') checkDevices(world, guest, options.target);
  if (!world.reaches(guest.node, options.target))
    throw new Error("Can't connect to destination address using public key");
  if (kind === 'qemu' && running && !options.withLocalDisks && localDisks(world, guest).length > 0)
    if (!jobTo(world, guest, options.target))
      throw new Error(`can't live migrate attached local disks without with-local-disks option`);
}

function checkDevices(world: World, guest: Guest, target: string): void {
  const devices = devicesOf(guest);
  const own = devices.filter(({ mapping }) => mapping === undefined).map(({ key }) => key);
  if (own.length > 0) throw new Error(`can't migrate VM which uses local devices: ${own.join(', ')}`);
  const missing = unmappedOn(world, guest, target);
  if (missing.length > 0) throw new Error(`can't migrate to '${target}': missing mapped devices ${missing.join(', ')}`);
  const held = devices.filter(({ mapping = '' }) => !world.state.mappings.get(mapping)?.live);
  if (!guest.running || held.length === 0) return;
  const names = held.map(({ key, mapping }) => `${key}:${mapping}`).join(', ');
  throw new Error(`can't live migrate running VM which uses following mapped devices: ${names}`);
}

/** Looked at only after a container was shut down. The reason stands in the log, and not in the last words. */
function checkVolumes(world: World, guest: Guest, say: (line: string) => void): void {
  for (const [key, value] of Object.entries(guest.config)) {
    const volid = String(value).split(',')[0] ?? '';
    const storage = world.state.storages.get(volid.split(':')[0] ?? '');
    if (!disk.test(key) || !storage || storage.shared) continue;
    const owner = /(?:vm|subvol|base|basevol)-(\d+)-[^/]*$/.exec(volid)?.[1];
    const base = /(base(?:vol)?-\d+-[^/]+)\//.exec(volid)?.[1];
    const foreign = owner !== undefined && Number(owner) !== guest.vmid;
    if (!foreign && base === undefined) continue;
    const why = foreign ? `owned by other guest (owner = ${owner})` : `clone of '${base}'`;
    say(`can't migrate local volume '${volid}': ${why}`);
    throw new Error(`can't migrate ${guest.kind === 'lxc' ? 'CT' : 'VM'} - check log`);
  }
}

const jobTo = (world: World, guest: Guest, target: string): ReplicationJob | undefined =>
  [...world.state.jobs.values()].find((job) => job.guest === guest.vmid && job.target === target && !job.removeJob);

/** To a node that has the replica only the rest is sent, and the job turns round with its memory of the last run. */
function replicate(world: World, guest: Guest, job: ReplicationJob, say: (line: string) => void): string[] {
  const node = world.node(guest.node);
  const state = { ...stateOn(node, job.id) };
  const started = Math.max(seconds(world.clock), state.lastSync + 1);
  const volumes = replicatable(world, world.state, guest);
  sendVolumes(world, job, { guest, node, state, started, volumes, say });
  for (const volid of volumes)
    for (const told of world.onReplicated) told(job.id, volid, node.name, job.target, started);
  node.replication.delete(job.id);
  const lastNode = job.target;
  world.node(job.target).replication.set(job.id, { ...state, lastSync: started, lastTry: started, lastNode });
  Object.assign(job, { source: job.target, target: node.name });
  return volumes;
}

/** A disk whose name is taken on the target gets the next free one; whoever had it keeps it. */
function copy(world: World, guest: Guest, volid: string, target: string, say: (line: string) => void): void {
  const volume = world.volumes.find((each) => each.volid === volid && each.node === guest.node);
  if (!volume) throw new Error(`storage migration for '${volid}' failed - dataset does not exist`);
  const taken = (name: string) => world.volumes.some((each) => each.volid === name && each.node === target);
  let name = volid;
  for (let number = 0; taken(name); number++) name = volid.replace(/-disk-\d+/, `-disk-${number}`);
  Object.assign(volume, { node: target, volid: name });
  for (const key of Object.keys(guest.config))
    if (disk.test(key)) guest.config[key] = String(guest.config[key]).replace(volid, name);
  say(`successfully imported '${name}'`);
  say(`volume '${volid}' is '${name}' on the target`);
}

export async function migrateGuest(
  context: PowerContext,
  guest: Guest,
  options: MigrationOptions,
  run: TaskRun,
): Promise<void> {
  const { world } = context;
  const { target } = options;
  const began = world.clock.now();
  const say = (line: string) => run.log(`${localTime(world)} ${line}`);
  const who = `${guest.kind === 'lxc' ? 'CT' : 'VM'} ${guest.vmid}`;
  const wasRunning = guest.running;
  try {
    await run.pass(0.1, 'checking');
    check(world, guest, options);
    if (guest.kind === 'lxc' && wasRunning) {
      say(`shutdown ${who}`);
      await run.pass(0.2, 'stopping');
      haltGuest(guest);
    }
    say(`starting migration of ${who} to node '${target}' (${world.node(target).ip})`);
    guest.lock = 'migrate';
    const local = localDisks(world, guest);
    for (const volid of local) say(`found local volume '${volid}' (in current VM config)`);
    checkVolumes(world, guest, say);
    if (guest.kind === 'qemu' && wasRunning) checkNeeds(world, guest, target, true);
    await run.pass(0.4, 'copying');
    const job = jobTo(world, guest, target);
    const sent = job ? replicate(world, guest, job, say) : [];
    for (const volid of local) if (!sent.includes(volid)) copy(world, guest, volid, target, say);
  } catch (error) {
    if (guest.lock === 'migrate') guest.lock = undefined;
    say(`ERROR: migration aborted (duration 00:00:00): ${(error as Error).message}`);
    if (guest.kind === 'lxc' && wasRunning && !guest.running) await startGuest(context, guest, run);
    throw new Error('migration aborted');
  }
  guest.node = target;
  guest.lock = undefined;
  const { effects, by } = context;
  effects.add({ kind: 'migrate', id: String(guest.vmid), node: target, by, at: world.clock.now(), upid: run.upid });
  say('start final cleanup');
  if (guest.kind === 'lxc' && wasRunning) {
    say('start container on target node');
    await startGuest(context, guest, run);
  }
  const took = new Date(world.clock.now() - began).toISOString().slice(11, 19);
  say(`migration finished successfully (duration ${took})`);
}
