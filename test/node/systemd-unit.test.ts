import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { startSimulator } from '../../adapters/simulator/index.ts';
import { root } from '../docs/pages.ts';
import { OPS, PEOPLE } from '../support/fakes/bot-world.ts';
import { startSlack } from '../support/platforms/slack.ts';
import { copyRepository, npmAlone, readRoot } from '../system/clean-install.ts';
import { container } from './container.ts';
import { machine, NODE } from './machine.ts';

/** The bot itself on the machine, installed and run as docs/operations.md says. Unit and key lines are read from there. */

const manual = readRoot('docs/operations.md');
const unit = /```ini\n(\[Unit\][^`]+)```/.exec(manual)![1]!;
const credential = /`(LoadCredential=\w+:(\S+))`/.exec(manual)!;
const keySetting = /`key: (\$\{file:\S+\})`/.exec(manual)![1]!;

/** The folder that the manual's `npm install` of the package leaves, as an archive. */
function installedPackage(): Buffer {
  const place = mkdtempSync(join(tmpdir(), 'bascule-service-'));
  const [repository, installed] = [join(place, 'repository'), join(place, 'bascule')];
  const npm = (cwd: string, ...args: string[]) =>
    execFileSync('npm', [...args, '--no-audit', '--no-fund'], { cwd, env: npmAlone, stdio: 'pipe', encoding: 'utf8' });
  try {
    copyRepository(repository);
    symlinkSync(join(root, 'node_modules'), join(repository, 'node_modules'));
    const tarball = npm(repository, 'pack', '--pack-destination', place).trim().split('\n').at(-1)!;
    mkdirSync(installed);
    npm(installed, 'install', '--prefix', '.', join(place, tarball));
    return execFileSync('tar', ['--create', '--directory', place, 'bascule'], { maxBuffer: 2 ** 30 });
  } finally {
    rmSync(place, { recursive: true, force: true });
  }
}

const REMOVAL = `
  systemctl stop bascule || true
  rm -rf /opt/bascule /etc/bascule /var/lib/bascule /var/lib/private/bascule /etc/systemd/system/bascule.service`;

beforeAll(async () => {
  await machine.sh(`${REMOVAL}\ntar --extract --no-same-owner --directory /opt`, {
    input: installedPackage(),
    seconds: 900,
  });
  return async () => void (await machine.sh(REMOVAL));
});

test('under the unit of the manual the bot answers in Slack, reaches its node, and stops in good order', async () => {
  const simulator = await startSimulator({ pve: '9.2', speed: 0 });
  onTestFinished(() => simulator.close());
  const slack = await startSlack();
  onTestFinished(() => slack.stop());
  // An emulated machine must not run into Slack's three seconds.
  slack.clock.freeze();
  await machine.lend([...simulator.urls, slack.apiUrl].map((url) => Number(new URL(url).port)));

  const { dataset } = await container(104, { system: 'none' });
  await machine.sh(`zfs snapshot ${dataset}@made-on-real-zfs`);

  const ownSshd = { ...machine.shell.nodes[NODE], port: 22 };
  const config = {
    slack: { botToken: '${env:SLACK_BOT_TOKEN}', appToken: '${env:SLACK_APP_TOKEN}', apiUrl: slack.apiUrl },
    clusters: {
      off: {
        urls: simulator.urls,
        fingerprints: [simulator.fingerprint],
        token: '${env:PVE_TOKEN}',
        // Monitoring begins with a dozen questions at once, which an emulated node does not answer in time.
        watch: { enabled: false },
        shell: { user: machine.shell.user, key: keySetting, nodes: { [NODE]: ownSshd } },
      },
    },
    people: { alice: PEOPLE.alice },
    store: { file: '/var/lib/bascule/bascule.sqlite' },
    keys: '/var/lib/bascule/keys',
  };
  const secrets = [
    `SLACK_BOT_TOKEN=${slack.botToken}`,
    `SLACK_APP_TOKEN=${slack.appToken}`,
    `PVE_TOKEN=${simulator.token('bascule@pve!watch')}`,
  ];
  await machine.put('/etc/bascule/bascule.yaml', stringify(config));
  await machine.put('/etc/bascule/bascule.env', `${secrets.join('\n')}\n`, '0600');
  await machine.put(credential[2]!, machine.shell.key, '0600');
  await machine.put('/etc/systemd/system/bascule.service', unit.replace('[Service]', `[Service]\n${credential[1]}`));

  const show = (property: string) => `systemctl show --value -p ${property} bascule`;
  const first = (await machine.sh(`systemctl daemon-reload; systemctl start bascule; ${show('InvocationID')}`)).trim();
  const log = `journalctl -o cat _SYSTEMD_INVOCATION_ID=${first}`;
  await machine.until(`${log} | grep 'bascule is ready' || [ "$(${show('InvocationID')})" != ${first} ]`, 480);
  expect(await machine.sh(log)).toContain('bascule is ready');
  expect(Number(await machine.sh(`ps -o uid= -p $(${show('MainPID')})`))).toBeGreaterThan(0);

  slack.user(PEOPLE.alice.slack).says('/pve snapshot list 104', { channel: OPS });
  await slack.shows(OPS, 'made-on-real-zfs', { as: PEOPLE.alice.slack });

  expect(await machine.sh(`systemctl stop bascule; ${show('Result')}; ${show('NRestarts')}`)).toBe('success\n0\n');
  expect(await machine.sh('ls /var/lib/bascule/')).toContain('bascule.sqlite');
});
