import { ManualClock, type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../adapters/ssh/agent/program.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import { GroundTruth } from './ground-truth.ts';
import { clusterOf, type Scenario } from './scenario.ts';
import { BEGINNING, StoryWorld } from './story-world.ts';

const POLL_INTERVAL = 10;

/** The world of a failover, in which every second is played and recorded. */
export class OutageWorld extends StoryWorld {
  readonly scenario: Scenario;
  readonly truth: GroundTruth;
  readonly interventions: GroundTruth['interventions'];
  /** This node stays in the cluster. */
  referenceNode: string;
  /** The scenario's upset has happened. */
  wasUpset = false;

  static async open(scenario: Scenario): Promise<OutageWorld> {
    const clock = new ManualClock(BEGINNING);
    const simulator = await startSimulator({
      pve: scenario.pve,
      world: clusterOf(scenario),
      clock,
      speed: 1,
      taskMs: toMs(scenario.taskSeconds),
      ssh: { programSha256: nodeProgramSha256() },
    });
    return new OutageWorld(scenario, simulator, clock);
  }

  private constructor(scenario: Scenario, simulator: Simulator, clock: ManualClock) {
    super(simulator, clock, scenario);
    this.scenario = scenario;
    this.referenceNode = scenario.spare;
    this.truth = new GroundTruth(simulator, this.now, (line) => this.tell(`TRUTH ${line}`));
    this.interventions = this.truth.interventions;
  }

  protected override async beforeStepWrite({ request, n, state, says }: StoredStep): Promise<void> {
    const { upset, home, seed } = this.scenario;
    if (!upset || this.wasUpset || state !== upset.before || !this.hasBot) return;
    const { command, plan } = (await this.running.store.request(request))!;
    const isDue = command.endsWith(upset.during) && n >= Math.floor(upset.progress * plan.steps.length);
    if (!isDue || this.wasUpset) return;
    this.wasUpset = true;
    this.tell(`UPSET: ${upset.event} before the ${state} of step ${n + 1} of ${plan.steps.length}, ${says}`);
    if (upset.event !== 'the node returns') this.crashBot(5 + (seed % 4) * 20);
    if (upset.event !== 'the bot crashes') await this.simulator.plug(home);
  }

  protected async tick(): Promise<void> {
    this.truth.recordNodes(this.referenceNode);
    await this.clock.advance(toMs(1));
    this.truth.recordGuests();
    await this.runTriggers();
    this.truth.recordNodes(this.referenceNode);
    if (this.now() % POLL_INTERVAL === this.scenario.pollOffset) await this.poll();
  }
}
