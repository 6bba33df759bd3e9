import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { startSimulator } from '../../adapters/simulator/index.ts';
import { slackManifest } from '../../adapters/slack/manifest.ts';
import { commandRegistryFor } from '../../src/cli/setup/registry.ts';
import { versionWithBuild } from '../../src/cli/systemd/version.ts';
import { openTwoClusters } from '../bin/two-clusters.ts';
import { LAST_OF_FORMAT_8 as LAST_RELEASE } from '../compatibility/released-commits.ts';
import { read, root as repository } from '../integration/manual/pages.ts';
import { CAN_INSTALL_SERVICE, standInForSystemd } from '../src/cli/systemd/systemd-stand-ins.ts';
import { ed25519 } from '../support/platforms/github-keys.ts';
import { startSlack } from '../support/platforms/slack.ts';
import { IS_FULL_RUN } from '../support/setup/extent.ts';
import { useRealTime } from '../support/setup/time.ts';
import { copyRepository, endAll, lendLibraries, npmAlone, run } from './clean-install.ts';

/** Releases are installed as a service by their own manuals, and upgraded. A folder stands in for `/`. */

useRealTime();

const GLOBAL = {
  commit: 'a5a075e1',
  lines: ['npm ci', 'npm install --global --install-links .', 'bascule init --service'],
};
const CLONE = { commit: '7f9c9b9', lines: ['npm ci', 'npm run --silent bascule -- init --service'] };
const PACKAGE = {
  commit: '7f9c9b9',
  lines: [
    'npm ci',
    'npm pack',
    'cd /opt/bascule',
    'npm install /root/old/bascule-0.3.0.tgz',
    'npx --no bascule init --service',
  ],
};

/** The command that `init` writes is in npm's way under the first prefix, and hides npm's under the second. */
const SET_UPS = [
  { name: '0.3.0 in a clone', ...CLONE, folder: 'root/old', prefix: 'usr/local' },
  { name: '0.3.0 in a clone', ...CLONE, folder: 'root/old', prefix: 'usr' },
  { name: '0.3.0 as a package', ...PACKAGE, folder: 'opt/bascule', prefix: 'usr' },
  { name: '0.4.0', ...GLOBAL, folder: 'root/old', prefix: 'usr/local' },
  { name: '0.4.0', ...GLOBAL, folder: 'root/old', prefix: 'usr' },
];

/** The manual of 0.13.0 upgrades with these lines. */
const FIVE_LINES = [
  'npm ci',
  'rm -f /usr/local/bin/bascule',
  'npm install --global --install-links .',
  '"$(npm prefix --global)/bin/bascule" init --service',
  'bascule doctor',
];
const WITHOUT_NPM_CI = FIVE_LINES.slice(1);

/** This checkout has already done what `npm ci` does. */
const withOurLibraries = (lines: readonly string[]) =>
  lines.map((line) => (line === 'npm ci' ? 'ln -s "$LIBRARIES" .' : line));

function makeMachine(prefix: string) {
  const root = mkdtempSync(join(tmpdir(), 'bascule-upgrade-'));
  chmodSync(root, 0o755);
  const at = (path: string) => join(root, path);
  const systemd = standInForSystemd(root);
  onTestFinished(() => {
    execFileSync(at('bin/systemctl'), ['stop']);
    endAll();
    rmSync(root, { recursive: true });
  });
  for (const folder of ['root/old', 'opt/bascule', `${prefix}/lib`]) mkdirSync(at(folder), { recursive: true });
  // npm needs what this machine sets for it, but not what it has set for the run of these tests.
  const inherited = Object.entries(npmAlone).filter(
    ([name]) => !/^(NODE_OPTIONS|npm_(?!config)|npm_config_\w*prefix)/i.test(name),
  );
  const env = {
    ...Object.fromEntries(inherited),
    ...systemd,
    PATH: `${at('usr/local/bin')}:${at('usr/bin')}:${systemd.PATH}`,
    LIBRARIES: join(repository, 'node_modules'),
    npm_config_prefix: at(prefix),
    npm_config_audit: 'false',
  };
  async function type(folder: string, lines: readonly string[]): Promise<string> {
    const script = lines.join('\n').replaceAll(/ (?=\/(usr|opt|root)\/)/g, ` ${root}`);
    const { out, ended } = run(['bash', '-exc', script], { cwd: at(folder), env });
    expect(await ended, out()).toBe(0);
    return out();
  }
  return { at, type, env, root };
}

/** Writes what the questions of `init` leave in a folder. */
async function answerQuestions(folder: string) {
  const simulator = await startSimulator({ pve: '9.2', asRecorded: true });
  onTestFinished(() => simulator.close());
  const slack = await startSlack();
  onTestFinished(() => slack.stop());
  slack.world.listed.set('C000OPS', { name: 'ops' });
  slack.user('U000ALICE', { name: 'Alice' });
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  const access = { urls: simulator.urls.slice(0, 1), fingerprints: [simulator.fingerprint], token: '${env:PVE_TOKEN}' };
  const config = {
    slack: { botToken: '${env:SLACK_BOT_TOKEN}', appToken: '${env:SLACK_APP_TOKEN}', apiUrl: slack.apiUrl },
    clusters: { off: { ...access, alerts: [{ slack: 'C000OPS' }], readonly: true } },
    people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
  };
  const secrets = `SLACK_BOT_TOKEN=${slack.botToken}\nSLACK_APP_TOKEN=${slack.appToken}\nPVE_TOKEN=${simulator.token('bascule@pve!watch')}\n`;
  writeFileSync(join(folder, 'bascule.yaml'), stringify(config));
  writeFileSync(join(folder, 'bascule.env'), secrets, { mode: 0o600 });
  return slack;
}

test.for(IS_FULL_RUN ? SET_UPS : SET_UPS.slice(0, 1))(
  '$name, with npm in $prefix, runs today’s version after the five lines of an earlier manual',
  { timeout: 900_000 },
  async ({ commit, lines, folder, prefix }, { skip }) => {
    skip(!CAN_INSTALL_SERVICE, 'only root can install a service, from a checkout that all may read');
    skip(spawnSync('git', ['cat-file', '-e', commit], { cwd: repository }).status !== 0, `this clone lacks ${commit}`);
    const { at, type } = makeMachine(prefix);
    execFileSync('git', ['archive', '--output', at('old.tar'), commit, '--', '.', ':!test'], { cwd: repository });
    execFileSync('tar', ['--extract', '--no-same-permissions', '--file', at('old.tar'), '--directory', at('root/old')]);
    const slack = await answerQuestions(at(folder));
    await type('root/old', IS_FULL_RUN ? lines : withOurLibraries(lines));
    const auditKey = readFileSync(at('var/lib/bascule/keys/audit.key'), 'utf8');

    copyRepository(at('root/new'), (file) => !file.startsWith('test/'));
    lendLibraries(at('root/new'));
    const said = await type('root/new', WITHOUT_NPM_CI);
    rmSync(at('root/new'), { recursive: true });

    const pid = readFileSync(at('pid'), 'utf8').trim();
    expect(readFileSync(`/proc/${pid}/cmdline`, 'utf8')).toContain(at(`${prefix}/lib/node_modules/bascule/`));
    expect(said).toContain(`It reports version ${versionWithBuild()}.`);
    const checks = await type('root', ['bascule doctor --all']);
    expect(checks).toContain(`ok    version: the running service reports ${versionWithBuild()}`);
    expect(said.includes(`Bascule 0.3.0 is still in ${at(folder)}`)).toBe(commit === CLONE.commit);
    expect(readFileSync(at('var/lib/bascule/keys/audit.key'), 'utf8')).toBe(auditKey);

    const [removal = ''] = /^rm -rf .*/m.exec(read('docs/reference/earlier-releases.md')) ?? [];
    await type(folder, [removal]);
    await type('root', ['bascule audit verify']);
    expect(['bascule.env', 'bascule.yaml.moved'].filter((name) => existsSync(at(`${folder}/${name}`)))).toEqual([]);
    slack.clock.freeze();
    slack.user('U000ALICE').says('/pve ct list', { channel: 'C000OPS' });
    await slack.shows('C000OPS', 'mongodb', { as: 'U000ALICE' });
  },
);

/** What bin/upgrade prints when a step begins, and how long after that it is killed. */
const KILLS: readonly (readonly [says: string, afterMs: number])[] = [
  ['== Preparing', 3000],
  ['== Checking', 300],
  ['== Installing', 8000],
  ['== Making a backup', 1000],
  ['== Restarting', 2500],
  ['ovh2: logging in', 0],
];

test.runIf(IS_FULL_RUN)(
  'bin/upgrade takes the last release and its nodes to today’s version, though it is killed at each step, and there is a way back',
  { timeout: 3_600_000 },
  async ({ skip }) => {
    skip(!CAN_INSTALL_SERVICE, 'only root can install a service, from a checkout that all may read');
    skip(
      spawnSync('git', ['cat-file', '-e', LAST_RELEASE], { cwd: repository }).status !== 0,
      'this clone has no history',
    );
    const { at, type, env, root } = makeMachine('usr/local');
    // As under systemd, the bot does not die with the terminal that has restarted it.
    execFileSync('sed', ['-i', 's/setpriv/setsid setpriv/', at('bin/systemctl')]);
    const { home, slack, switchNode, writeConfig, updatedNodes } = await openTwoClusters(root);
    execFileSync('git', ['archive', '--output', at('old.tar'), LAST_RELEASE, '--', '.', ':!test'], { cwd: repository });
    execFileSync('tar', ['--extract', '--no-same-permissions', '--file', at('old.tar'), '--directory', at('root/old')]);
    lendLibraries(at('root/old'));
    writeConfig(at('root/bot'));
    await type('root/old', [
      'npm install --global --install-links .',
      'cd /root/bot',
      'bascule init --service || true',
    ]);
    const runningVersion = () => /"basculeVersion":"(.*?)"/.exec(readFileSync(at('journal'), 'utf8'))?.[1];
    const oldVersion = runningVersion();
    expect(oldVersion).toMatch(/^0\.14\.0\+/);

    slack.clock.freeze();
    const seenBy = (as: string) => slack.messages('C000OPS', { as }).map((one) => slack.visibleText(one));
    onTestFailed(() => console.log(seenBy('U000OSCAR').join('\n\n')));
    const asks = (line: string, cluster = 'home') =>
      slack.user('U000OSCAR').says(`/pve ${line} cluster:${cluster}`, { channel: 'C000OPS' });
    const patiently = { timeout: 40_000, interval: 500 };
    async function expectRequests(...wanted: string[]) {
      function requests() {
        const store = new DatabaseSync(at('var/lib/bascule/bascule.sqlite'), { readOnly: true, timeout: 5000 });
        const rows = store.prepare('select command, state from requests order by command, state').all();
        store.close();
        return rows.map(({ command, state }) => `${command}: ${state}`);
      }
      await expect.poll(requests, patiently).toEqual(wanted);
    }
    async function approve(words: string) {
      const card = () =>
        slack
          .messages('C000OPS')
          .findLast((one) => slack.visibleText(one).includes(words) && JSON.stringify(one.blocks).includes('"Approve'));
      await expect.poll(card, patiently).toBeDefined();
      slack.user('U000ALICE').clicks(card()!, 'Approve');
    }
    const keysIn = (vmid: number) =>
      readFileSync(join(home.files(vmid), 'home/oscar-hub/.ssh/authorized_keys'), 'utf8');

    asks('ssh grant oscar 103');
    await approve('CT 103');
    await expectRequests('ssh grant: done');
    asks(`node update all at:${new Date(Date.now() + 7_200_000).toISOString().slice(11, 16)}`, 'lab');
    await approve('lab');
    await expectRequests('node update: approved', 'ssh grant: done');
    asks('ssh grant oscar 101');
    const beforeUpgrade = ['node update: approved', 'ssh grant: done', 'ssh grant: waiting'];
    await expectRequests(...beforeUpgrade);
    await switchNode('ovh4', 'off');

    copyRepository(at('root/new'), (file) => !file.startsWith('test/'));
    const upgrade = () => run(['bin/upgrade', '--yes'], { cwd: at('root/new'), env });
    async function failToStartAndGoBack() {
      const { botToken } = slack.world;
      slack.world.botToken = 'xoxb-revoked';
      const { out, ended } = upgrade();
      expect([await ended, updatedNodes()], out()).toEqual([1, []]);
      slack.world.botToken = botToken;
      const [, wayBack] = /or go back:\n +sudo (.*)/.exec(out()) ?? [];
      await type('root', [`${wayBack}`, 'systemctl show | grep -x ActiveState=active']);
      expect(runningVersion(), out()).toBe(oldVersion);
    }
    for (const [says, afterMs] of KILLS) {
      if (says === '== Restarting') await failToStartAndGoBack();
      const { out, ended, child } = upgrade();
      await expect.poll(() => out().includes(says) || child.exitCode !== null, { timeout: 600_000 }).toBe(true);
      await sleep(afterMs);
      process.kill(-child.pid!, 'SIGKILL');
      await ended;
      expect(out()).toContain(says);
      await type('root', ['bascule audit verify']);
      if (!out().includes('== Restarting')) {
        expect([runningVersion(), updatedNodes()]).toEqual([oldVersion, []]);
        await type('root', ['systemctl show | grep -x ActiveState=active']);
      }
      // The libraries are complete from here on, and fetching them again would only take time.
      if (says === '== Checking')
        writeFileSync(at('bin/npm'), '#!/bin/sh\n[ "$1" = ci ] || PATH=${PATH#*:*:*:} exec npm "$@"\n', {
          mode: 0o755,
        });
    }
    const { out, ended } = upgrade();
    expect([await ended, runningVersion(), updatedNodes()], out()).toEqual([
      1,
      versionWithBuild(),
      ['ovh1', 'ovh2', 'ovh3', 'pve'],
    ]);
    expect(readdirSync(at('usr/local/lib'))).toEqual(['bascule-upgrade', 'node_modules']);
    await expectRequests(...beforeUpgrade);
    expect(keysIn(103)).toContain(ed25519('oscar'));

    await switchNode('ovh4', 'on');
    const [, lineForLater = ''] = /FAILED on ovh4\. .*?: (.*)/.exec(out()) ?? [];
    await type('root', [lineForLater]);
    expect(updatedNodes()).toContain('ovh4');
    await approve('CT 101');
    const afterUpgrade = ['node update: approved', 'ssh grant: done', 'ssh grant: done'];
    await expectRequests(...afterUpgrade);
    expect(keysIn(101)).toContain(ed25519('oscar'));

    const [, wayBack] = /To go back:\n +sudo (.*--restore .*)/.exec(out()) ?? [];
    await type('root', [`${wayBack} || true`, `${wayBack} || true`, 'bascule audit verify']);
    expect(runningVersion()).toBe(oldVersion);
    const before = seenBy('U000OSCAR').length;
    asks('ssh list');
    await expect.poll(() => seenBy('U000OSCAR').slice(before).join('\n'), patiently).toContain('103');

    await upgrade().ended;
    expect(runningVersion()).toBe(versionWithBuild());
    await type('root', ['bascule audit verify']);
  },
);
