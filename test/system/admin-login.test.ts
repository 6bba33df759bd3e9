import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { pbsRemovalScript } from '../../adapters/proxmox/removal-scripts.ts';
import { type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { logInOverSsh } from '../../adapters/ssh/login.ts';
import { endGrantsScript } from '../../adapters/ssh/removal-scripts.ts';
import { WRITTEN_BY_INIT } from '../../src/cli/systemd/installed.ts';
import { systemClock } from '../../src/core/clock.ts';
import { eachTestHasContainer, node as guests, key, MARKER, result } from '../adapters/ssh/agent/container.ts';
import { makeSqlite } from '../compatibility/upgraded-world.ts';
import { standInForSystemd } from '../src/cli/systemd/systemd-stand-ins.ts';
import { BUNDLED_MAIN } from '../support/bundled-main.ts';
import { openTerminal } from '../support/fakes/terminal.ts';
import { type AdminNode, startAdminNode } from './admin-node.ts';
import { reasonToSkip, sh } from './node/real-node.ts';

/** A team without root logins sets up, allows and removes through real ssh, sshd and sudo. */

/** If a shell ever ran this, the file would show it. */
const PASSWORD = ` touch /run/ran 'é' `;
const WITH_PASSWORD = 'admin ALL=(ALL) ALL';
const WITHOUT_PASSWORD = 'admin ALL=(ALL) NOPASSWD: ALL';
const TOKEN = 'bascule@pve!operate';

describe.skipIf(reasonToSkip())('the admin’s own login', () => {
  let folder: string;
  let simulator: Simulator;
  let ovh1: AdminNode;
  let ovh2: AdminNode;
  let env: Record<string, string>;
  const at = (path: string) => join(folder, path);

  /** The real ssh, kept away from the keys and known hosts of whoever runs the tests. */
  function useSsh(settings: string): void {
    const own = `IdentitiesOnly yes\nIdentityAgent none\nUserKnownHostsFile /dev/null\nStrictHostKeyChecking no\nLogLevel error\nKexAlgorithms curve25519-sha256`;
    writeFileSync(at('ssh_config'), `${settings}\n${own}\n`);
    writeFileSync(at('bin/ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F ${at('ssh_config')} "$@"\n`, { mode: 0o755 });
  }

  function writeConfig(more: object = {}): void {
    const shell = { key: '${file:bascule_ed25519}', nodes: { ovh1: ovh1.address, ovh2: ovh2.address }, ...more };
    const { urls, fingerprint } = simulator;
    const off = { urls, fingerprints: [fingerprint], token: '${env:PVE_TOKEN}', admin: { login: 'admin' }, shell };
    writeFileSync(at('bascule.yaml'), stringify({ clusters: { off }, github: { token: '${env:GH}' } }));
  }

  function type(line: string, more = {}) {
    return openTerminal(line.split(' '), folder, { ...env, ...more });
  }
  const unattended = (line: string) =>
    spawnSync(process.execPath, [BUNDLED_MAIN, ...line.split(' ')], { cwd: folder, env, encoding: 'utf8' });
  const allowedOn = (node: AdminNode) => node.asRoot('cat /etc/bascule-node.json');

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'bascule-admin-'));
    chmodSync(folder, 0o755);
    env = standInForSystemd(folder);
    for (const name of ['admin', 'bascule_ed25519']) sh('ssh-keygen', '-qt', 'ed25519', '-N', '', '-f', at(name));
    simulator = await startSimulator();
    ovh1 = await startAdminNode(at('ovh1'), at('admin'));
    ovh2 = await startAdminNode(at('ovh2'), at('admin'));
    for (const name of ['pveum', 'pvesh', 'proxmox-backup-manager'])
      ovh1.install(name, readFileSync(join(import.meta.dirname, 'access-tools.pl'), 'utf8'));
    ovh1.install('pveversion', '#!/bin/sh\necho pve-manager/9.2.11/14a22df3\n');
    writeFileSync(at('bascule.env'), `PVE_TOKEN=${simulator.token(TOKEN)}\nGH=ghp_0123456789abcdef\n`, { mode: 0o600 });
    writeConfig();
  });
  afterAll(async () => {
    await Promise.all([ovh1?.stop(), ovh2?.stop(), simulator?.close()]);
    rmSync(folder, { recursive: true, force: true });
  });
  beforeEach(() => {
    useSsh(`IdentityFile ${at('admin')}`);
    for (const node of [ovh1, ovh2]) {
      node.setPassword(PASSWORD);
      node.setSudoers(WITH_PASSWORD);
    }
  });

  test('a script that fails behind a terminal shows its error, and counts as failed', () => {
    ovh2.setSudoers(`Defaults requiretty\n${WITHOUT_PASSWORD}`);
    const stdout = expect.stringContaining('ovh2: Bascule is not set up on this node');
    expect(unattended('node update ovh2')).toMatchObject({ status: 1, stdout });
  });

  test('one hidden sudo password sets up all nodes, also one whose sudo wants a terminal', async () => {
    ovh2.setSudoers(`Defaults requiretty\n${WITH_PASSWORD}`);
    const admin = type('setup node --node all');
    await admin.answers('sudo password of admin on ovh1', 'wrong');
    await admin.answers('sudo password of admin on ovh1', PASSWORD);
    expect(await admin.ended, admin.said()).toBe(0);
    expect(admin.said()).not.toContain('/run/ran');
    for (const node of [ovh1, ovh2])
      expect(node.asRoot('test ! -e /run/ran; sha256sum /usr/local/sbin/bascule-node')).toContain(nodeProgramSha256());
  });

  test('a node that wants no password is sent none, here behind a jump host', async () => {
    ovh2.setSudoers(WITHOUT_PASSWORD);
    const admin = type(`setup node --vms 200-209 --node all --via admin@127.0.0.1:${ovh1.address.port}`);
    await admin.answers('sudo password of admin on ovh1', PASSWORD);
    expect(await admin.ended, admin.said()).toBe(0);
    expect(allowedOn(ovh2)).toContain('200-209');
    expect(ovh2.asRoot('ls /run')).not.toContain('ran');
  });

  test('a node with another password asks for its own', async () => {
    ovh2.setPassword('back');
    const admin = type('node update');
    await admin.answers('sudo password of admin on ovh1', PASSWORD);
    await admin.answers('sudo password of admin on ovh2', 'back');
    await admin.sees('ovh2: the program is');
    expect(await admin.ended).toBe(0);
  });

  test('ssh asks for a new host key and its own password before sudo does', async () => {
    useSsh('PubkeyAuthentication no\nStrictHostKeyChecking ask');
    const admin = type('node update ovh1');
    await admin.sees('[fingerprint])? ');
    admin.press('yes\r');
    await admin.answers("admin@127.0.0.1's password", PASSWORD);
    await admin.answers('sudo password', PASSWORD);
    expect(await admin.ended, admin.said()).toBe(0);
  });

  test('under sudo, ssh runs as the person who typed it, and then as root', async () => {
    useSsh(`BatchMode yes\nIdentityFile ${at('admin')}`);
    ovh1.setSudoers(WITHOUT_PASSWORD);
    const admin = type('node update ovh1', { SUDO_USER: 'nobody', SUDO_UID: '65534', SUDO_GID: '65534' });
    await admin.sees('trying again with the SSH keys of root');
    expect(await admin.ended, admin.said()).toBe(0);
  });

  test.each([
    ['three wrong passwords', WITH_PASSWORD, ['a', 'b', 'c'], 'sudo did not accept the password', 1],
    ['an account without sudo', '', [PASSWORD], 'may not run a root shell', 1],
    ['giving up', WITH_PASSWORD, [''], 'FAILED on ovh1', 1],
    ['Ctrl-C', WITH_PASSWORD, ['\u0003'], 'sudo password', 130],
  ])('nothing is allowed after %s', async (_, sudoers, answers, says, code) => {
    ovh1.setSudoers(sudoers);
    const admin = type('setup node --privileged 10555 --node ovh1');
    for (const answer of answers) await admin.answers('sudo password of', answer);
    expect(await admin.ended).toBe(code);
    expect(admin.said()).toContain(says);
    expect(allowedOn(ovh1)).not.toContain('10555');
  });

  test('a script without a terminal works where no password is needed, and names the other nodes', () => {
    ovh2.setSudoers(`Defaults requiretty\n${WITHOUT_PASSWORD}`);
    const { status, stdout } = unattended('setup node --vms 300-309 --node all');
    expect(stdout).toContain('ovh1: sudo wants a password');
    expect(stdout).toContain('FAILED on ovh1.');
    expect(allowedOn(ovh2)).toContain('300-309');
    expect(status).toBe(1);
  });

  test('a node without sudo says how to get it', async () => {
    ovh1.asRoot(
      "echo 'PATH=/run/home' > /run/home/admin/.bashrc; ln -s /usr/bin/env /run/home; usermod -s /bin/bash admin",
    );
    onTestFinished(() => void ovh1.asRoot('usermod -s /bin/sh admin'));
    const admin = type('node update ovh1');
    await admin.sees('apt-get install sudo');
    expect(await admin.ended).toBe(1);
  });

  test('a Backup Server loses the user, tokens and rights of the bot, and keeps those of others', () => {
    const others = 'user ops@pbs\ntoken ops@pbs!own\nacl ops@pbs Audit /\n';
    const ours = 'user bascule@pbs\ntoken bascule@pbs!watch\nacl bascule@pbs!watch Audit /\ntoken ops@pbs!bot\n';
    ovh1.asRoot('cat > /etc/access', others + ours);
    ovh1.asRoot('PATH=/usr/local/sbin:$PATH sh -e', pbsRemovalScript('ops@pbs!bot:secret').repeat(2));
    expect(ovh1.asRoot('cat /etc/access')).toBe(others);
  });

  describe('with a container', () => {
    eachTestHasContainer();

    test('people lose keys, sudo and the accounts that the bot made, once their container runs', async () => {
      const identity = 'BC:24:11:00:00:01';
      const config = `net0: name=eth0,hwaddr=${identity}\nunprivileged: 1\n`;
      guests.guest(103, config);
      ovh2.asRoot('mkdir -p /etc/pve/nodes/ovh2/lxc; cat > /etc/pve/nodes/ovh2/lxc/103.conf', config);
      const harness = join(import.meta.dirname, '../adapters/ssh/agent/harness.pl');
      const { settings } = guests;
      ovh2.install(
        'bascule-node',
        `#!/bin/sh\nexec perl -T ${harness} ${settings.self} '${JSON.stringify(settings)}'\n`,
      );
      const grants = ['nina', 'olga'].map((user) => ({ vmid: 103, identity, user, sudo: true, marker: MARKER }));
      for (const { vmid, user, marker } of grants) {
        await result('ct.user.ensure', { vmid, user, marker, sudo: true, adopt: true });
        await result('ct.keys.set', { vmid, user, marker, lines: [`${key()} ${marker}`] });
      }
      const gone = { ...grants[0]!, vmid: 104, user: "'; touch /run/ran; '" };
      const end = (node = 'ovh2') =>
        ovh2.asRoot('sh 2>&1 || echo failed', endGrantsScript([gone, ...grants], node, [node]));
      expect(end('ovh1')).toContain('it is on ovh2, which the config does not name\nfailed');
      guests.write('state', 'STOPPED\n');
      expect(end()).toMatch(/nina to 103 has NOT ended: .*stopped.*failed/s);
      guests.write('state', 'RUNNING\n');
      expect(end()).toBe('ended the access of nina to 103\nended the access of olga to 103\n');
      expect((await result('ct.users', { vmid: 103 })).users).toMatchObject([{ name: 'olga', keys: [] }]);
      expect(guests.read('root/home/nina/.ssh/authorized_keys')).not.toContain('ssh-');
      expect(sh('ls', guests.inside('etc/sudoers.d'))).toBe('');
      expect(end()).not.toContain('failed');
    });
  });

  test('uninstall asks first, is done only when the token is refused, and leaves the key nothing to open', async () => {
    const others = 'user ops@pve\nrole Own\nrole BasculeWatch\nacl ops@pve BasculeWatch /\n';
    const hooks = '/cluster/notifications/matchers/all-to-bascule\n/cluster/notifications/endpoints/webhook/bascule\n';
    const ours = `user bascule@pve\ntoken ${TOKEN}\ntoken bascule@pve!watch\nrole BasculeOperate\n${hooks}`;
    ovh1.asRoot('cat > /etc/access', `${others}${ours}acl ${TOKEN} BasculeOperate /vms\n`);
    const keyLine = `restrict,port-forwarding ${readFileSync(at('bascule_ed25519.pub'), 'utf8')}`;
    ovh2.asRoot('cat >> /run/home/admin/.ssh/authorized_keys', keyLine);
    writeConfig({ jump: { ...ovh2.address, user: 'admin' } });
    const unit = at('etc/systemd/system/bascule.service');
    writeFileSync(unit, `${WRITTEN_BY_INIT}\nExecStart=bascule start --config ${at('bascule.yaml')}\n`);
    mkdirSync(at('var/lib/bascule'));
    makeSqlite(at('var/bascule.sqlite'), join(import.meta.dirname, '../compatibility/store-8/store.sql'));
    const stolen = { key: readFileSync(at('bascule_ed25519'), 'utf8') };
    const timing = { clock: systemClock, timeoutMs: 30_000, keepaliveMs: 30_000 };
    const logIn = async (node: AdminNode, user: string) =>
      (await logInOverSsh(node.address, { user, ...stolen }, timing)).drop();
    const tryKey = async () =>
      (await Promise.allSettled([logIn(ovh1, 'bascule'), logIn(ovh2, 'admin')])).map(({ status }) => status);
    expect(unattended('uninstall').stderr).toContain('nobody is there to confirm it');

    async function uninstall() {
      const admin = type('uninstall');
      await admin.answers('Type uninstall', 'uninstall');
      await admin.answers('sudo password', PASSWORD);
      return { code: await admin.ended, said: admin.said() };
    }
    const unknownGuests = /access of nina-hub to 103.*ovh1: .etc.pve is not mounted.*NOT removed/s;
    expect(await uninstall()).toEqual({ code: 1, said: expect.stringMatching(unknownGuests) });
    expect(await tryKey()).toEqual(['fulfilled', 'fulfilled']);
    for (const node of [ovh1, ovh2]) node.asRoot('mkdir -p /etc/pve/nodes');
    // The stand-in for pveum does not reach the simulator.
    expect(await uninstall()).toEqual({ code: 1, said: expect.stringContaining('cluster off: the token still works') });
    expect(ovh1.asRoot('cat /etc/access')).toBe(others);
    simulator.withdrawToken(TOKEN);
    const leftForYou = /were issued: github\.token.*replicas and kept disks still hold the accounts/s;
    expect(await uninstall()).toEqual({ code: 0, said: expect.stringMatching(leftForYou) });
    expect(await tryKey()).toEqual(['rejected', 'rejected']);
    const paths = [unit, ...['bascule.env', 'bascule_ed25519', 'bascule.yaml', 'var/bascule.sqlite'].map(at)];
    expect(paths.filter(existsSync)).toEqual([at('bascule.yaml'), at('var/bascule.sqlite')]);
  });
});
