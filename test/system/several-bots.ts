import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { BUNDLED_MAIN } from '../support/bundled-main.ts';
import { OPS, PEOPLE, sshOf } from '../support/fakes/bot-world.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { githubPlatform } from '../support/platforms/github.ts';
import { ed25519 } from '../support/platforms/github-keys.ts';
import { type BotProcess, type CrashWorld, launch, until } from './crash-world.ts';

/** Several clusters, and bots that are started as people start them and share one PostgreSQL. */

export const HOOK_SECRET = 'correct-horse-battery';

export interface SpreadBot extends BotProcess {
  readonly hooks: string;
  /** The text at that path of its health address. */
  get(path: string): Promise<string>;
  clusters(): Promise<readonly string[]>;
  leads(): Promise<boolean>;
}

export type SpreadBots = Awaited<ReturnType<typeof openSpreadBots>>;

export async function openSpreadBots({ slack, folder }: CrashWorld, url: string, names: readonly string[]) {
  const simulators = new Map<string, Simulator>();
  const ssh = { programSha256: nodeProgramSha256() };
  for (const name of names) simulators.set(name, await startSimulator({ taskMs: 60, ssh }));
  const github = await githubPlatform(() => Date.now());
  github.person('lea-hub', ed25519('lea'));
  const people = Object.entries(PEOPLE).map(([name, { slack: id, roles }]) => [name, { slack: id, roles }]);
  const config = {
    slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
    clusters: Object.fromEntries([...simulators].map(([name, simulator]) => [name, clusterOf(simulator)])),
    github: { apiUrl: github.apiUrl, webUrl: github.webUrl, token: github.token },
    people: { ...Object.fromEntries(people), lea: { slack: 'U00000LEA', roles: ['viewer'], github: 'lea-hub' } },
    limits: UNLIMITED,
    store: { url },
    health: { port: 0 },
    hooks: { port: 0 },
  };
  const started: BotProcess[] = [];
  return {
    simulator: (name: string) => simulators.get(name)!,
    bot(spread = true): Promise<SpreadBot> {
      const file = join(folder, `bascule-${started.length}.yaml`);
      writeFileSync(file, JSON.stringify({ ...config, spread }), { mode: 0o600 });
      const bot = launch([BUNDLED_MAIN, 'start', '--config', file], {});
      started.push(bot);
      return listening(bot);
    },
    /** Of all bots so far. */
    log: () => started.flatMap(({ lines }) => lines),
    async close() {
      await Promise.all(started.map((bot) => bot.kill()));
      await Promise.all([github, ...simulators.values()].map((one) => one.close()));
    },
  };
}

const clusterOf = (simulator: Simulator) => ({
  urls: simulator.urls,
  token: simulator.token('bascule@pve!operate'),
  fingerprints: [simulator.fingerprint],
  shell: sshOf(simulator),
  house: { ct: { replicateTo: ['ovh3', 'ovh1'] } },
  watch: { status: '2s', resources: '2s', hookSecret: HOOK_SECRET },
  alerts: [{ slack: OPS }],
});

async function listening(bot: BotProcess): Promise<SpreadBot> {
  const urlOf = (says: string): Promise<string> =>
    until(`the bot logs "${says}"`, () => {
      if (bot.process.exitCode !== null) throw new Error(`the bot ended:\n${bot.lines.join('\n')}`);
      const line = bot.lines.find((one) => one.includes(says));
      return line && JSON.parse(line).url;
    });
  const health = await urlOf('health and metrics');
  const get = async (path: string) => (await fetch(`${health}${path}`)).text();
  return {
    ...bot,
    hooks: await urlOf('listens for webhooks'),
    get,
    clusters: async () => /^clusters of this bot: (?!none)(.+)$/m.exec(await get('/healthz'))?.[1]?.split(', ') ?? [],
    leads: async () => (await get('/readyz')) === 'ready\n',
  };
}
