import { MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { nextRun, parseSchedule } from './calendar-events.ts';
import { nowInSeconds } from './clock.ts';
import type { Faults } from './faults.ts';
import { prepareTarget, requireDataset, sendVolumes } from './replication-run.ts';
import type {
  ClusterState,
  NodeState,
  SimulatedGuest,
  SimulatedReplicationJob,
  SimulatedReplicationState,
} from './state.ts';
import { nodeLogTime } from './time-zone.ts';
import { userConfigWarnings } from './user-config.ts';
import { kindLabel, type World } from './world.ts';

/** The replication scheduler of every node. Jobs run without task, as in Proxmox. */

export interface ReplicationRunSettings {
  /** Milliseconds of one run. */
  runMs: number;
  faults: Faults;
  /** Lists the volumes on its target that have a snapshot of the job. Only those go with it. */
  copiesOf: (job: SimulatedReplicationJob) => readonly string[];
}

const blankState = (): SimulatedReplicationState => ({ lastSync: 0, lastTry: 0, lastNode: '', failCount: 0, log: [] });

export const replicationStateOn = (node: NodeState, id: string): SimulatedReplicationState =>
  node.replication.get(id) ?? blankState();

const DISK_KEY = /^(rootfs|mp\d+|scsi\d+|virtio\d+|sata\d+|ide\d+|efidisk0|tpmstate0|vmstate|unused\d+)$/;

/**
 * Volumes that would be sent, those of snapshots and unused ones too; throws Proxmox's complaint for one that cannot
 * be. Volumes that belong to another guest are left out.
 */
export function replicatableVolumes(world: World, state: ClusterState, guest: SimulatedGuest): string[] {
  const configs = [guest.config, ...guest.snapshots.map(({ config }) => config)];
  const disks = configs.flatMap((config) => Object.entries(config).filter(([key]) => DISK_KEY.test(key)));
  const volumes = new Set<string>();
  for (const [, value] of disks) {
    const [volid = '', ...rest] = String(value).split(',');
    if (rest.includes('replicate=0') || rest.includes('media=cdrom')) continue;
    if (volid.startsWith('/')) throw new Error(unreplicablePathError(guest, volid));
    const storage = state.storages.get(volid.split(':')[0] ?? '');
    if (storage?.shared) continue;
    const volume = world.volumes.find((candidate) => candidate.volid === volid && candidate.node === guest.node);
    if (volume && volume.vmid !== guest.vmid) continue;
    if (storage?.type !== 'zfspool') throw new Error(`missing replicate feature on volume '${volid}'`);
    volumes.add(volid);
  }
  return [...volumes].sort();
}

function unreplicablePathError({ kind }: SimulatedGuest, path: string): string {
  if (kind === 'qemu') return `unable to replicate local file/device '${path}'`;
  const type = path.startsWith('/dev/') ? 'device' : 'bind';
  return `unable to replicate mountpoint type '${type}'`;
}

/** After a guest has moved to its replica, the job reverses its direction: the old source becomes the target. */
export function reverseJobIfMoved(job: SimulatedReplicationJob, guest: SimulatedGuest): void {
  if (job.source === guest.node) return;
  if (job.target === guest.node && job.source !== undefined) job.target = job.source;
  job.source = guest.node;
}

/**
 * Returns the next run in epoch seconds: 1 while the job is marked for removal, 0 when it fails and its target is
 * unreachable.
 */
export function nextSync(
  job: SimulatedReplicationJob,
  state: SimulatedReplicationState,
  targetOnline: boolean,
  zone = 'UTC',
): number {
  if (job.removeJob) return 1;
  if (state.failCount > 0) {
    if (!targetOnline) return 0;
    if (state.failCount > 3) return state.lastTry + 30 * MINUTE;
    return state.lastTry + state.failCount * 5 * MINUTE;
  }
  const schedule = parseSchedule(job.schedule ?? '*/15');
  if (!schedule) return 0;
  return nextRun(schedule, state.lastTry, zone);
}

export class ReplicationScheduler {
  readonly #world: World;
  readonly #settings: ReplicationRunSettings;
  /** The runs that will end by themselves. Any other state with `runningSince` hangs. */
  readonly #cancels = new Map<SimulatedReplicationState, () => void>();

  constructor(world: World, settings: ReplicationRunSettings) {
    this.#world = world;
    this.#settings = settings;
    world.onPowerLoss.push(({ name, replication }) => {
      world.receives.end(name);
      for (const [id, state] of replication) {
        if (state.runningSince === undefined || this.#cancels.has(state)) continue;
        state.runningSince = undefined;
        world.receives.cut(id);
      }
    });
  }

  /** What each node's scheduler does at a full minute. */
  round(): void {
    const { nodes, state } = this.#world;
    this.#world.receives.timeOut();
    this.#forgetMovedJobs();
    for (const job of [...state.jobs.values()]) {
      const guest = state.guests.get(job.guest);
      // It waits until the guest is there again, as after a restore that broke off.
      if (!guest) continue;
      const node = nodes.get(guest.node);
      if (!node?.powered || !this.#world.quorate(node.name)) continue;
      reverseJobIfMoved(job, guest);
      if (this.#hasHangingRun(node)) continue;
      if (job.removeJob) this.#remove(job, guest, node);
      else if (!job.disable) this.#runIfDue(job, guest, node);
    }
  }

  /** A node runs one job at a time, so a run that hangs holds up all others (PVE 9.2). Ordinary runs overlap here. */
  #hasHangingRun({ replication }: NodeState): boolean {
    return [...replication.values()].some((state) => state.runningSince !== undefined && !this.#cancels.has(state));
  }

  /** A node remembers only jobs of guests that are on it. */
  #forgetMovedJobs(): void {
    const { nodes, state } = this.#world;
    for (const node of nodes.values()) {
      if (!node.powered || !this.#world.quorate(node.name)) continue;
      for (const id of node.replication.keys()) {
        const job = state.jobs.get(id);
        if (!job || state.guests.get(job.guest)?.node !== node.name) node.replication.delete(id);
      }
    }
  }

  /** While the target is unreachable both the copy and the job stay, and each minute adds one failure. */
  #remove(job: SimulatedReplicationJob, guest: SimulatedGuest, node: NodeState): void {
    const state = replicationStateOn(node, job.id);
    if (job.removeJob === 'full') {
      try {
        const volumes = replicatableVolumes(this.#world, this.#world.state, guest);
        const storages = volumes.map((volid) => volid.split(':')[0]);
        prepareTarget(this.#world, job, node, `--scan ${[...new Set(storages)].join(',')} --last_sync 1 --force`);
        for (const volid of this.#settings.copiesOf(job)) this.#world.dropVolume(volid, job.target);
        // Proxmox cleans up its own disks last, so a missing one keeps the job although the copy is gone.
        for (const volid of volumes) {
          const { made } = requireDataset(this.#world, node.name, volid);
          // A replica that a test has put there has no snapshots, but the identity of its disk.
          if (this.#world.volumeOn(job.target, volid)?.made === made) this.#world.dropVolume(volid, job.target);
        }
      } catch (error) {
        node.replication.set(job.id, state);
        this.#startLog(job, guest, state)(`start job removal - mode 'full'`);
        this.#recordFailure(job, node, state, nowInSeconds(this.#world.clock), (error as Error).message);
        return;
      }
    }
    this.#world.state.jobs.delete(job.id);
    node.replication.delete(job.id);
  }

  #runIfDue(job: SimulatedReplicationJob, guest: SimulatedGuest, node: NodeState): void {
    const state = replicationStateOn(node, job.id);
    const targetOnline = this.#world.reaches(node.name, job.target);
    const due = nextSync(job, state, targetOnline, this.#world.zone);
    const now = nowInSeconds(this.#world.clock);
    if (state.runningSince !== undefined || due === 0 || due > now) return;
    const { faults, runMs } = this.#settings;
    const fault = faults.takeTask({ type: 'replication', id: job.id, node: node.name });
    if (fault?.neverBegins) return;
    node.replication.set(job.id, state);
    state.runningSince = this.#world.clock.now();
    const started = now;
    const end = () => {
      this.#cancels.delete(state);
      // A run that hangs ends with its node's power.
      if (fault?.hang && state.runningSince === undefined) return;
      // A migration waits for the job in Proxmox. Here its own copy replaces this run.
      if (node.powered && guest.node === node.name) this.#finish(job, guest, node, state, started, fault?.fail);
      else state.runningSince = undefined;
    };
    if (fault?.hang) faults.whenTasksAreMended(end);
    else this.#cancels.set(state, this.#world.clock.after(runMs, end));
  }

  #finish(
    job: SimulatedReplicationJob,
    guest: SimulatedGuest,
    node: NodeState,
    state: SimulatedReplicationState,
    started: number,
    failure: string | undefined,
  ): void {
    const world = this.#world;
    const log = this.#startLog(job, guest, state);
    try {
      const volumes = replicatableVolumes(world, world.state, guest);
      log(`volumes => ${volumes.join(',')}`);
      if (failure !== undefined) throw new Error(failure);
      sendVolumes(this.#world, job, { guest, node, state, started, volumes, log });
      for (const volid of volumes)
        for (const listener of world.onReplicated) listener(job.id, volid, node.name, job.target, started);
      Object.assign(state, {
        lastSync: started,
        lastTry: started,
        failCount: 0,
        error: undefined,
        lostBase: undefined,
        lastNode: node.name,
      });
      log('end replication job');
    } catch (error) {
      this.#recordFailure(job, node, state, started, (error as Error).message);
    }
  }

  #startLog(
    job: SimulatedReplicationJob,
    guest: SimulatedGuest,
    state: SimulatedReplicationState,
  ): (line: string) => void {
    const world = this.#world;
    state.duration = Math.max(0.05, toSeconds(world.clock.now() - (state.runningSince ?? world.clock.now())));
    state.runningSince = undefined;
    state.log = [];
    const log = (line: string) => state.log.push(`${nodeLogTime(world)} ${job.id}: ${line}`);
    log('start replication job');
    log(`guest => ${kindLabel(guest)} ${guest.vmid}, running => ${Number(guest.running)}`);
    for (const warning of userConfigWarnings(world.state)) log(`(remote_prepare_local_job) ${warning}`);
    return log;
  }

  #recordFailure(
    job: SimulatedReplicationJob,
    node: NodeState,
    state: SimulatedReplicationState,
    started: number,
    error: string,
  ): void {
    Object.assign(state, { lastTry: started, failCount: state.failCount + 1, error });
    // Only the first line of several has the time.
    state.log.push(...`${nodeLogTime(this.#world)} ${job.id}: end replication job with error: ${error}`.split('\n'));
    this.#notify(job, node, state);
  }

  /** Proxmox notifies at the first three failures, then at every 48th, and never when the job works again (PVE 9.2). */
  #notify(
    job: SimulatedReplicationJob,
    node: NodeState,
    { failCount, lastSync, error }: SimulatedReplicationState,
  ): void {
    if (failCount > 3 && failCount % 48 !== 0) return;
    const lines = [
      `Replication job '${job.id}' with target '${job.target}' and schedule '${job.schedule ?? '*/15'}' failed!`,
      '',
      `Last successful sync: ${nodeLogTime(this.#world, toMs(lastSync))}`,
      'Next sync try: ERROR',
      `Failure count: ${failCount}`,
      '',
    ];
    if (failCount === 3)
      lines.push(
        'Note: The system  will now reduce the frequency of error reports, as the job',
        'appears to be stuck.',
      );
    lines.push('Error:', error ?? '', '', '');
    const message = lines.join('\n');
    const fields = { 'job-id': job.id, hostname: node.name };
    for (const send of this.#world.onNotice)
      send({ type: 'replication', severity: 'error', title: `Replication Job: '${job.id}' failed `, message, fields });
  }

  stop(): void {
    for (const cancel of this.#cancels.values()) cancel();
    this.#cancels.clear();
  }
}
