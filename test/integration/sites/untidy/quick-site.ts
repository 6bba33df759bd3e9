import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withVmImages } from '../../../../adapters/simulator/cluster/cloud-images.ts';
import { lastNightOf } from '../../../../adapters/simulator/cluster/demo-past.ts';
import { UNTIDY_VMIDS, untidyWorld } from '../../../../adapters/simulator/cluster/untidy-world.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { connectNodes } from '../../../../adapters/ssh/cluster.ts';
import { openStore } from '../../../../adapters/store/index.ts';
import { loadCommands } from '../../../../src/app.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import { wantedAllowances } from '../../../../src/config/wanted-allowances.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import type { Chat, ChatListener } from '../../../../src/core/chat/chat.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { NewAuditEntry } from '../../../../src/core/store/store.ts';
import { SimulatedTime } from '../../../bench/simulated-time.ts';
import { OPS, sshOf } from '../../../support/fakes/bot-world.ts';
import { UNLIMITED } from '../../../support/fakes/no-rate-limits.ts';
import { assembleTestBot } from '../../../support/fakes/test-bot.ts';
import { collectRefusals, misfitAdviceInAudit } from '../../../support/oracles/option-advice.ts';
import { nodePrograms } from '../../month/nodes.ts';

/** The whole bot on the untidy site, with a simulated clock and a chat that only keeps cards. A request costs no waiting. */

const ACCOUNTS = { alice: 'U000ALICE', oscar: 'U000OSCAR', nina: 'U0000NINA' } as const;
type Name = keyof typeof ACCOUNTS;

const LONGEST_RUN = 2 * 3600;

export interface Answer {
  /** It is missing if the line was refused. */
  readonly request?: RequestRecord;
  /** The refusal, or what the plan has turned into. */
  readonly card: Card;
}

function configFor(simulator: Simulator) {
  const guests = Object.values(UNTIDY_VMIDS);
  const template = join(import.meta.dirname, '../../../../adapters/simulator/demo-site.conf');
  const house = {
    rules: { onboot: true, backup: true },
    units: [{ guests, restart: ['nginx'] }],
    snapshots: [{ vmids: guests, keep: { daily: '5d' } }],
    proxy: { vmid: UNTIDY_VMIDS.replicated, template, upstreams: ['10.1.0.0/24'], addresses: ['203.0.113.10'] },
  };
  const { fingerprint, urls } = simulator;
  const access = { urls, token: simulator.token('bascule@pve!operate'), fingerprints: [fingerprint] };
  const people = Object.entries(ACCOUNTS).map(([name, slack]) => [name, { slack, roles: ['admin'], github: name }]);
  return configSchema.parse({
    clusters: { attic: { ...access, house, shell: sshOf(simulator), alerts: [{ slack: OPS }] } },
    github: { apiUrl: simulator.github.apiUrl },
    people: Object.fromEntries(people),
    limits: UNLIMITED,
    store: { file: ':memory:' },
  });
}

function chatKeeping(cards: Card[], onStart: (listener: ChatListener) => void): Chat {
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

export async function openQuickSite() {
  const time = new SimulatedTime();
  const world = withVmImages(untidyWorld(), ['VM.Snapshot.Rollback'], ['Sys.Syslog']);
  const ssh = { programSha256: nodeProgramSha256() };
  const simulator = await startSimulator({ speed: 1, clock: time, world, ssh, github: true });
  const config = configFor(simulator);
  simulator.allowOnNodes(wantedAllowances(config, 'attic'));
  simulator.allowVms('100-299');
  const proxy = simulator.files(UNTIDY_VMIDS.replicated);
  writeFileSync(join(proxy, 'usr/bin/certbot'), '', { mode: 0o755 });
  mkdirSync(join(proxy, 'etc/nginx/conf.d'));
  writeFileSync(join(proxy, 'etc/nginx/nginx.conf'), 'http {\n  include /etc/nginx/conf.d/*.conf;\n}\n');
  simulator.backups.addRunOfEachJob(lastNightOf(simulator.world));

  const cards: Card[] = [];
  const logged: string[] = [];
  const started = Promise.withResolvers<ChatListener>();
  const store = await openStore(config.store);
  const commands = await loadCommands(config);
  const refusals: NewAuditEntry[] = [];
  collectRefusals(store, refusals);
  const bot = assembleTestBot(logged, {
    ...{ config, commands, store, simulators: [simulator], clock: time, schedules: [] },
    chats: [chatKeeping(cards, started.resolve)],
    ssh: [connectNodes('attic', nodePrograms(simulator), time)],
  });
  await time.during(bot.start());
  const listener = await started.promise;
  await time.during(bot.poller.poll('attic'));
  await time.pass(60);

  const from = (name: Name) =>
    ({
      actor: { platform: 'slack', id: ACCOUNTS[name], name },
      place: { platform: 'slack', channel: OPS },
      delivery: crypto.randomUUID(),
      reply: async (card: Card) => void cards.push(card),
    }) as const;
  const settle = (work: Promise<void>) => time.during(work.then(() => bot.outbox.settled()));
  const cardsOf = (id: string) => cards.filter(({ decision }) => decision?.id === id);

  async function press(name: Name, label: RegExp, id: string): Promise<void> {
    const button = cardsOf(id)
      .at(-1)
      ?.actions?.find((one) => label.test(one.label));
    if (!button || (await store.request(id))?.state !== 'waiting') return;
    const form = await time.during(listener.prompt({ ...from(name), ref: button.ref }));
    const fields = form?.fields.filter(({ optional }) => !optional) ?? [];
    const answers = Object.fromEntries(fields.map((one) => [one.name, /^Type (\S+)/.exec(one.label)?.[1] ?? 'a test']));
    await settle(listener.click({ ...from(name), ref: button.ref, answers }));
  }

  /** If a plan comes, everybody agrees to it, and its run is awaited. */
  async function carryOut(ask: () => Promise<void>): Promise<Answer> {
    const earlier = cards.length;
    await settle(ask());
    const id = cards.slice(earlier).find(({ decision }) => decision?.stage === 'waiting')?.decision?.id;
    if (id === undefined) return { card: cards.slice(earlier).findLast((card) => card.private) ?? cards.at(-1)! };
    await press('alice', /^(Confirm|Run it)/, id);
    for (const name of ['oscar', 'nina'] as const) await press(name, /^Approve/, id);
    const isUnderWay = async () => /approved|running|undoing/.test((await store.request(id))?.state ?? '');
    for (let waited = 0; waited < LONGEST_RUN && (await isUnderWay()); waited += 5) await time.pass(5);
    await time.during(bot.outbox.settled());
    return { request: await store.request(id), card: cardsOf(id).at(-1)! };
  }

  return {
    simulator,
    time,
    misfitAdvice: () => refusals.flatMap((refusal) => misfitAdviceInAudit(refusal, commands)),
    types: (text: string) => carryOut(() => listener.command({ ...from('alice'), input: { text } })),
    async close() {
      await time.during(bot.stop());
      await simulator.close();
    },
  };
}

export type QuickSite = Awaited<ReturnType<typeof openQuickSite>>;
