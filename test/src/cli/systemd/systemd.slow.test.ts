import { execFileSync, spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { rotateKeyFile } from '../../../../adapters/key-files/rotated.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../../adapters/slack/manifest.ts';
import { openStore } from '../../../../adapters/store/index.ts';
import { auditSealer } from '../../../../src/app.ts';
import { systemdChecks } from '../../../../src/cli/doctor/systemd.ts';
import { commandReadingBotFile } from '../../../../src/cli/how-to-call.ts';
import { checkAndStart } from '../../../../src/cli/init/finish.ts';
import type { OptionValues } from '../../../../src/cli/option-values.ts';
import { commandRegistryFor } from '../../../../src/cli/setup/registry.ts';
import { shareNewFiles } from '../../../../src/cli/systemd/account.ts';
import { assertRootFor, installService } from '../../../../src/cli/systemd/install.ts';
import { serviceWithConfig } from '../../../../src/cli/systemd/installed.ts';
import { chooseConfig } from '../../../../src/cli/systemd/prefer-installed-config.ts';
import { restartService } from '../../../../src/cli/systemd/restart.ts';
import { planRetirement } from '../../../../src/cli/systemd/retire-originals.ts';
import { unitText } from '../../../../src/cli/systemd/unit-text.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { root as repository } from '../../../integration/manual/pages.ts';
import { type FakeSlack, startSlack } from '../../../support/platforms/slack.ts';
import { useRealTime } from '../../../support/setup/time.ts';
import { run } from '../../../system/clean-install.ts';
import { CAN_INSTALL_SERVICE, SERVICE_ID, serviceCan, standInForSystemd } from './systemd-stand-ins.ts';

/** `bascule init --service` on a folder that stands in for the machine. The bot that it starts is real. */

// The service gets nothing of this process's environment.
useRealTime();

let simulator: Simulator;
let slack: FakeSlack;
let root: string;
let home: string;
let env: Record<string, string>;

beforeAll(async () => {
  simulator = await startSimulator({ pve: '9.2', taskMs: 20 });
  slack = await startSlack();
  slack.world.listed.set('C000OPS', { name: 'ops' });
  slack.user('U000ALICE', { name: 'Alice' });
  slack.user('U000OSCAR', { name: 'Oscar' });
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
});
afterAll(async () => {
  await slack?.stop();
  await simulator?.close();
});
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'bascule-machine-'));
  chmodSync(root, 0o755);
  home = join(root, 'root/bot');
  env = standInForSystemd(root);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  vi.stubEnv('INVOCATION_ID', undefined);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
});
afterEach(() => {
  execFileSync(join(root, 'bin/systemctl'), ['stop']);
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

const at = (path: string) => join(root, path);
const read = (path: string) => readFileSync(at(path), 'utf8');
function put(path: string, text: string, mode = 0o600): void {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text, { mode });
}

const configText = (cluster: object = {}, more: object = {}) =>
  stringify({
    slack: { botToken: '${env:SLACK_BOT_TOKEN}', appToken: '${file:secrets/app}', apiUrl: slack.apiUrl },
    clusters: {
      off: {
        urls: simulator.urls.slice(0, 1),
        fingerprints: [simulator.fingerprint],
        token: '${env:PVE_TOKEN}',
        alerts: [{ slack: 'C000OPS' }],
        readonly: true,
        ...cluster,
      },
    },
    people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
    ...more,
  });
const secretsText = () => `SLACK_BOT_TOKEN=${slack.botToken}\nPVE_TOKEN=${simulator.token('bascule@pve!watch')}\n`;

/** Leaves what a bot leaves that has run at a terminal. Returns its store, still open. */
async function setUpAtTerminal(cluster?: object, more?: object) {
  put('root/bot/bascule.yaml', `# ours\n${configText(cluster, more)}`);
  put('root/bot/bascule.env', secretsText());
  put('root/bot/secrets/app', slack.appToken);
  const store = await openStore({ file: join(home, 'var/bascule.sqlite') }, auditSealer(join(home, 'var/keys')));
  await store.saveSetting('mark', 'before the move');
  return store;
}

async function bascule(args: string, cwd = home, more: Record<string, string> = {}) {
  const launcher = join(repository, 'bin/bascule.cjs');
  const typed = run([process.execPath, launcher, ...args.split(' ')], { cwd, env: { ...env, ...more } });
  return { code: await typed.ended, said: typed.out() };
}

const install = () => installService(join(home, 'bascule.yaml'), () => undefined);
const markIn = async (file: string) => {
  const store = await openStore({ file: at(file) });
  return store.setting('mark').finally(() => store.close());
};

const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();

const SSH_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  .privateKey.export({ type: 'sec1', format: 'pem' })
  .toString();
function shellWithKey(name: string) {
  put(`root/bot/${name}`, SSH_KEY);
  return {
    shell: { key: `\${file:${name}}`, nodes: { ovh1: { host: '127.0.0.1', hostKeys: [`SHA256:${'A'.repeat(43)}`] } } },
  };
}

describe.skipIf(!CAN_INSTALL_SERVICE)('init --service', () => {
  test('starts the bot with its store and keys; then backup finds it from the old folder, and init restarts it', async () => {
    await (await setUpAtTerminal()).close();
    const auditKey = read('root/bot/var/keys/audit.key');
    const installed = await bascule('init --service', home, {
      no_proxy: '127.0.0.1',
      https_proxy: 'http://127.0.0.1:9',
    });
    expect(installed.said).toContain('The service runs, and the bot is connected.');
    expect(read('calls')).toMatch(/^enable bascule$[\s\S]*^restart bascule$/m);
    expect(read('etc/bascule/bascule.env')).toContain('HTTPS_PROXY=http://127.0.0.1:9\nNO_PROXY=127.0.0.1\n');
    expect(read('etc/bascule/bascule.yaml')).toMatch(/^# ours\n/);
    expect(read('var/lib/bascule/keys/audit.key')).toBe(auditKey);
    expect(['bascule.yaml', 'var/bascule.sqlite'].filter((name) => existsSync(join(home, name)))).toEqual([]);

    const saved = await bascule('backup saved.gz --config bascule.yaml');
    expect(saved.said).toContain(`The store is ${at('var/lib/bascule/bascule.sqlite')}.`);
    expect(gunzipSync(readFileSync(join(home, 'saved.gz'))).toString()).toContain('before the move');

    const first = read('pid');
    put('token', simulator.token('bascule@pve!operate'));
    const changed = await bascule(`init --changes --pve-token-file ${at('token')} --colleague oscar`, root);
    expect(changed.said).toContain('The service runs, and the bot is connected.');
    expect(changed.said).not.toContain('The bot starts now');
    expect(read('pid')).not.toBe(first);
    expect(read('etc/bascule/bascule.yaml')).toContain(
      '\n  oscar: { name: Oscar, slack: U000OSCAR, roles: [viewer] }\n',
    );
  }, 240_000);

  test('takes every file that the config names, and a secret that only the shell has', async () => {
    put('root/elsewhere/first.sh', 'echo hello\n');
    put('root/bot/own/night.cedar', '// ours\n');
    put('srv/shared.sh', 'echo shared\n', 0o644);
    mkdirSync(at('mnt/log'), { recursive: true });
    vi.stubEnv('HEARTBEAT', 'https://heartbeat.example/ping/1');
    const house = { scripts: { first: '../elsewhere/first.sh', shared: at('srv/shared.sh') } };
    const anchor = { file: at('mnt/log/audit.log') };
    const more = { policy: { directory: join(home, 'own') }, audit: { anchor }, deadMan: { url: '${env:HEARTBEAT}' } };
    await (await setUpAtTerminal({ house }, more)).close();
    await install();
    rmSync(at('root'), { recursive: true });
    const config = readConfig(at('etc/bascule/bascule.yaml'), {});
    const { first, shared } = config.clusters['off']!.house.scripts;
    expect([first, shared]).toEqual([at('etc/bascule/files/first.sh'), at('srv/shared.sh')]);
    expect(config.deadMan?.url).toBe('https://heartbeat.example/ping/1');
    const copies = [first!, join(config.policy.directory!, 'night.cedar'), at('etc/bascule/secrets/app')];
    expect(copies.map((path) => [serviceCan('-r', path), serviceCan('-w', path)])).toEqual(
      copies.map(() => [true, false]),
    );
    expect(serviceCan('-w', anchor.file)).toBe(true);
    expect(read('etc/systemd/system/bascule.service')).toContain(`ReadWritePaths=-${at('mnt/log')}\n`);
  });

  test('leaves none of its own secrets behind, and names the file that a person has made', async () => {
    await (await setUpAtTerminal(shellWithKey('bascule_ed25519'))).close();
    const firstKey = read('root/bot/var/keys/audit.key');
    rotateKeyFile(join(home, 'var/keys'), 'audit');
    for (const name of ['bascule.yaml.old', 'bascule.env.bak', 'bascule.init.json', 'var/keys/factor.key'])
      put(`root/bot/${name}`, 'secret');
    const said: string[] = [];
    await installService(join(home, 'bascule.yaml'), (line) => said.push(line));
    expect(filesIn(home)).toEqual(['bascule.yaml.moved', 'secrets/app']);
    expect(read('root/bot/bascule.yaml.moved')).toMatch(/^#.*\n$/);
    expect(said.join('\n')).toContain(`nothing else needs: ${join(home, 'secrets/app')}\n`);
    expect(read('etc/bascule/bascule_ed25519')).toBe(SSH_KEY);
    expect(read('var/lib/bascule/keys/replaced/audit/1/audit.key')).toBe(firstKey);
  });

  test('deletes neither the key of a person, nor what another bot in that folder needs', async () => {
    await (await setUpAtTerminal(shellWithKey('.ssh/id_ecdsa'))).close();
    put('root/bot/trial.yaml', configText({}, { store: { file: 'trial.sqlite' } }));
    await install();
    expect(filesIn(home)).toEqual([
      '.ssh/id_ecdsa',
      'bascule.yaml.moved',
      'secrets/app',
      'trial.yaml',
      'var/keys/audit.key',
    ]);
  });

  test('keeps the secrets of a config that lay in its folder from the start', async () => {
    await (await setUpAtTerminal(shellWithKey('bascule_ed25519'))).close();
    renameSync(home, at('etc/bascule'));
    await installService(at('etc/bascule/bascule.yaml'), () => undefined);
    expect(filesIn(at('etc/bascule'))).toEqual([
      'bascule.env',
      'bascule.yaml',
      'bascule_ed25519',
      'earlier-folders',
      'secrets/app',
    ]);
    expect(await markIn('var/lib/bascule/bascule.sqlite')).toBe('before the move');
  });

  test('finishes a move that was cut off while it deleted, and spares a file whose copy is gone', async () => {
    await (await setUpAtTerminal()).close();
    const note = planRetirement(join(home, 'bascule.yaml'), readConfig(join(home, 'bascule.yaml')));
    await install();
    put('etc/bascule/moving.json', JSON.stringify(note));
    for (const name of ['bascule.env', 'var/keys/audit.key']) put(`root/bot/${name}`, 'secret');
    rmSync(at('var/lib/bascule/keys/audit.key'));
    await installService(at('etc/bascule/bascule.yaml'), () => undefined);
    expect(filesIn(home)).toEqual(['bascule.yaml.moved', 'secrets/app', 'var/keys/audit.key']);
  });

  test('doctor says that the service is stopped, and that its unit is older than the anchor', async () => {
    await (await setUpAtTerminal()).close();
    await install();
    const file = at('etc/bascule/bascule.yaml');
    put(
      'etc/bascule/bascule.yaml',
      `${read('etc/bascule/bascule.yaml')}audit: { anchor: { file: ${at('audit.log')} } }\n`,
    );
    const findings = async () => (await systemdChecks(file, readConfig(file))[0]!.look()).map(({ says }) => says);
    expect(await findings()).toEqual([expect.stringContaining('does not run'), expect.stringContaining('audit.log')]);
    await installService(file, () => undefined);
    expect(await findings()).toHaveLength(1);
  });

  test('copies nothing from under a running bot, and nothing over the store of another installation', async () => {
    const running = await setUpAtTerminal();
    await expect(install()).rejects.toThrow('a bot runs on');
    await running.close();
    put('var/lib/bascule/bascule.sqlite', 'of another bot');
    await expect(install()).rejects.toThrow('belongs to another installation');
    expect(read('var/lib/bascule/bascule.sqlite')).toBe('of another bot');
    expect(existsSync(at('etc/bascule'))).toBe(false);
  });

  test('after a failure half way the old bot can go on, and the next try takes what it wrote since', async () => {
    await (await setUpAtTerminal()).close();
    put('useradd-fails', '');
    await expect(install()).rejects.toThrow('cannot lock /etc/passwd');
    const config = join(home, 'bascule.yaml');
    expect(chooseConfig({ verb: 'start', config, isNamed: false })).toBe(config);
    const old = await openStore({ file: join(home, 'var/bascule.sqlite') });
    await old.saveSetting('mark', 'after the failure');
    await old.close();
    rmSync(at('useradd-fails'));
    await install();
    expect(await markIn('var/lib/bascule/bascule.sqlite')).toBe('after the failure');
    expect(() => chooseConfig({ verb: 'start', config, isNamed: false })).toThrow('is installed as a service');
  });

  test('root does not follow a link that the bot has put in the place of its store', async () => {
    await (await setUpAtTerminal()).close();
    await install();
    const link = at('var/lib/bascule/bascule.sqlite.factors');
    symlinkSync(at('etc/of-root'), link);
    const choose = () => chooseConfig({ verb: 'enrol', config: join(home, 'bascule.yaml'), isNamed: false });
    expect(choose()).toBe(at('etc/bascule/bascule.yaml'));
    lchownSync(link, SERVICE_ID, SERVICE_ID);
    expect(choose).toThrow(`${link} is a link that does not belong to root`);
  });

  test('shows why a service does not start', async () => {
    await (await setUpAtTerminal()).close();
    await install();
    chmodSync(at('var/lib/bascule/keys/audit.key'), 0o644);
    await expect(restartService()).rejects.toThrow(
      /The service does not start.*other accounts of this machine may read it/s,
    );
  }, 120_000);

  test('ends by saying so if the bot may not have its new secret', async () => {
    await (await setUpAtTerminal({ token: 'bascule@pve!gone=11111111-2222-3333-4444-555555555555' })).close();
    const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    const ending = { wantsService: false, initCommand: 'init', startCommand: 'start' };
    const end = (folder: string, switchOver: 'failed' | 'by-hand') =>
      checkAndStart({ config: at(`${folder}/bascule.yaml`) } as OptionValues, { ...ending, switchOver });
    await expect(end('root/bot', 'by-hand')).rejects.toThrow('The bot was not started');
    expect(printed.mock.calls.join()).toContain('restart it now');
    await install();
    await expect(end('etc/bascule', 'failed')).rejects.toThrow('may not be running with the new secret');
  }, 120_000);

  test('under sudo, the script for the nodes is read with sudo', () => {
    const script = at('etc/bascule/bascule-node.sh');
    expect(commandReadingBotFile(script, 'ssh pve sh', { SUDO_USER: 'alice' })).toBe(`sudo cat ${script} | ssh pve sh`);
    expect(commandReadingBotFile(script, 'ssh pve sh', {})).toBe(`ssh pve sh < ${script}`);
  });

  test('without root, says the line for sudo with the variables to keep', () => {
    put('root/bot/bascule.yaml', configText());
    vi.stubEnv('PVE_TOKEN', 'a secret');
    vi.stubEnv('HTTPS_PROXY', 'http://127.0.0.1:9');
    vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(1000);
    const line =
      /^sudo --preserve-env=\S*HTTPS_PROXY\S*,PVE_TOKEN \/\S+node \/\S+bascule\.cjs init --service --config \/\S+bascule\.yaml$/;
    expect(() => assertRootFor(join(home, 'bascule.yaml'), ['--service'])).toThrow(
      expect.objectContaining({ failure: expect.objectContaining({ next: expect.stringMatching(line) }) }),
    );
  });
});

describe.skipIf(!CAN_INSTALL_SERVICE)('a service that was made by hand', () => {
  const unit = () => `[Service]
DynamicUser=yes
EnvironmentFile=${at('etc/bascule/bascule.env')}
WorkingDirectory=/opt/bascule
ExecStart=/opt/bascule/node_modules/.bin/node node_modules/.bin/bascule start \\
  --config ${at('etc/bascule/bascule.yaml')}
`;
  beforeEach(() => {
    // Whatever is found is set in the environment, which is put back afterwards.
    for (const name of ['SLACK_BOT_TOKEN', 'PVE_TOKEN']) vi.stubEnv(name, undefined);
    put('etc/systemd/system/bascule.service', unit(), 0o644);
    put('etc/bascule/bascule.yaml', configText({}, { store: { file: at('var/lib/bascule/bascule.sqlite') } }), 0o644);
    put('etc/bascule/bascule.env', secretsText());
    put('root/bot/bascule.yaml', configText());
  });
  const configFor = (verb: string, isNamed = false) =>
    chooseConfig({ verb, config: join(home, 'bascule.yaml'), isNamed });

  test('is found from the folder that it was copied from, where no second bot starts', () => {
    put('root/bot/bascule.env', secretsText());
    expect(configFor('backup')).toBe(at('etc/bascule/bascule.yaml'));
    expect(process.stderr.write).toHaveBeenCalledWith(expect.stringContaining(at('var/lib/bascule/bascule.sqlite')));
    expect(() => configFor('start')).toThrow('is installed as a service');
    expect(configFor('backup', true)).toBe(join(home, 'bascule.yaml'));
  });

  test('goes on starting where its unit names the folder by a link, and so does a standby that a unit starts by npm', () => {
    put('root/bot/bascule.env', secretsText());
    symlinkSync(home, at('current'));
    put('etc/systemd/system/bascule.service', `[Service]\nWorkingDirectory=${at('current')}\nExecStart=npm start\n`);
    expect(configFor('start')).toBe(join(home, 'bascule.yaml'));
    put('etc/systemd/system/bascule.service', unit());
    vi.stubEnv('INVOCATION_ID', '0123');
    expect(configFor('start')).toBe(join(home, 'bascule.yaml'));
  });

  test('leaves another bot of the same machine alone', () => {
    put('root/bot/bascule.env', 'SLACK_BOT_TOKEN=xoxb-of-another-app\n');
    expect(configFor('start')).toBe(join(home, 'bascule.yaml'));
  });

  test('keeps its unit, and can read a key that init has made', async () => {
    const config = at('etc/bascule/bascule.yaml');
    put('etc/bascule/secrets/app', slack.appToken);
    await installService(config, () => undefined);
    shareNewFiles(serviceWithConfig(config)!);
    expect(read('etc/systemd/system/bascule.service')).toBe(unit());
    expect(read('etc/systemd/system/bascule.service.d/bascule-init.conf')).toContain('SupplementaryGroups=bascule-bot');
    expect(serviceCan('-r', at('etc/bascule/secrets/app'))).toBe(true);
    expect(statSync(at('etc/bascule/bascule.env')).mode & 0o777).toBe(0o600);
  });
});

const hasAnalyzer = spawnSync('systemd-analyze', ['--version']).status === 0;

test.skipIf(!hasAnalyzer)('systemd finds no fault in the unit of a program in a home folder with a blank', () => {
  const folder = at('home/al ice/100%');
  put('home/al ice/100%/node', '#!/bin/sh\n', 0o755);
  const program = { folder, node: join(folder, 'node'), launcher: join(folder, 'bin/bascule.cjs') };
  const text = unitText({ program, anchor: '/mnt/other disk/audit.log', ports: [443] });
  expect(text).toContain(`BindReadOnlyPaths="${at('home/al ice/100%%')}"\n`);
  expect(text).toContain('AmbientCapabilities=CAP_NET_BIND_SERVICE\n');
  put('bascule.service', text, 0o644);
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', at('bascule.service')], { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});
