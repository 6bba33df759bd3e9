import { ApiRouter } from '../../adapters/simulator/api/router.ts';
import { lastNightOf } from '../../adapters/simulator/cluster/demo-past.ts';
import type { WorldSpec } from '../../adapters/simulator/cluster/types.ts';
import { type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { ChannelQueue } from '../../adapters/ssh/channel-queue.ts';
import { connectNodes } from '../../adapters/ssh/cluster.ts';
import { openStore } from '../../adapters/store/index.ts';
import { configSchema } from '../../src/config/schema.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { Chat, ChatListener } from '../../src/core/chat/chat.ts';
import { systemClock } from '../../src/core/clock.ts';
import type { NodeProgramTransport } from '../../src/core/node-program/nodes.ts';
import { nodePrograms } from '../integration/month/nodes.ts';
import { sshOf } from '../support/fakes/bot-world.ts';
import { allowDirectReads } from '../support/fakes/direct-reads.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { assembleTestBot } from '../support/fakes/test-bot.ts';
import { OPS } from './bots.ts';
import { SimulatedTime } from './simulated-time.ts';

/**
 * The whole bot on a simulated cluster, whose calls and tasks take assumed times. It replaces the system's clock and the
 * simulator's router, so it needs a process of its own.
 */

const SECONDS = { read: 0.04, write: 0.15, program: 0.52, ping: 2, sshTimeout: 10, otherStage: 0.8 };

/** A start takes about 3 s. The tasks of an overwrite take 112 s together, which is the work that its goal is set for. */
// biome-ignore format: this is a table
const STAGE_SECONDS: Readonly<Record<string, number>> = {
  checking: 0.5, locked: 0.3, stopping: 3, starting: 2.5, started: 0.7,
  writing: 51, written: 1, unpacking: 51, complete: 2,
};

const PEOPLE = { alice: 'U000ALICE', bob: 'U00000BOB' } as const;

export interface TimedTask {
  readonly type: string;
  readonly vmid: number;
  readonly from: number;
  readonly to: number;
}

const { answer } = ApiRouter.prototype;

function delayCalls(time: SimulatedTime): void {
  ApiRouter.prototype.answer = async function (...call) {
    await (call[1] === 'GET' ? time.wait(SECONDS.read * 1000) : time.holdCall(SECONDS.write * 1000));
    return answer.apply(this, call);
  };
}

/** Returns the list to which each task is added when it ends. */
function delayTasks({ tasks }: Simulator, time: SimulatedTime, stages: typeof STAGE_SECONDS): readonly TimedTask[] {
  const ended: TimedTask[] = [];
  const start = tasks.start.bind(tasks);
  tasks.start = (spec, work, onEnd) =>
    start(
      spec,
      async (run) => {
        const from = time.now();
        const pass: typeof run.pass = async (_, stage) => {
          await run.wait((stages[stage ?? ''] ?? SECONDS.otherStage) * 1000);
          await run.pass(0, stage);
        };
        await work({ ...run, pass });
        ended.push({ type: spec.type, vmid: Number(spec.id), from, to: time.now() });
      },
      onEnd,
    );
  return ended;
}

function delayedNodePrograms(simulator: Simulator, time: SimulatedTime): NodeProgramTransport {
  const programs = nodePrograms(simulator);
  const channels = new Map(simulator.nodes.map((node) => [node, new ChannelQueue()]));
  const ask: NodeProgramTransport['ask'] = async (node, request, ...rest) => {
    const slot = simulator.world.node(node).powered ? channels.get(node)?.take(false) : undefined;
    await slot?.ready;
    let seconds = simulator.world.node(node).powered ? SECONDS.program : SECONDS.sshTimeout;
    if (request.verb === 'guest.adopt' && request.mode !== 'probe') {
      // It pings the old node, and then the guest if that has a fixed address.
      const card = simulator.world.guest((request.args as { vmid: number }).vmid)?.config['net0'];
      seconds += SECONDS.ping * (/ip=\d/.test(String(card)) ? 2 : 1);
    }
    await time.wait(seconds * 1000);
    slot?.leave();
    return time.standStillFor(programs.ask(node, request, ...rest));
  };
  const hello = async (node: string) =>
    (await ask(node, { verb: 'hello', mode: 'run', id: 'hello', args: {} })) as never;
  return { ...programs, ask, hello };
}

/** A chat that only keeps the cards. */
function keepCards(cards: Card[], onStart: (listener: ChatListener) => void): Chat {
  return {
    platform: 'slack',
    start: async (listener) => onStart(listener),
    post: async (_, card) => ({ platform: 'slack', channel: OPS, message: String(cards.push(card)) }),
    update: async (_, card) => void cards.push(card),
    groupsOf: async () => [],
    lastKnownGroupsOf: () => [],
    stop: async () => undefined,
  };
}

export async function openTimedSite(world: WorldSpec, stages: typeof STAGE_SECONDS = {}) {
  const time = new SimulatedTime();
  // Limits for the network run on the system's clock, and the network is simulated here.
  Object.assign(systemClock, { wait: time.wait });
  delayCalls(time);
  allowDirectReads('all');
  const ssh = { programSha256: nodeProgramSha256() };
  const simulator = await startSimulator({ speed: 1, clock: time, world, ssh });
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) simulator.grant(ugid, '/vms', 'PVEVMAdmin');
  const tasks = delayTasks(simulator, time, { ...STAGE_SECONDS, ...stages });
  simulator.backups.addRunOfEachJob(lastNightOf(simulator.world));
  await time.pass(15 * 60);

  const { fingerprint, urls } = simulator;
  const home = { urls, token: simulator.token('bascule@pve!operate'), fingerprints: [fingerprint] };
  const config = configSchema.parse({
    clusters: { home: { ...home, shell: sshOf(simulator), alerts: [{ slack: OPS }] } },
    people: { alice: { slack: PEOPLE.alice, roles: ['admin'] }, bob: { slack: PEOPLE.bob, roles: ['admin'] } },
    limits: UNLIMITED,
    store: { file: ':memory:' },
  });
  const cards: Card[] = [];
  const logged: string[] = [];
  const started = Promise.withResolvers<ChatListener>();
  const store = await openStore(config.store);
  const bot = assembleTestBot(logged, {
    ...{ config, store, simulators: [simulator], clock: time, schedules: [] },
    chats: [keepCards(cards, started.resolve)],
    ssh: [connectNodes('home', delayedNodePrograms(simulator, time), time)],
  });
  await time.during(bot.start());
  const listener = await started.promise;
  let isOpen = true;
  void (async () => {
    while (isOpen) await Promise.all([bot.poller.poll('home'), time.wait(10_000)]);
  })();
  await time.pass(65);

  const from = (name: keyof typeof PEOPLE) =>
    ({
      actor: { platform: 'slack', id: PEOPLE[name], name },
      place: { platform: 'slack', channel: OPS },
      delivery: crypto.randomUUID(),
      reply: async (card: Card) => void cards.push(card),
    }) as const;
  const buttonFor = (label: RegExp) =>
    cards.flatMap(({ actions = [] }) => actions).findLast((button) => label.test(button.label));
  const state = async () => (await store.requests({ limit: 1 }))[0]?.state;

  /** Alice asks and confirms, and Bob approves after so many seconds. Resolves the time of his click when the run is done. */
  async function carryOut(text: string, approvalSeconds: number, typed = ''): Promise<number> {
    await time.during(listener.command({ ...from('alice'), input: { text } }));
    await time.pass(1);
    const [confirm, approve] = [buttonFor(/^Confirm/), buttonFor(/^Approve/)];
    if (!approve) throw new Error(`${text} was answered with ${JSON.stringify(cards.at(-1))}`);
    if (confirm) await time.during(listener.click({ ...from('alice'), ref: confirm.ref, answers: { typed } }));
    await time.pass(approvalSeconds);
    const approvedAt = time.now();
    await time.during(listener.click({ ...from('bob'), ref: approve.ref }));
    while (/approved|running/.test((await state()) ?? '')) await time.pass(5);
    if ((await state()) !== 'done')
      throw new Error(`${text} is ${await state()}: ${JSON.stringify([cards.at(-1), logged])}`);
    return approvedAt;
  }

  async function close(): Promise<void> {
    isOpen = false;
    await time.during(bot.stop());
    await simulator.close();
  }
  return { carryOut, close, simulator, tasks, time };
}
