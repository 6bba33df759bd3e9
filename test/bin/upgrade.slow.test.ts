import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chmodSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { test as anyTest, describe, expect, onTestFinished } from 'vitest';
import { readStoreFormat } from '../../adapters/store/going-back.ts';
import { openStore } from '../../adapters/store/index.ts';
import { STORE_FORMAT } from '../../adapters/store/migrations.ts';
import { READY_LINES } from '../../src/cli/start.ts';
import { versionWithBuild } from '../../src/cli/systemd/version.ts';
import { hasHistory, LAST_OF_FORMAT_8, unpackCommit } from '../compatibility/released-commits.ts';
import { root as repository } from '../integration/manual/pages.ts';
import { CAN_INSTALL_SERVICE, standInForSystemd } from '../src/cli/systemd/systemd-stand-ins.ts';
import { BUNDLED_MAIN } from '../support/bundled-main.ts';
import { IS_FULL_RUN } from '../support/setup/extent.ts';
import { useRealTime } from '../support/setup/time.ts';
import { openTempFolder } from '../support/temp-folder.ts';
import { endAll, run } from '../system/clean-install.ts';
import { openTwoClusters } from './two-clusters.ts';

/** The script and the command line are real. npm, Docker, systemd and ssh are stand-ins; test/system has the real npm. */

useRealTime();
const test = anyTest.skipIf(!CAN_INSTALL_SERVICE);
const ALL_BUT_OVH4 = ['ovh1', 'ovh2', 'ovh3', 'pve'];

/** Each stand-in notes its call, and fails if a file `fail-ITS-FIRST-WORDS` exists. */
const NPM = `echo "npm $1" >> "$R/calls"
[ ! -e "$R/fail-$1" ] || exit 1
case $1 in
  prefix) echo "$R/usr" ;;
  install)
    while [ "$1" != --prefix ]; do shift; done
    [ ! -e "$R/disk-fills" ] || echo 'npm warn tar TAR_ENTRY_ERROR ENOSPC: no space left on device, write' >&2
    [ ! -e "$R/lacks-files" ] || exec mkdir -p "$2/lib/node_modules/bascule"
    mkdir -p "$2/lib/node_modules" && ln -s '${repository}' "$2/lib/node_modules/bascule" ;;
esac`;

const DOCKER = `echo "docker $*" >> "$R/calls"
[ ! -e "$R/fail-$2" ] || exit 1
case "$*" in
  'compose ps'*) echo c0ffee ;;
  'inspect --format {{.Image}}'*) echo sha256:old ;;
  'inspect --format {{.Config.Image}}'*) echo clone-bascule ;;
  'tag '*) echo "$2" > "$R/image-$3" ;;
  'image inspect'*) [ -e "$R/image-$3" ] ;;
  'image rm'*) rm "$R/image-$3" ;;
  'run '*) shift 5; exec node '${BUNDLED_MAIN}' "$@" ;;
  'compose exec'*) shift 5; exec node '${BUNDLED_MAIN}' "$@" ;;
  'compose run'*) shift 5; cd data; container=docker BASCULE_COMPOSE=1 exec node '${BUNDLED_MAIN}' "$@" ;;
esac`;

async function openClone() {
  const { folder: root, at, read, put } = openTempFolder();
  chmodSync(root, 0o755);
  const systemd = standInForSystemd(root);
  onTestFinished(() => {
    execFileSync(at('bin/systemctl'), ['stop']);
    endAll();
  });
  const site = await openTwoClusters(root);
  for (const [name, script] of Object.entries({ npm: NPM, docker: DOCKER }))
    put(`bin/${name}`, `#!/bin/sh\nR='${root}'\n${script}\n`, 0o755);
  for (const name of ['upgrade', 'bascule-compose']) cpSync(join(repository, 'bin', name), at(`clone/bin/${name}`));
  symlinkSync(join(repository, 'bin/bascule.cjs'), at('clone/bin/bascule.cjs'));
  const env = { ...systemd, PATH: `${at('usr/bin')}:${dirname(process.execPath)}:${systemd.PATH}` };
  async function type(line: string, { cwd = 'clone', input = '' } = {}) {
    put('calls', '');
    const { out, ended } = run(['sh', '-c', line], { cwd: at(cwd), env, input });
    return { code: await ended, said: out(), calls: read('calls') };
  }
  return { ...site, at, read, put, type };
}

describe('with systemd', () => {
  test('it asks once, and restarts the bot before it updates the nodes of both clusters; after a failure, it does neither', {
    timeout: 400_000,
  }, async () => {
    const { at, read, put, type, writeConfig, switchNode, updatedNodes, slack } = await openClone();
    writeConfig(at('root/bot'));
    const installed = await type(`node '${repository}/bin/bascule.cjs' init --service`, { cwd: 'root/bot' });
    expect(installed.said).toContain('The service runs');
    // The keys have names that init did not choose, so it leaves their originals to the admin.
    for (const key of ['key-home', 'key-lab']) rmSync(at(`root/bot/${key}`));
    put('usr/lib/node_modules/bascule/mark', 'the old version');
    cpSync(at('clone/bin/bascule.cjs'), at('usr/lib/node_modules/bascule/bin/bascule.cjs'));
    await switchNode('ovh4', 'off');

    const declined = await type('bin/upgrade', { input: 'n\n' });
    expect(declined.said).toMatch(
      /as root on:.*ovh4 of cluster home.*pve of cluster lab.*bascule-node.*Upgrade now\?/s,
    );
    expect(declined).toMatchObject({ code: 1, calls: 'npm prefix\nnpm ci\n' });
    expect(existsSync(at('var/backups'))).toBe(false);

    put('fail-install', '');
    const notInstalled = await type('bin/upgrade --yes');
    expect(notInstalled).toMatchObject({ code: 1, calls: 'npm prefix\nnpm ci\nnpm install\n' });
    expect(notInstalled.said).toContain('The bot was NOT upgraded');
    expect(read('usr/lib/node_modules/bascule/mark')).toBe('the old version');
    rmSync(at('fail-install'));
    for (const trouble of ['disk-fills', 'lacks-files']) {
      put(trouble, '');
      expect((await type('bin/upgrade --yes')).said).toContain('The bot was NOT upgraded');
      expect([read('usr/lib/node_modules/bascule/mark'), ...readdirSync(at('usr/lib'))]).toEqual([
        'the old version',
        'node_modules',
      ]);
      rmSync(at(trouble));
    }

    const { botToken } = slack.world;
    slack.world.botToken = 'xoxb-revoked';
    const notStarted = await type('bin/upgrade --yes');
    expect(notStarted.said).toMatch(/No node was touched.*go back:\n +sudo \S+bin\/upgrade --back\n/s);
    expect([notStarted.code, updatedNodes()]).toEqual([1, []]);
    expect(read('usr/lib/bascule-upgrade/old/mark')).toBe('the old version');
    slack.world.botToken = botToken;

    const { said, calls, code } = await type('bin/upgrade', { input: 'y\n' });
    expect(calls).toMatch(/^(?!.*ssh.*restart).*npm install.*restart bascule.*ssh/s);
    expect([code, updatedNodes()], said).toEqual([1, ALL_BUT_OVH4]);
    expect(said.trimEnd()).toMatch(/FAILED on ovh4\. .*bascule.* node update ovh4 --cluster home\n[^\n]*$/);
    expect(said).not.toMatch(/^(WARN|FAIL) .*(node program|old files)/m);
    expect(
      readdirSync(at('var/backups/bascule')).filter((name) => /^before-upgrade-20.*\.gz$/.test(name)),
    ).toHaveLength(2);
    expect(readdirSync(at('usr/lib'))).toEqual(['node_modules']);
  });

  test('on a disk that is too tight, it writes nothing, and says how much is needed', async () => {
    const { put, type } = await openClone();
    put('etc/systemd/system/bascule.service', '');
    put('bin/df', '#!/bin/sh\necho Filesystem\necho /dev/sda1 4000 3300 700 83% /\n', 0o755);
    const { said, calls, code } = await type('bin/upgrade --yes');
    expect([code, calls]).toEqual([1, 'npm prefix\n']);
    expect(said).toMatch(/The disk of \/ has 700 MB free, and the upgrade needs 1\d{3} MB there/);
  });

  // It starts the command line some sixty times.
  anyTest.runIf(CAN_INSTALL_SERVICE && hasHistory && IS_FULL_RUN)(
    '0.14.0 comes back by the printed lines, before and after the migration, however often they are typed',
    async () => {
      const { at, read, put, type, writeConfig, slack } = await openClone();
      const release = unpackCommit(LAST_OF_FORMAT_8, [
        'src',
        'handlers',
        'adapters',
        'policies',
        'bin',
        'package.json',
      ]);
      chmodSync(release, 0o755);
      for (const folder of ['usr/lib/node_modules', 'usr/bin']) mkdirSync(at(folder), { recursive: true });
      onTestFinished(() => rmSync(release, { recursive: true }));
      // Node runs no TypeScript below node_modules.
      symlinkSync(release, at('usr/lib/node_modules/bascule'));
      symlinkSync('../lib/node_modules/bascule/bin/bascule.cjs', at('usr/bin/bascule'));
      put('bin/sudo', '#!/bin/sh\nexec "$@"\n', 0o755);
      writeConfig(at('root/bot'));
      await type('bascule init --service', { cwd: 'root/bot' });
      const running = async () => [
        /"basculeVersion":"([^"]*)"[^\n]*bascule is ready/.exec(read('journal'))?.[1],
        await readStoreFormat({ file: at('var/lib/bascule/bascule.sqlite') }),
      ];
      const old = await running();
      expect(old).toEqual([expect.stringMatching(/^0\.14\.0/), 8]);
      const wayBackIn = ({ said }: { said: string }) => /go back:\n +(.*)/.exec(said)?.[1] ?? said;

      const { botToken } = slack.world;
      slack.world.botToken = 'xoxb-revoked';
      const plainLine = wayBackIn(await type('bin/upgrade --yes'));
      await type(plainLine);
      slack.world.botToken = botToken;
      await type(plainLine);
      expect(await running()).toEqual(old);

      const upgraded = await type('bin/upgrade --yes');
      expect(await running(), upgraded.said).toEqual([versionWithBuild(), STORE_FORMAT]);
      expect(upgraded.said).toMatch(
        /--back --restore \S+\.gz\n.*format 8.*grants, removals of people and audit records/s,
      );
      const line = wayBackIn(upgraded);
      expect(wayBackIn(await type('bin/upgrade --yes'))).toBe(line);
      const refused = await type(plainLine);
      expect([refused.code, wayBackIn(refused)]).toEqual([1, line]);
      expect(refused.calls).not.toMatch(/stop|restart/);

      const { said } = await type(line);
      expect(await running(), said).toEqual(old);
      const files = readdirSync(at('var/lib/bascule')).filter((name) => name.includes('before_going_back'));
      expect((await type(line)).said).not.toContain('Restored');
      expect(await running()).toEqual(old);
      expect(files).not.toEqual([]);

      expect(wayBackIn(await type('bin/upgrade --yes'))).not.toBe(line);
      expect((await type(line)).said).toContain('is not the last backup');
      expect(await running()).toEqual([versionWithBuild(), STORE_FORMAT]);
    },
    1_800_000,
  );

  test('a service that runs from the clone keeps its libraries if npm cannot fetch the new ones', async () => {
    const { at, read, put, type } = await openClone();
    put('etc/systemd/system/bascule.service', `ExecStart=node ${at('clone/bin/bascule.cjs')} start`);
    put('clone/node_modules/library', 'old');
    put('bin/npm', '#!/bin/sh\n[ "$1" = prefix ] || { rm -r node_modules; exit 1; }\n', 0o755);
    expect((await type('bin/upgrade --yes')).code).toBe(1);
    expect(read('clone/node_modules/library')).toBe('old');
  });
});

describe('with Compose', () => {
  async function openCompose() {
    const clone = await openClone();
    clone.writeConfig(clone.at('clone/data'));
    await (await openStore({ file: clone.at('clone/data/var/bascule.sqlite') })).close();
    return clone;
  }

  test('the ssh of the host updates the nodes once the new container is healthy', async () => {
    const { at, type, switchNode, updatedNodes } = await openCompose();
    await switchNode('ovh4', 'off');
    const { said, calls, code } = await type('bin/upgrade --yes');
    expect([code, updatedNodes()], said).toEqual([1, ALL_BUT_OVH4]);
    expect(calls).toMatch(/compose build.*upgrade check.*backup before-upgrade-20.*compose up.*\nssh.*upgrade finish/s);
    expect(said).toMatch(/FAILED on ovh4\. .*bascule node update --script \| ssh -p \d+ -l root 127\S+ sh\n$/);
    expect(readdirSync(at('clone/data')).join()).toMatch(/before-upgrade-[\d-]+\.gz/);
  }, 120_000);

  test('a config that the new version refuses leaves the container, and gives the old image its name back', async () => {
    const { at, type } = await openCompose();
    appendFileSync(at('clone/data/bascule.yaml'), 'nonsense: 1\n');
    const { said, calls, code } = await type('bin/upgrade --yes');
    expect([code, said]).toEqual([1, expect.stringMatching(/nonsense.*NOT upgraded/s)]);
    expect(calls).toMatch(/upgrade check\ndocker tag sha256:old clone-bascule\n$/);
  });

  test('a container that does not start touches no node, and gets the way back', async () => {
    const { at, put, type, updatedNodes } = await openCompose();
    put('fail-up', '');
    const { said, code } = await type('bin/upgrade --yes');
    expect([code, updatedNodes()]).toEqual([1, []]);
    expect(said).toMatch(/go back:\n +sudo \S+bin\/upgrade --back\n/);
    rmSync(at('fail-up'));
    expect((await type('bin/upgrade --back')).calls).toMatch(/tag bascule-before-upgrade clone-bascule.*compose up/s);
    expect(await type('bin/upgrade --back')).toMatchObject({
      code: 0,
      calls: expect.not.stringContaining('docker tag'),
    });
  });

  test('with PostgreSQL the nodes wait for the last bot, and without an answer nothing happens', async () => {
    const { at, type, writeConfig } = await openCompose();
    writeConfig(at('clone/data'), { store: { url: 'postgres://bascule@127.0.0.1:9/bascule' } });
    const unanswered = await type('bin/upgrade');
    expect(unanswered.said).toMatch(/The nodes wait.*bin\/upgrade --last.*add --yes/s);
    expect(unanswered.calls).not.toMatch(/backup|compose up/);
    expect((await type('bin/bascule-compose upgrade logins')).said).toBe('');
    expect((await type('bin/bascule-compose upgrade logins --last')).said).toMatch(/^(home ovh. root .*\n){4}lab pve /);
  });
});

anyTest('a running bot sends its first page after its files are gone', async () => {
  const { folder, at } = openTempFolder();
  const { writeConfig, slack } = await openTwoClusters(folder);
  let pages = 0;
  const pager = createServer((_, response) => {
    pages += 1;
    response.end('{}');
  }).listen(0, '127.0.0.1');
  await once(pager, 'listening');
  onTestFinished(() => {
    endAll();
    pager.close();
  });
  const url = `http://127.0.0.1:${(pager.address() as AddressInfo).port}/page`;
  writeConfig(at('bot'), { pagers: { phone: { url, service: 'webhook' } } });
  cpSync(dirname(BUNDLED_MAIN), at('program'), { recursive: true });
  const bot = run([process.execPath, at('program/main.mjs'), 'start'], { cwd: at('bot') });
  await expect.poll(bot.out).toContain(READY_LINES.connected);

  rmSync(at('program'), { recursive: true });
  expect(pages).toBe(0);
  slack.user('U000ALICE').says('/pve alert test severity:critical cluster:home', { channel: 'C000OPS' });
  await expect.poll(() => pages).toBeGreaterThan(0);
});
