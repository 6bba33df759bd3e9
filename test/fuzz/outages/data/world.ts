import { setTimeout as pause } from 'node:timers/promises';
import type { SimulatedBackupServer } from '../../../../adapters/simulator/backup-server/index.ts';
import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import { Sender } from '../../../../adapters/simulator/fleet/sender.ts';
import { ManualClock, type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { openShells, type Shells } from '../../../../adapters/simulator/shell/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { DAY, HOUR, MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { startBackupServer } from '../../../support/fakes/backup-server.ts';
import { BEGINNING, StoryWorld } from '../story-world.ts';
import { type Site, type SiteGuest, vmidOf, worldsOf } from './site.ts';

const TICK = 5;
const MOST_TICKS_OF_TASKS = 12;
const BACKUP_HOUR = 3 * HOUR;

/** One of the twins that a guest may have. */
export interface PlacedGuest {
  readonly cluster: string;
  readonly simulator: Simulator;
  readonly guest: SimulatedGuest;
}

/** The world of these stories. Polls cost the most, so the bot looks once a minute, and the clock leaps over quiet hours. */
export class DataWorld extends StoryWorld {
  readonly interventions = [];
  readonly site: Site;
  /** The job that sends the ZFS copies to the spare, at each full hour. */
  readonly sender: Sender | undefined;
  readonly #backupServer: SimulatedBackupServer | undefined;
  readonly #shells = new Map<Simulator, Shells>();
  #polledAt = 0;

  /** It is morning, and every guest has the backups of the last two nights. The bot has yet to start. */
  static async open(site: Site): Promise<DataWorld> {
    const clock = new ManualClock(BEGINNING);
    const ssh = { programSha256: nodeProgramSha256() };
    const specs = worldsOf(site);
    const off = await startSimulator({ world: specs.off, clock, speed: 1, taskMs: 4000, ssh });
    const spare = specs.spare && (await startSimulator({ world: specs.spare, clock, speed: 1, taskMs: 4000, ssh }));
    const world = new DataWorld(site, clock, off, spare, spare && (await startBackupServer({ clock })));
    for (const simulator of world.clusters.values()) {
      world.#backupServer?.serve(simulator.world);
      const lastNight = Math.floor(world.now() / DAY) * DAY + BACKUP_HOUR;
      for (const at of [lastNight - DAY, lastNight]) simulator.backups.addRunOfEachJob(at);
      for (const { config } of simulator.nodes.map((node) => simulator.nodeProgram(node)))
        if (config && site.onlyRootDeletes) config.verbs = config.verbs.filter((verb) => verb !== 'guest.free');
    }
    world.sender?.run();
    for (const vmid of coveredBy(site, 'hourly standby')) world.sender?.addStandby(vmid);
    return world;
  }

  private constructor(
    site: Site,
    clock: ManualClock,
    off: Simulator,
    spare?: Simulator,
    server?: SimulatedBackupServer,
  ) {
    const vmids = [...coveredBy(site, 'hourly standby'), ...coveredBy(site, 'hourly copy')];
    const copyHost = vmids.length > 0 ? spare : undefined;
    super(off, clock, { hasWebhooks: false, skipsSsh: true, otherClusters: spare && { spare }, copyHost });
    this.sender = copyHost && new Sender(off, copyHost, { vmids, into: 'tank' });
    this.site = site;
    this.#backupServer = server;
  }

  get vmids(): number[] {
    return this.site.guests.map((_, index) => vmidOf(index));
  }

  get nodes(): { readonly name: string; readonly simulator: Simulator; readonly powered: boolean }[] {
    return [...this.clusters.values()].flatMap((simulator) =>
      [...simulator.world.nodes.values()].map(({ name, powered }) => ({ name, simulator, powered })),
    );
  }

  /** The guests of the site that have a config, without the copies that got other numbers. */
  get guests(): PlacedGuest[] {
    return [...this.clusters].flatMap(([cluster, simulator]) =>
      this.vmids.flatMap((vmid) => simulator.world.guest(vmid) ?? []).map((guest) => ({ cluster, simulator, guest })),
    );
  }

  get reachableGuests(): PlacedGuest[] {
    return this.guests.filter(({ simulator, guest }) => simulator.world.node(guest.node).powered);
  }

  async asRoot(node: string, lines: string): Promise<void> {
    const { simulator } = this.nodes.find(({ name }) => name === node)!;
    const shells = this.#shells.get(simulator) ?? (await openShells(simulator));
    this.#shells.set(simulator, shells);
    this.tell(`ROOT types on ${node}: ${lines}`);
    let output: string | undefined;
    const typed = shells.type(node, lines).then(({ out, err }) => (output = `${out}${err}`.trim()));
    // The clock moves only for a task, so that a slow shell tells the same story as a fast one.
    const { length: earlier } = tasksOf(simulator);
    while (output === undefined) {
      await Promise.race([typed, pause(5)]);
      if (hasRunningTask(simulator)) await this.tick();
      else if (tasksOf(simulator).length > earlier) await this.clock.advance(20);
    }
    if (output !== '') this.tell(`ROOT reads: ${output}`);
  }

  async looks(): Promise<void> {
    this.#polledAt = this.now();
    await this.poll();
  }

  /** The clock leaps by minutes, or by hours in a longer wait. The backup jobs run on the way, if their hour comes. */
  async waits(seconds: number): Promise<void> {
    const end = this.now() + seconds;
    while (this.now() < end) {
      const untilBackups = (BACKUP_HOUR - (this.now() % DAY) + DAY) % DAY || DAY;
      await this.#leap(Math.min(end - this.now(), untilBackups, seconds < HOUR ? MINUTE : 13 * HOUR));
      await this.looks();
    }
    // The buttons of an alert come with the bot's next round.
    if (seconds > 0) await this.tick();
  }

  /** HA takes one step in each of its rounds, so it gets some more. Tasks that begin meanwhile come to their end. */
  async #leap(seconds: number): Promise<void> {
    const simulators = [...this.clusters.values()];
    await this.clock.jump(toMs(seconds));
    if (this.now() % HOUR < seconds) this.sender?.run();
    await this.runTriggers();
    for (const simulator of simulators) {
      simulator.backupJobs.round();
      simulator.haRound();
    }
    // A run of replication is no task.
    if (simulators.some(({ world }) => world.state.jobs.size > 0)) await this.#advance();
    for (let ticks = 0; ticks < MOST_TICKS_OF_TASKS && simulators.some(hasRunningTask); ticks++) await this.#advance();
  }

  async #advance(): Promise<void> {
    await this.clock.advance(toMs(TICK));
    await this.runTriggers();
  }

  protected async tick(): Promise<void> {
    await this.#advance();
    if (this.now() - this.#polledAt >= MINUTE) await this.looks();
  }

  override async close(): Promise<void> {
    await super.close();
    for (const shells of this.#shells.values()) await shells.close();
    await this.#backupServer?.close();
  }
}

const coveredBy = ({ guests }: Site, wanted: SiteGuest['cover']): number[] =>
  guests.flatMap(({ cover }, index) => (cover === wanted ? vmidOf(index) : []));

const tasksOf = ({ nodes, tasks }: Simulator) => nodes.flatMap((node) => tasks.of(node));
const hasRunningTask = (simulator: Simulator): boolean => tasksOf(simulator).some(({ status }) => status === 'running');
