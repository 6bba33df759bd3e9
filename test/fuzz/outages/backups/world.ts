import { PBS_TOKEN_LINES } from '../../../../adapters/proxmox/pbs.ts';
import type { SimulatedBackupServer } from '../../../../adapters/simulator/backup-server/index.ts';
import type { PbsRunOptions } from '../../../../adapters/simulator/backup-server/jobs.ts';
import type { SimulatedVolume } from '../../../../adapters/simulator/cluster/state.ts';
import { ManualClock, type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { DAY, HOUR, MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { readUpid } from '../../../../src/core/pve/upid.ts';
import { RELEASED_PBS_TOKEN_LINES } from '../../../compatibility/pbs-token-lines.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';
import { SeededRandom } from '../../requests/seeded-random.ts';
import { BEGINNING, StoryWorld } from '../story-world.ts';
import { type Files, isWithin, readFiles, writeDayOfWork } from './files.ts';
import { clusterOf, DATASTORE, GUESTS, type Scenario, STORAGES } from './scenario.ts';
import { SecondCopy } from './second-copy.ts';

export const tokenLinesOf = ({ token }: Scenario) => (token === 'current' ? PBS_TOKEN_LINES : RELEASED_PBS_TOKEN_LINES);

const SERVER_JOBS = [
  { kind: 'verify', id: 'v-all' },
  { kind: 'sync', id: 'from-branch', remote: 'branch', direction: 'pull' },
  { kind: 'sync', id: 'to-bunker', remote: 'bunker', direction: 'push' },
  { kind: 'prune', id: 'thin-out', keepLast: 30 },
] as const;

export type ServerJob = (typeof SERVER_JOBS)[number]['id'] | 'collection';

const chunksOf = ({ vmid, damage = [] }: SimulatedVolume) =>
  damage.map(({ chunk, path }) => `${vmid} ${chunk} ${path ?? ''}`);

/** One node and its Backup Server. The clock jumps from one event to the next, so that days cost little. */
export class BackupWorld extends StoryWorld {
  readonly scenario: Scenario;
  readonly server: SimulatedBackupServer;
  readonly random: SeededRandom;
  readonly secondCopy: SecondCopy;
  readonly interventions = [];
  /** How each job of the server ends, unless it goes well. */
  readonly endings = new Map<ServerJob, PbsRunOptions>();
  readonly beforeEachNight = new Set<() => void>();
  /** These happen once, before the server's jobs run. */
  readonly afterUploads: (() => void)[] = [];
  /** These happen once, between the verification and the garbage collection. */
  readonly afterVerification: (() => void)[] = [];
  /** Since when garbage collection has been missing chunks, in epoch seconds. */
  lossFoundAt: number | undefined;
  /** The container's files as they were when each backup began, without the folders that the client skipped. */
  readonly sources = new Map<SimulatedVolume, Files>();
  /** The backups whose damage a job of the server has found. */
  readonly foundDamaged = new Set<SimulatedVolume>();
  /** The bad chunks that a verification has met. Every backup that needs one must be known to be in doubt. */
  readonly #foundChunks = new Set<string>();
  /** The backups that were deleted after they had failed their verification. */
  readonly deleted: SimulatedVolume[] = [];
  /** When the backup jobs last began, in epoch seconds. */
  lastNight = 0;
  nights = 0;

  static async open(scenario: Scenario): Promise<BackupWorld> {
    const clock = new ManualClock(BEGINNING);
    const simulator = await startSimulator({
      pve: scenario.pve,
      world: clusterOf(scenario),
      clock,
      speed: 1,
      taskMs: toMs(4),
      ssh: scenario.onlyWatches ? undefined : { programSha256: nodeProgramSha256() },
    });
    const server = await startBackupServer({ clock, tokenLines: tokenLinesOf(scenario), datastores: [DATASTORE] });
    return new BackupWorld(scenario, simulator, server, clock);
  }

  private constructor(scenario: Scenario, simulator: Simulator, server: SimulatedBackupServer, clock: ManualClock) {
    const keep = { cluster: 'off', url: server.url, token: server.token, fingerprints: [server.fingerprint] };
    super(simulator, clock, { ...scenario, pbs: { keep } });
    this.scenario = scenario;
    this.server = server;
    // The scenario has used the random numbers of the seed itself.
    this.random = new SeededRandom(~scenario.seed);
    // The simulator makes an address of the number, which is too large for that. A test's copy is sent this address.
    const { config } = simulator.world.guest(GUESTS.ledger)!;
    config['net0'] = String(config['net0']).replace(`.${GUESTS.ledger}/`, '.31/');
    const { namespace, verifiesAgain } = scenario;
    if (namespace) simulator.world.state.storages.get(STORAGES.server)!.place = { namespace };
    server.serve(simulator.world, STORAGES.server);
    for (const job of SERVER_JOBS) server.jobs.add({ ...job, ignoreVerified: !verifiesAgain });
    this.secondCopy = new SecondCopy(this);
  }

  /** The folder with the container's current files. */
  get disk(): string {
    return this.simulator.files(GUESTS.ledger);
  }

  /** Whether the backup can be restored, for all that any server knows. */
  seemsUsable(backup: SimulatedVolume): boolean {
    const verifiedAt = readUpid(backup.verification?.upid)?.start ?? 0;
    if (this.isNearLoss(backup) && verifiedAt <= (this.lossFoundAt ?? 0)) return false;
    const isDamageHidden =
      !backup.unfinished &&
      !this.foundDamaged.has(backup) &&
      !chunksOf(backup).some((chunk) => this.#foundChunks.has(chunk));
    return this.simulator.backups.canRestore(backup.volid) || isDamageHidden;
  }

  /** Whether the bot may doubt sound backups of this guest. */
  isInDoubt(vmid: number): boolean {
    return this.lossFoundAt !== undefined || this.#foundChunks.values().some((chunk) => chunk.startsWith(`${vmid} `));
  }

  /** Returns whether there were any. */
  deletesFailedBackups(): boolean {
    const failed = this.simulator.world.volumes.filter(({ verification }) => verification?.state === 'failed');
    for (const { volid } of failed) {
      this.tell(`TRUTH ${volid} is deleted`);
      this.simulator.world.dropVolume(volid);
    }
    this.deleted.push(...failed);
    return failed.length > 0;
  }

  /** Whether the guest would start after a restore, by the config that the backup holds. */
  canStartFrom({ config }: SimulatedVolume): boolean {
    return !/^scsi0: .*backup=0/m.test(config ?? '');
  }

  /** Its datastore has lost chunks. Whether it still counts depends on which garbage collection the bot has seen first. */
  isNearLoss({ storage }: SimulatedVolume): boolean {
    return this.lossFoundAt !== undefined && storage === STORAGES.server;
  }

  /** Runs the next night's backups, and then the server's jobs. `meanwhile` happens during the first upload. */
  async backsUp(meanwhile?: () => Promise<void>): Promise<void> {
    const { simulator } = this;
    writeDayOfWork(this.disk, this.now(), this.random);
    const files = readFiles(this.disk);
    await this.clock.jump(toMs(DAY - ((this.now() - HOUR) % DAY)));
    this.nights += 1;
    this.lastNight = this.now();
    this.tell(`NIGHT of ${new Date(this.clock.now()).toDateString()}`);
    for (const prepare of this.beforeEachNight) prepare();
    for (const job of simulator.world.state.backupJobs.values()) {
      simulator.backupJobs.runOnAll(job);
      await this.tick();
      if (job.storage === STORAGES.server) await meanwhile?.();
      await this.clock.advance(toMs(MINUTE - 1));
    }
    for (const backup of simulator.backups.of(GUESTS.ledger).filter((one) => !this.sources.has(one))) {
      const sent = [...files].filter(([path]) => !backup.skipped?.some((folder) => isWithin(path, folder)));
      this.sources.set(backup, new Map(sent));
    }
    for (const happen of this.afterUploads.splice(0)) happen();
    this.#runServerJobs();
  }

  #runServerJobs(): void {
    const { jobs } = this.server;
    for (const { id } of SERVER_JOBS) jobs.run(id, this.endings.get(id));
    for (const volume of this.simulator.world.volumes.filter(({ verification }) => verification?.state === 'failed'))
      for (const chunk of chunksOf(volume)) this.#foundChunks.add(chunk);
    this.secondCopy.runs();
    for (const happen of this.afterVerification.splice(0)) happen();
    const collection = this.scenario.collectsGarbage
      ? jobs.collectGarbage(DATASTORE, this.endings.get('collection'))
      : undefined;
    if (collection?.status === 'OK') this.lossFoundAt = undefined;
    else if (collection?.log.some((line) => line.includes('non-existent chunk')))
      this.lossFoundAt ??= collection.endtime;
    for (const { volume, folder } of this.server.datastore().backupsAtOrBelow())
      if (volume.verification?.state === 'failed' || collection?.log.some((line) => line.includes(folder)))
        this.foundDamaged.add(volume);
  }

  async pollsAfter(seconds: number): Promise<void> {
    await this.runTriggers();
    await this.clock.jump(toMs(seconds));
    await this.poll();
  }

  override async close(): Promise<void> {
    await super.close();
    await this.server.close();
  }

  protected async tick(): Promise<void> {
    await this.clock.advance(toMs(1));
    await this.runTriggers();
  }
}
