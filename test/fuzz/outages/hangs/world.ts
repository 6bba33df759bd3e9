import type { SimulatedBackupServer } from '../../../../adapters/simulator/backup-server/index.ts';
import { PbsScheduler } from '../../../../adapters/simulator/backup-server/scheduler.ts';
import { ManualClock, type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { toMs } from '../../../../src/core/basics/time-units.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';
import { SeededRandom } from '../../requests/seeded-random.ts';
import { BEGINNING, StoryWorld } from '../story-world.ts';
import { clusterOf, DATASTORE, GUESTS, type Scenario, SERVER_JOBS, STORAGE } from './scenario.ts';

/** Tasks are short, since the bot's own timers cost as much in a second of the story as in a real one. */
const TASK_MS = 200;
/** In this time the backups of a night have ended, and Proxmox lists what has changed. */
const SETTLE_MS = 2500;

/** A cluster and a Backup Server. The clock jumps, and then the schedulers start what has become due. */
export class HangingWorld extends StoryWorld {
  readonly scenario: Scenario;
  readonly server: SimulatedBackupServer;
  readonly random: SeededRandom;
  readonly interventions = [];
  readonly #serverScheduler: PbsScheduler;

  static async open(
    scenario: Scenario,
    cluster = clusterOf(scenario),
    pagerUrl?: string,
    isSetUpByInit = false,
  ): Promise<HangingWorld> {
    const clock = new ManualClock(BEGINNING);
    const { pve } = scenario;
    // `init` finds the other nodes by their addresses.
    const access = isSetUpByInit ? { ssh: { programSha256: nodeProgramSha256() }, ownAddresses: true } : {};
    const simulator = await startSimulator({ ...access, pve, world: cluster, clock, speed: 0, taskMs: TASK_MS });
    // These stories add and delete backup files, which an updated Proxmox hides from a watching bot without SSH.
    simulator.world.asRecorded = true;
    const server = await startBackupServer({ clock, datastores: [DATASTORE] });
    return new HangingWorld(scenario, simulator, server, clock, pagerUrl);
  }

  private constructor(
    scenario: Scenario,
    simulator: Simulator,
    server: SimulatedBackupServer,
    clock: ManualClock,
    pagerUrl?: string,
  ) {
    const keep = { cluster: 'off', url: server.url, token: server.token, fingerprints: [server.fingerprint] };
    super(simulator, clock, { hasWebhooks: scenario.hasWebhooks, onlyWatches: true, pbs: { keep }, pagerUrl });
    this.scenario = scenario;
    this.server = server;
    // The scenario has used the random numbers of the seed itself.
    this.random = new SeededRandom(~scenario.seed);
    const { state, volumes } = simulator.world;
    state.backupJobs.get('cold')!.mode = 'stop';
    if (scenario.calm === 'slow backup in stop mode') state.backupJobs.get('large')!.mode = 'stop';
    volumes.find(({ vmid }) => vmid === GUESTS.vault)!.used = 1200 * GIB;

    if (scenario.isOnServer) server.serve(simulator.world, STORAGE);
    const schedule = scenario.serverSchedule;
    server.jobs.add({ kind: 'sync', id: SERVER_JOBS.sync, schedule, remote: 'bunker', direction: 'push' });
    server.jobs.add({ kind: 'verify', id: SERVER_JOBS.verify, schedule });
    server.jobs.add({ kind: 'prune', id: SERVER_JOBS.prune, schedule, keepLast: 30 });
    server.datastore().gcSchedule = schedule;
    this.#serverScheduler = new PbsScheduler(server, simulator.faults, this.now);
  }

  /** `at` is in epoch seconds. */
  async jumpTo(at: number): Promise<void> {
    const { simulator } = this;
    await this.clock.jump(Math.max(0, toMs(at) - this.clock.now()));
    simulator.backupJobs.round();
    simulator.replicationRound();
    await this.settles();
    this.#serverScheduler.round();
  }

  /** Lets the tasks end that will end. HA takes a second round to see what became of its own. */
  async settles(): Promise<void> {
    this.simulator.haRound();
    await this.clock.advance(SETTLE_MS);
    this.simulator.haRound();
  }

  /** Resolves once the bot has posted what it has found. */
  async botLooks(): Promise<void> {
    const { bot } = this.running;
    await this.runTriggers();
    await this.poll();
    await bot.incidents.tick();
    await bot.outbox.settled();
    await this.runTriggers();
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
