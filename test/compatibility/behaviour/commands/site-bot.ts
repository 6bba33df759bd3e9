import { appendFileSync, mkdirSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lastNightOf } from '../../../../adapters/simulator/cluster/demo-past.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import type { Chat } from '../../../../src/core/chat/chat.ts';
import { connectorFor } from '../../../support/fakes/direct-reads.ts';
import { UNLIMITED } from '../../../support/fakes/no-rate-limits.ts';
import { githubPlatform } from '../../../support/platforms/github.ts';
import { ed25519 } from '../../../support/platforms/github-keys.ts';
import { setUpToWatch } from '../watch-level.ts';
import type { Release } from './release.ts';
import type { Site } from './sites.ts';

/** One bot of a release on one site. Its clock stands, so that every recording holds the same times. */

const BEGINNING = Date.parse('2027-01-13T10:10:00+01:00');
export const PLACE = { platform: 'slack', channel: 'C000000OPS' } as const;

const PEOPLE: Readonly<Record<string, { slack: string; roles: string[]; github?: string }>> = {
  alice: { slack: 'U000ALICE', roles: ['admin'], github: 'alice' },
  oscar: { slack: 'U000OSCAR', roles: ['operator'] },
  nina: { slack: 'U0000NINA', roles: ['operator'] },
  vera: { slack: 'U0000VERA', roles: ['viewer'], github: 'vera' },
  bob: { slack: 'U00000BOB', roles: ['viewer'] },
};
const VIEWERS = ['vera', 'bob'];

export const actorOf = (name: string) => ({ platform: 'slack', id: PEOPLE[name]!.slack, name }) as const;

/** Cards are wording, so nobody reads them. */
const chat: Chat = {
  platform: 'slack',
  start: async () => {},
  post: async (place, _card, key) => ({ ...place, message: key }),
  update: async () => {},
  groupsOf: async () => [],
  lastKnownGroupsOf: () => [],
  stop: async () => {},
};

export async function openSiteBot(release: Release, site: Site) {
  let now = BEGINNING;
  // A run looks again at once; the bot's own rounds and its timeouts take their time.
  const wait = (ms: number, signal?: AbortSignal) => release.systemClock.wait(ms < 5000 ? 10 : ms, signal);
  const clock = { now: () => now, wait };
  const wires = { now: clock.now, wait: release.systemClock.wait };
  const simulator = await startSimulator({
    pve: '9.2',
    asRecorded: true,
    speed: 0,
    taskMs: 1,
    clock: { now: clock.now, after: (ms, run) => clearTimeout.bind(null, setTimeout(run, ms)) },
    ssh: { programSha256: release.nodeProgramSha256() },
    ...site.simulator,
  });
  replaceRandomValues(simulator);
  simulator.allowVms('100-299');
  /** Only a file that has changed since a backup or snapshot can be restored from it. */
  const editFiles = () => {
    const etc = join(simulator.files(Number(site.words['103'] ?? 103)), 'etc');
    mkdirSync(join(etc, 'nginx'), { recursive: true });
    for (const file of ['motd', 'nginx/nginx.conf']) {
      appendFileSync(join(etc, file), '# edited\n');
      utimesSync(join(etc, file), new Date(now), new Date(now));
    }
  };
  editFiles();
  for (const daysAgo of [1, 0]) simulator.backups.addRunOfEachJob(lastNightOf(simulator.world) - daysAgo * DAY);
  const staged = site.stage(simulator);
  const github = await githubPlatform(clock.now);
  for (const login of ['alice', '4bob', 'bob-hub']) github.person(login, ed25519(login));
  const vera = github.person('vera', ed25519('vera'), ed25519('lost'));

  const folder = mkdtempSync(join(tmpdir(), 'bascule-behaviour-'));
  const level = site.onlyWatches && setUpToWatch(simulator, release);
  const config = release.configSchema.parse({
    clusters: { off: { ...accessTo(simulator), zone: 'Europe/Paris', ...site.cluster, ...level } },
    people: Object.fromEntries([...site.people, ...VIEWERS].map((name) => [name, PEOPLE[name]])),
    github: { apiUrl: github.apiUrl, webUrl: github.webUrl },
    store: { file: join(folder, 'bascule.sqlite') },
    keys: join(folder, 'keys'),
    limits: UNLIMITED,
    scripts: site.scripts,
  });
  simulator.allowOnNodes(release.wantedAllowances(config, 'off'));
  const errors: string[] = [];
  const log = release.makeLog('error', { write: (line) => errors.push(line) });
  const store = await release.openStore(config.store);
  const bot = release.assembleBot({
    config,
    store,
    clock,
    log,
    wires,
    chats: [chat],
    // Direct reads go through today's adapter, so a release uses the wire.
    clusters: release.connectClusters(config, wires, log, release.isToday ? connectorFor([simulator]) : undefined),
    ssh: release.connectSsh(config, wires, log),
    commands: site.scripts && (await release.loadCommands(config)),
    schedules: [],
    polls: 'by hand',
    onBroken: (error) => errors.push(String(error)),
  });
  await bot.start();

  /** The bot looks once in each `step` of minutes. */
  async function passMinutes(minutes: number, step = 1) {
    for (let left = minutes; left > 0; left -= step) {
      now += step * 60_000;
      simulator.replicationRound();
      simulator.world.reports.catchUp();
      await bot.poller.poll('off');
      await bot.incidents.tick();
    }
    if (errors.length > 0) throw new Error(`${site.name}: ${errors.join('\n')}`);
  }

  let deliveries = 0;
  /** The ids that the bot draws at random, by the names that stand for them in lines and rows, such as `{grant}`. */
  const ids = new Map<string, string>();
  return {
    ids,
    withoutIds: <T>(value: T): T =>
      JSON.parse([...ids].reduce((text, [name, id]) => text.replaceAll(id, name), JSON.stringify(value))),
    bot,
    store,
    simulator,
    /** Vera replaces one of her keys on GitHub. */
    replaceKey: () => vera.keys.splice(1, 1, ed25519('new')),
    /** Alice types it. An error in the bot is no behaviour to record. */
    async type(line: string) {
      const filled = [...ids].reduce((text, [name, id]) => text.replaceAll(name, id), line);
      const text = filled.replace(/(?<=[: ])@(\w+)/g, (_, name: string) => `<@${actorOf(name).id}|${name}>`);
      const reply = async () => undefined;
      deliveries += 1;
      await bot.receiver.command({
        delivery: `${deliveries}`,
        actor: actorOf('alice'),
        place: PLACE,
        input: { text },
        reply,
      });
      if (errors.length > 0) throw new Error(`${site.name}, ${line}: ${errors.join('\n')}`);
    },
    /** Types a line that needs no approval, waits until it has run, and gives the id of its request. */
    async run(line: string) {
      const earlier = new Set((await store.requests({})).map(({ id }) => id));
      editFiles();
      await this.type(line);
      for (let looks = 0; looks < 6000; looks += 1) {
        const request = (await store.requests({})).find(({ id }) => !earlier.has(id));
        if (request?.state === 'done') return request.id;
        if (request?.state !== 'approved' && request?.state !== 'running')
          throw new Error(`${site.name}: ${line} is ${request?.state}: ${request?.note}`);
        simulator.haRound();
        simulator.world.reports.catchUp();
        await sleep(20);
      }
      throw new Error(`${site.name}: ${line} never ended`);
    },
    passMinutes,
    /** On two nodes, the admin then gives the other one quorum by hand. */
    async loseNode(node: string) {
      await simulator.unplug(node);
      await passMinutes(2);
      if (simulator.nodes.length === 2) simulator.world.expect(1);
      await passMinutes(4);
    },
    async lookUpIds(): Promise<Record<string, string>> {
      const alert = (await store.incidents({})).find(({ key }) => key.includes('nas'));
      const [silence] = await store.keptRecords('silences');
      return { ...(alert && { alert: alert.id }), ...(silence && { silence: silence.key }), ...staged };
    },
    async close() {
      await bot.stop();
      await github.close();
      await simulator.close();
      rmSync(folder, { recursive: true });
    },
  };
}

export type SiteBot = Awaited<ReturnType<typeof openSiteBot>>;

/** Calls name a guest's MAC address, which the simulator draws at random. */
function replaceRandomValues({ world }: Simulator): void {
  for (const { vmid, config } of world.state.guests.values()) {
    const digits = String(vmid).padStart(4, '0');
    for (const [key, value] of Object.entries(config)) {
      if (typeof value !== 'string') continue;
      config[key] = value
        .replace(/BC:24:11(:\w\w){3}/, `BC:24:11:00:${digits.slice(0, 2)}:${digits.slice(2)}`)
        .replace(/\w{8}(-\w{4}){3}-\w{12}/, `00000000-0000-4000-8000-00000000${digits}`);
    }
  }
}

function accessTo(simulator: Simulator) {
  const nodes = simulator.nodes.map((node) => {
    const { host, port, hostKey } = simulator.ssh(node);
    return [node, { host, port, hostKeys: [hostKey] }] as const;
  });
  return {
    urls: simulator.urls,
    token: simulator.token('root@pam!root'),
    fingerprints: [simulator.fingerprint],
    alerts: [{ slack: PLACE.channel }],
    shell: { user: simulator.sshUser, key: simulator.sshKey, nodes: Object.fromEntries(nodes) },
  };
}
