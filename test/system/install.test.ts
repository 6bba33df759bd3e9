import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { builtinModules } from 'node:module';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { monitoringOnlyConfig } from '../../bin/generate/manual.ts';
import { QUORUM_OK } from '../../src/core/text/common-words.ts';
import { root } from '../integration/manual/pages.ts';
import { type FakeSlack, startSlack } from '../support/platforms/slack.ts';
import { useRealTime } from '../support/setup/time.ts';
import { copyRepository, endAll, librariesWithoutLicence, npmAlone, type Run, readRoot, run } from './clean-install.ts';
import { until } from './crash-world.ts';

// What is installed is started as people start it, with nothing of ours in its environment.
useRealTime();

/** The image without a container engine: the steps of the Dockerfile, each stage in a clean folder of its own. */
const dockerfile = readRoot('Dockerfile');
const manifest = JSON.parse(readRoot('package.json')) as {
  dependencies: Record<string, string>;
  devDependencies: Record<string, string>;
  optionalDependencies: Record<string, string>;
};

interface Component {
  readonly name: string;
  readonly licenses?: readonly { readonly license?: { readonly id?: string }; readonly expression?: string }[];
}
/** MPL-2.0 asks for the source of changed files alone, and we change none. */
const FREE = new Set(
  '0BSD Apache-2.0 BSD-2-Clause BSD-3-Clause BlueOak-1.0.0 CC0-1.0 ISC MIT MPL-2.0 Unlicense'.split(' '),
);
const licences = ({ licenses = [] }: Component) =>
  licenses.flatMap(({ license, expression }) => (license?.id ?? expression ?? 'none').match(/[\w.-]+/g) ?? []);

let place: string;
let app: string;

/** Does what WORKDIR, COPY and RUN say. Paths of the image are below `place`; steps for the system itself need root. */
function buildImage(repository: string): void {
  let folder = place;
  for (const [, word, rest = ''] of dockerfile.matchAll(/^(WORKDIR|COPY|RUN) (.+)$/gm)) {
    if (word === 'WORKDIR') {
      folder = join(place, rest);
      mkdirSync(folder, { recursive: true });
    } else if (word === 'RUN') {
      if (!/ \/\w/.test(rest)) execFileSync('sh', ['-c', rest], { cwd: folder, stdio: 'pipe', env: npmAlone });
    } else {
      const [, stage, names = ''] = /^(--from=\w+ )?(.+)$/.exec(rest)!;
      const [to = '', ...from] = names.split(' ').reverse();
      for (const name of from) {
        const source = join(stage ? place : repository, name);
        cpSync(source, statSync(source).isDirectory() ? join(folder, to) : join(folder, name), {
          recursive: true,
          verbatimSymlinks: true,
        });
      }
    }
  }
  app = folder;
  const [, target = '', link = ''] = /^RUN ln -s (\/\S+) \/usr\/local\/bin\/(\S+)$/m.exec(dockerfile)!;
  for (const name of ['bin', 'data']) mkdirSync(join(place, name));
  symlinkSync(join(place, target), join(place, 'bin', link));
}

beforeAll(() => {
  place = mkdtempSync(join(tmpdir(), 'bascule-install-'));
  const repository = join(place, 'repository');
  const ignored = readRoot('.dockerignore').split('\n');
  copyRepository(repository, (file) => !ignored.includes(file.split('/')[0]!));
  buildImage(repository);
}, 600_000);
afterEach(endAll);
afterAll(() => rmSync(place, { recursive: true, force: true }));

const [, entry = ''] = /^ENTRYPOINT \["(.+)"\]$/m.exec(dockerfile)!;

/** Runs the image's entry point. */
const bascule = (args: readonly string[], env: Record<string, string> = {}): Run =>
  run([join(place, 'bin', entry), ...args], { cwd: app, env });

describe('a production install', () => {
  test('holds what is needed to run, and nothing that only tests need', () => {
    const installed = (name: string) => existsSync(join(app, 'node_modules', name, 'package.json'));
    expect(Object.keys(manifest.dependencies).filter((name) => !installed(name))).toEqual([]);
    const tools = ['vitest', 'typescript', '@biomejs/biome', 'playwright-core', 'fast-check', 'rolldown'];
    expect(tools.filter((name) => !(name in manifest.devDependencies) || installed(name))).toEqual([]);
    expect(Object.keys(manifest.optionalDependencies).filter(installed)).toEqual([]);
    expect(readdirSync(app).sort()).toEqual(['LICENSE', 'bin', 'dist', 'node_modules', 'package.json']);
  });

  test('has a licence file or a notice for each library', () => {
    expect(librariesWithoutLicence(app)).toEqual([]);
  });

  test('has a bill of materials: every package that ships, pinned by its hash and under a free licence', () => {
    const [, command] = /"sbom": "([^"]+)"/.exec(readRoot('package.json'))!;
    // npm takes what only developers need for missing here.
    const made = execFileSync('sh', ['-c', `npm pkg delete devDependencies optionalDependencies && ${command}`], {
      cwd: app,
      encoding: 'utf8',
      maxBuffer: 1 << 26,
    });
    const { components } = JSON.parse(made) as { components: readonly Component[] };
    const names = new Set(components.map(({ name }) => name));
    expect(Object.keys(manifest.dependencies).filter((name) => !names.has(name))).toEqual([]);
    const odd = components.filter((one) => !licences(one).some((id) => FREE.has(id)));
    expect(odd.map((one) => `${one.name}: ${licences(one).join(', ')}`)).toEqual([]);
    const lock = JSON.parse(readRoot('package-lock.json')) as {
      packages: Record<string, { integrity?: string }>;
    };
    expect(Object.keys(lock.packages).filter((path) => path !== '' && !lock.packages[path]!.integrity)).toEqual([]);
  });

  test('explains itself', async () => {
    const { out, ended } = bascule(['--help']);
    expect(await ended).toBe(0);
    for (const verb of [
      'demo',
      'start',
      'setup slack',
      'setup discord',
      'policy check',
      'policy explain',
      'config schema',
    ])
      expect(out()).toContain(`bascule ${verb}`);
  });

  test('does not start without a config, and says what to do', async () => {
    const { out, ended } = bascule(['start']);
    expect(await ended).toBe(1);
    expect(out()).toContain('bascule.yaml does not exist');
    expect(out()).toContain('--config');
    expect(out()).not.toMatch(/\bat .*\.[jt]s:\d+/);
  });

  test('prints the Slack manifest and checks the policies while there is no token yet, as the manual has it', async () => {
    const file = join(place, 'first.yaml');
    writeFileSync(file, readRoot('bascule.example.yaml'));
    const [, later] = /```ini\n((?:\w+=later\n)+)```/.exec(readRoot('docs/reference/install-and-remove.md'))!;
    const env = Object.fromEntries(
      later!
        .trim()
        .split('\n')
        .map((line) => line.split('=') as [string, string]),
    );
    const setup = bascule(['setup', 'slack', '--config', file], env);
    expect(await setup.ended).toBe(0);
    const { features, settings } = JSON.parse(setup.out()) as Record<string, Record<string, unknown>>;
    expect(features!['slash_commands']).toMatchObject([{ command: '/pve' }]);
    expect(settings!['socket_mode_enabled']).toBe(true);
    const check = bascule(['policy', 'check', '--config', file], env);
    expect(await check.ended).toBe(0);
    expect(check.out()).toContain('The policies are valid');
  });

  test('runs the demo', async () => {
    const { out, child, ended } = bascule(['demo']);
    const url = await until('the demo prints its address', () => /http:\/\/127\.0\.0\.1:\d+\//.exec(out())?.[0]);
    expect((await fetch(url)).status).toBe(200);
    child.kill('SIGTERM');
    expect(await ended).toBe(0);
    // Its address, a shell, and the way to one's own cluster.
    expect(out().trim().split('\n')).toHaveLength(3);
    expect(out()).toMatch(/^For your own cluster: .+ init$/m);
  });
});

describe('the watch-only config of bascule.example.yaml, in a production install', () => {
  let simulator: Simulator;
  let slack: FakeSlack;
  beforeAll(async () => {
    simulator = await startSimulator({ taskMs: 20, github: true });
    slack = await startSlack();
    slack.clock.freeze();
  });
  afterAll(async () => {
    await slack?.stop();
    await simulator?.close();
  });

  test('becomes ready, answers, writes nothing but its store and its compile cache, and ends when told', async () => {
    const data = join(place, 'data');
    const home = join(place, 'home');
    mkdirSync(home);
    const port = await freePort();
    const config = parse(monitoringOnlyConfig()) as WatchOnly;
    config.slack.apiUrl = slack.apiUrl;
    config.clusters['home']!.urls = simulator.urls;
    config.clusters['home']!.fingerprints = [simulator.fingerprint];
    config.github = { apiUrl: simulator.github.apiUrl };
    config.health = { port };
    writeFileSync(join(data, 'bascule.yaml'), stringify(config), { mode: 0o600 });
    const secrets = {
      SLACK_BOT_TOKEN: slack.botToken,
      SLACK_APP_TOKEN: slack.appToken,
      PVE_TOKEN: simulator.token('bascule@pve!watch'),
    };
    const program = () => listing(app).filter((file) => !file.startsWith('node_modules/.cache/bascule/'));
    const before = program();
    const { child, out, ended } = bascule(['start', '--config', join(data, 'bascule.yaml')], {
      HOME: home,
      TMPDIR: home,
      ...secrets,
    });
    const status = async (path: string) =>
      fetch(`http://127.0.0.1:${port}${path}`).then(
        (answer) => answer.status,
        () => 0,
      );
    await until(
      'it is ready',
      async () => {
        if (child.exitCode !== null) throw new Error(`it ended:\n${out()}`);
        return (await status('/readyz')) === 200 || undefined;
      },
      120,
    );
    expect(slack.sockets.connections.length, 'connections of a bot that calls itself ready').toBeGreaterThan(0);
    expect(await status('/healthz')).toBe(200);

    const [alice] = Object.values(config.people);
    const person = slack.user(alice!.slack, { name: 'alice' });
    await person.says('/pve quorum', { channel: 'C000OPS' }).acked();
    await slack.shows('C000OPS', `${QUORUM_OK}, can lose 1 more node: cluster home`, { as: alice!.slack });
    await person.says('/pve ct start 115', { channel: 'C000OPS' }).acked();
    await slack.shows('C000OPS', 'The bot is read-only on this cluster', { as: alice!.slack });
    expect(simulator.effects.all).toEqual([]);

    child.kill('SIGTERM');
    expect(await ended).toBe(0);
    expect(program()).toEqual(before);
    expect(readdirSync(home)).toEqual([]);
    expect(readdirSync(data).sort()).toEqual(['bascule.yaml', 'var']);
    for (const secret of Object.values(secrets)) expect(out()).not.toContain(secret.split('=').at(-1));
  });
});

describe('the Dockerfile', () => {
  const sources = ['src', 'handlers', 'adapters', 'policies'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && /\.(ts|js)$/.test(entry.name))
      .map((entry) => relative(root, join(entry.parentPath, entry.name))),
  );
  const texts = new Map(sources.map((file) => [file, readRoot(file)]));

  test('installs every package that production code imports', () => {
    const builtIn = new Set(builtinModules);
    const packages = [...texts.values()].flatMap((text) =>
      [
        ...text.matchAll(
          /^(?:import|export)\b[^'"]*? from ['"]([^.'"][^'"]*)['"]|\b(?:import|createRequire\(import\.meta\.url\))\(['"]([^.'"][^'"]*)['"]\)|\bresolve\(['"](@[^'"]+)['"]\)/gm,
        ),
      ].map(([whole, from, later, file]) => ({ whole, name: packageOf(from ?? later ?? file!) })),
    );
    const needed = new Set(
      packages
        .filter(({ whole, name }) => !/^import type/.test(whole) && !name.startsWith('node:') && !builtIn.has(name))
        .map(({ name }) => name),
    );
    expect(needed.size).toBeGreaterThan(8);
    expect([...needed].filter((name) => !(name in manifest.dependencies))).toEqual([]);
    // Bolt names this one as a peer, and npm packs no peers: `npm ls` would miss it wherever the package is installed.
    expect(Object.keys(manifest.dependencies).filter((name) => !needed.has(name))).toEqual(['@types/express']);
  });

  test('runs as somebody without rights, with a health check that asks what the bot serves', () => {
    expect(dockerfile).toMatch(/^USER node$/m);
    expect(dockerfile).toMatch(/^ENV .*\bcontainer=docker( |$)/m);
    const [, path] = /HEALTHCHECK[\s\S]*127\.0\.0\.1:\d+(\/\w+)/.exec(dockerfile)!;
    expect(texts.get('src/health/health.ts')).toContain(`'${path}'`);
    expect(dockerfile).not.toMatch(/TOKEN|SECRET|PASSWORD/);
  });
});

interface WatchOnly {
  readonly slack: { apiUrl?: string };
  readonly clusters: Record<string, { urls: readonly string[]; fingerprints: readonly string[] }>;
  readonly people: Record<string, { readonly slack: string }>;
  github?: { readonly apiUrl: string };
  health?: { readonly port: number };
}

const packageOf = (name: string): string =>
  name
    .split('/')
    .slice(0, name.startsWith('@') ? 2 : 1)
    .join('/');

/** Every file below a folder with its size and time of change. */
function listing(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
    .map((file) => {
      const { size, mtimeMs } = statSync(file);
      return `${relative(folder, file)} ${size} ${mtimeMs}`;
    });
}

/** The bot's health address is a setting, so a number is needed beforehand. */
async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const { port } = server.address() as AddressInfo;
  await new Promise((done) => server.close(done));
  return port;
}
