import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { test as anyTest, expect, onTestFinished, vi } from 'vitest';
import { stringify } from 'yaml';
import { openStore } from '../../../../adapters/store/index.ts';
import { auditSealer } from '../../../../src/app.ts';
import { installService } from '../../../../src/cli/systemd/install.ts';
import { chooseConfig } from '../../../../src/cli/systemd/prefer-installed-config.ts';
import { root as repository } from '../../../integration/manual/pages.ts';
import { openSimulator, openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { endAll, run } from '../../../system/clean-install.ts';
import { CAN_INSTALL_SERVICE, standInForSystemd } from './systemd-stand-ins.ts';

/** A test that is skipped where no service can be installed. */
export const test = anyTest.skipIf(!CAN_INSTALL_SERVICE);

export const SSH_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  .privateKey.export({ type: 'sec1', format: 'pem' })
  .toString();

/** A folder that stands in for a machine with systemd. The bot that `bascule init --service` starts there is real. */
export async function openMachine() {
  const simulator = await openSimulator({ taskMs: 20 });
  const slack = await openSlackWithApp({ U000ALICE: 'Alice', U000OSCAR: 'Oscar' });
  const { folder: root, at, read, put } = openTempFolder();
  chmodSync(root, 0o755);
  const home = at('root/bot');
  const env = standInForSystemd(root);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  vi.stubEnv('INVOCATION_ID', undefined);
  // In a container, the tests themselves may be children of process 1.
  vi.spyOn(process, 'ppid', 'get').mockReturnValue(2);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  // What outlives a timed-out test loses its stand-ins, and would find the machine's own useradd and systemctl.
  const assertStandIns = () => expect(process.env['BASCULE_ROOT'], 'the test has ended').toBe(root);
  onTestFinished(() => {
    execFileSync(join(root, 'bin/systemctl'), ['stop']);
    endAll();
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
  });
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
    assertStandIns();
    const launcher = join(repository, 'bin/bascule.cjs');
    const typed = run([process.execPath, launcher, ...args.split(' ')], { cwd, env: { ...env, ...more } });
    return { code: await typed.ended, said: typed.out() };
  }

  const install = () => {
    assertStandIns();
    return installService(join(home, 'bascule.yaml'), () => undefined);
  };
  const markIn = async (file: string) => {
    const store = await openStore({ file: at(file) });
    return store.setting('mark').finally(() => store.close());
  };

  function shellWithKey(name: string) {
    put(`root/bot/${name}`, SSH_KEY);
    const nodes = { ovh1: { host: '127.0.0.1', hostKeys: [`SHA256:${'A'.repeat(43)}`] } };
    return { shell: { key: `\${file:${name}}`, nodes } };
  }
  const files = { root, home, at, read, put, configText, secretsText };
  return { ...files, simulator, slack, setUpAtTerminal, bascule, install, markIn, shellWithKey };
}

/** The same machine with a service whose unit a person has written. */
export async function openHandMadeService() {
  const machine = await openMachine();
  const { home, at, put, configText, secretsText } = machine;
  const unit = () => `[Service]
DynamicUser=yes
EnvironmentFile=${at('etc/bascule/bascule.env')}
WorkingDirectory=/opt/bascule
ExecStart=/opt/bascule/node_modules/.bin/node node_modules/.bin/bascule start \\
  --config ${at('etc/bascule/bascule.yaml')}
`;
  // Whatever is found is set in the environment, which is put back afterwards.
  for (const name of ['SLACK_BOT_TOKEN', 'PVE_TOKEN']) vi.stubEnv(name, undefined);
  put('etc/systemd/system/bascule.service', unit(), 0o644);
  put('etc/bascule/bascule.yaml', configText({}, { store: { file: at('var/lib/bascule/bascule.sqlite') } }), 0o644);
  put('etc/bascule/bascule.env', secretsText());
  put('root/bot/bascule.yaml', configText());
  const configFor = (verb: string, isNamed = false) =>
    chooseConfig({ verb, config: join(home, 'bascule.yaml'), isNamed });
  return { ...machine, unit, configFor };
}
