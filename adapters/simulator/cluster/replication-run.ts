import type {
  NodeState,
  SimulatedGuest,
  SimulatedReplicationJob,
  SimulatedReplicationState,
  SimulatedVolume,
} from './state.ts';
import type { World } from './world.ts';

/** What one run of a replication job does with the disks; a migration to the target does the same. */

export interface ReplicationRun {
  guest: SimulatedGuest;
  node: NodeState;
  state: SimulatedReplicationState;
  /** Epoch seconds. */
  started: number;
  volumes: string[];
  log: (line: string) => void;
}

const snapshotName = (job: SimulatedReplicationJob, at: number): string => `__replicate_${job.id}_${at}__`;
const parentOption = ({ parent }: SimulatedGuest): string =>
  parent === undefined ? '' : ` --parent_snapname ${parent}`;

/**
 * The snapshot that source and copy both have: of the last run, else the newest one of the guest that was sent. A disk
 * that only has the name of the copy shares none with it, as that of a new guest with the number of a destroyed one.
 */
function commonSnapshot(
  job: SimulatedReplicationJob,
  { guest, state }: ReplicationRun,
  source: SimulatedVolume,
  copy: SimulatedVolume,
): string | undefined {
  if (source.made !== copy.made) return undefined;
  if (state.lastSync > 0 && !state.lostBase) return snapshotName(job, state.lastSync);
  const sent = copy.sent ?? source.sent;
  const sentSnapshots = guest.snapshots.filter(({ snaptime }) => sent === undefined || snaptime <= sent);
  const newest = sentSnapshots.find(({ name }) => name === guest.parent) ?? sentSnapshots.at(-1);
  if (newest) return newest.name;
  if (state.lostBase || sent === undefined) return undefined;
  return snapshotName(job, sent);
}

export function requireDataset(world: World, node: string, volid: string): SimulatedVolume {
  const storage = volid.split(':')[0]!;
  // A replication does not activate the storage, so it only misses the dataset of a pool that is not imported (PVE 9.2).
  const isImported = world.isPoolImported(node, storage);
  const poolError = isImported && world.poolError(node, storage);
  if (poolError) throw new Error(poolError);
  const volume = isImported && world.volumeOn(node, volid);
  if (!volume) throw new Error(`zfs error: cannot open 'rpool/data/${volid.split(':')[1]}': dataset does not exist`);
  return volume;
}

/** Sends the guest's volumes to the job's target, or throws Proxmox's error. */
export function sendVolumes(world: World, job: SimulatedReplicationJob, run: ReplicationRun): void {
  const { guest, node, volumes, log, started } = run;
  // Proxmox lists the snapshots of its own disks before it contacts the target.
  const pairs = volumes.map((volid) => ({
    volid,
    source: requireDataset(world, node.name, volid),
    copy: world.volumeOn(job.target, volid),
  }));
  prepareTarget(world, job, node, `${volumes.join(' ')} --last_sync ${run.state.lastSync}${parentOption(guest)}`);
  for (const volid of volumes) {
    const storage = world.state.storages.get(volid.split(':')[0] ?? '');
    if (storage?.nodes && !storage.nodes.includes(job.target))
      throw new Error(`storage '${storage.id}' is not available on node '${job.target}'`);
  }
  const bases = new Map<string, string | undefined>();
  for (const { volid, source, copy } of pairs) if (copy) bases.set(volid, commonSnapshot(job, run, source, copy));
  const withoutBase = [...bases.keys()].filter((volid) => bases.get(volid) === undefined);
  if (withoutBase.length > 0)
    throw new Error(
      `No common base snapshot on volume(s) ${withoutBase.join(',')}\nPlease remove the problematic volume(s) from the replication target or delete and re-create the whole job ${job.id}`,
    );
  const snapshot = snapshotName(job, started);
  const frozen = guest.kind === 'lxc' && guest.running;
  if (frozen) log('freeze guest filesystem');
  for (const volid of volumes) log(`create snapshot '${snapshot}' on ${volid}`);
  if (frozen) log('thaw guest filesystem');
  const rateLimit = job.rate === undefined ? 'none' : `${job.rate} MByte/s`;
  log(`using secure transmission, rate limit: ${rateLimit}`);
  for (const { volid, source, copy } of pairs) {
    const base = bases.get(volid);
    if (base) log(`incremental sync '${volid}' (${base} => ${snapshot})`);
    else log(`full sync '${volid}' (${snapshot})`);
    const bytes = copy ? source.used - copy.used : source.used;
    assertStreamFits(world, job, { volid, snapshot, base, bytes, log });
    const replica = copy ?? { ...source, node: job.target };
    Object.assign(replica, { used: source.used, size: source.size, sent: started });
    if (!copy) world.volumes.push(replica);
    world.data.send(source, replica);
    log(`successfully imported '${volid}'`);
  }
}

interface Stream {
  readonly volid: string;
  readonly snapshot: string;
  readonly base: string | undefined;
  readonly bytes: number;
  readonly log: (line: string) => void;
}

/** A stream needs some room however little has changed. Its reason is only in the log; the error repeats the command (PVE 9.2). */
function assertStreamFits(
  world: World,
  { target }: SimulatedReplicationJob,
  { volid, snapshot, base, bytes, log }: Stream,
): void {
  const storage = world.state.storages.get(volid.split(':')[0] ?? '');
  if (!storage || storage.total - world.used(target, storage) >= Math.max(1, bytes)) return;
  log(`cannot receive ${base ? 'incremental' : 'new filesystem'} stream: out of space`);
  log(`command 'zfs recv -F -- rpool/data/${volid.split(':')[1]}' failed: exit code 1`);
  log(`delete previous replication snapshot '${snapshot}' on ${volid}`);
  const baseOption = base ? ` -base ${base}` : '';
  const exportArgs = `${volid} zfs - -with-snapshots 1 -snapshot ${snapshot}`;
  const ssh = `/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${target}' root@${world.node(target).ip}`;
  throw new Error(
    `command 'set -o pipefail && pvesm export ${exportArgs}${baseOption} | ${ssh} -- pvesm import ${exportArgs} -allow-rename 0${baseOption}' failed: exit code 1`,
  );
}

/** A run first contacts its target by SSH. This throws Proxmox's error when the target is unreachable. */
export function prepareTarget(world: World, job: SimulatedReplicationJob, node: NodeState, args: string): void {
  if (world.reaches(node.name, job.target)) return;
  const ip = world.nodes.get(job.target)?.ip;
  throw new Error(
    `command '/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${job.target}' -o 'UserKnownHostsFile=/etc/pve/nodes/${job.target}/ssh_known_hosts' ` +
      `-o 'GlobalKnownHostsFile=none' root@${ip} -- pvesr prepare-local-job ${job.id} ${args}' failed: exit code 255`,
  );
}
