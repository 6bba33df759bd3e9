import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { type FakeDiscord, startDiscord } from '../support/platforms/discord.ts';
import { type FakeSlack, startSlack } from '../support/platforms/slack.ts';
import { type Running, run } from './processes.ts';

export const ALICE = { slack: 'U000ALICE', discord: 'alice' } as const;
export const OPS = 'C000OPS';

/** What `cluster.ts` prints. */
export interface Cluster {
  readonly urls: readonly string[];
  readonly fingerprint: string;
  readonly token: string;
}

/** A simulated cluster in a process of its own. */
export async function openCluster(thinksMs = 0, qdevice = ''): Promise<Cluster & { close(): Promise<void> }> {
  const running = run('test/bench/cluster.ts', [String(thinksMs), qdevice]);
  const cluster = JSON.parse(await running.prints('"urls"')) as Cluster;
  return { ...cluster, close: () => running.end() };
}

/** A workspace whose clock stands still, so that no load lets a command time out. */
export async function openSlack(): Promise<FakeSlack> {
  const slack = await startSlack();
  slack.clock.freeze();
  slack.user(ALICE.slack, { name: 'alice' });
  return slack;
}

/** A server with `/quorum` registered. */
export async function openDiscord(): Promise<FakeDiscord> {
  const discord = await startDiscord();
  discord.clock.freeze();
  discord.world.commands.guild = [{ id: discord.world.newId(), type: 1, name: 'quorum', description: 'Votes' }];
  return discord;
}

export interface Platforms {
  readonly slack?: FakeSlack;
  readonly discord?: FakeDiscord;
  /** Slack delivers to this port instead of a socket. */
  readonly port?: number;
}

/** More flags for Node, such as `--cpu-prof`. */
const flags = () => process.env.BASCULE_FLAGS?.split(' ').filter((flag) => flag !== '') ?? [];

const root = join(import.meta.dirname, '../..');
let launcher: string | undefined;

/** The launcher of a package built from these sources: beside the sources it would run those. */
function packaged(): string {
  if (launcher) return launcher;
  execFileSync(process.execPath, [join(root, 'bin/build.js')]);
  const folder = mkdtempSync(join(tmpdir(), 'bascule-package-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  for (const name of ['bin', 'dist', 'package.json']) cpSync(join(root, name), join(folder, name), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  launcher = relative(root, join(folder, 'bin/bascule.cjs'));
  return launcher;
}

/** The product as people start it, with a config file and a store on disk of its own. */
export function startOurs(
  folder: string,
  cluster: Cluster,
  platforms: Platforms,
  more: { readonly config?: object; readonly flags?: readonly string[]; readonly env?: Record<string, string> } = {},
): Running {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, 'bascule.yaml');
  const { urls, fingerprint, token } = cluster;
  const { slack, discord, port } = platforms;
  const config = {
    ...(slack && { slack: { botToken: slack.botToken, apiUrl: slack.apiUrl, ...slackWay(slack, port) } }),
    ...(discord && { discord: { botToken: discord.token, guild: discord.guildId, apiUrl: discord.apiUrl } }),
    clusters: { off: { urls, token, fingerprints: [fingerprint] } },
    limits: UNLIMITED,
    people: {
      alice: { slack: ALICE.slack, ...(discord && { discord: discord.user(ALICE.discord).id }), roles: ['admin'] },
    },
  };
  // JSON is YAML.
  writeFileSync(file, JSON.stringify({ ...config, ...more.config }));
  return run(packaged(), ['start', '--config', file], more.env, [...flags(), ...(more.flags ?? [])]);
}

const slackWay = (slack: FakeSlack, port: number | undefined) =>
  port === undefined ? { appToken: slack.appToken } : { signingSecret: slack.signingSecret, listen: { port } };

export function startBareBolt(slack: FakeSlack, port?: number): Running {
  return run('test/bench/bare-bolt.js', [], {
    SLACK_API: slack.apiUrl,
    BOT_TOKEN: slack.botToken,
    APP_TOKEN: slack.appToken,
    SIGNING_SECRET: slack.signingSecret,
    ...(port === undefined ? {} : { PORT: String(port) }),
  });
}

export function startBareDiscord(discord: FakeDiscord): Running {
  return run('test/bench/bare-discord.js', [], { DISCORD_API: discord.apiUrl, BOT_TOKEN: discord.token });
}

/** A port that was free a moment ago: the bots are told theirs in advance, as behind a proxy. */
export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  if (address === null || typeof address === 'string') throw new Error('no port');
  return address.port;
}
