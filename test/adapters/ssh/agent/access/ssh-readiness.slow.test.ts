import { chownSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, key, MARKER, node, openInstead, result } from '../container.ts';
import { OPEN_CONFIG } from '../world.ts';

/** What the real node program makes of a guest's sshd, package manager and homes. */
eachTestHasContainer();

const vmid = 103;

function put(path: string, text = ''): void {
  mkdirSync(dirname(node.inside(path)), { recursive: true });
  writeFileSync(node.inside(path), text);
}

const socket = (local: string, uid = 0) =>
  ` 0: ${local} 00000000:0000 0A 0:0 0:0 0 ${uid} 0 ${Number.parseInt(local.slice(-4), 16)} 1\n`;
const login = async () => (await result('ct.users', { vmid, login: 'alice' })).login;

beforeEach(() => {
  openInstead({ readyWait: 0 });
  node.guest(vmid, 'hostname: web\n');
  rmSync(node.inside('home/olga'), { recursive: true });
  for (const file of ['etc/shadow', 'etc/group', 'usr/bin/apt-get']) put(file);
  put('etc/passwd', 'root:x:0:0:root:/root:/bin/sh\n');
  put('usr/sbin/sshd', 'OpenSSH_10.0p2');
  put('proc/net/tcp', socket('00000000:0016'));
});

describe('the look before a grant', () => {
  test('finds the port of sshd among others, and believes only sockets of root', async () => {
    put('etc/ssh/sshd_config', 'Port 2222\nPort 2000\n');
    put('proc/net/tcp', socket('00000000:0016') + socket('6700010A:08AE') + socket('00000000:07D0', 1000));
    expect(await login()).toMatchObject({ listens: [{ address: '10.1.0.103', port: 2222 }], obstacles: [] });
  });

  test('takes the port of systemd’s socket, whatever sshd_config says', async () => {
    put('etc/ssh/sshd_config', 'Port 2222\n');
    node.write('systemctl-show', 'Listen=[::]:22 (Stream)\nId=ssh.socket\nLoadState=loaded\nActiveState=active\n');
    expect((await login()).listens).toMatchObject([{ port: 22 }]);
  });

  test('does not take another program on port 22 for sshd', async () => {
    rmSync(node.inside('usr/sbin/sshd'));
    expect(await login()).toMatchObject({
      listens: [],
      obstacles: [{ why: expect.stringContaining('another program') }],
    });
  });

  test.each([
    ['AllowUsers root a?i*\nDenyUsers alic\nAuthorizedKeysFile /etc/keys/%u %h/.ssh/authorized_keys', []],
    [
      'AllowUsers root\nDenyUsers *e\nAllowGroups staff\nPubkeyAuthentication no\nAuthenticationMethods publickey,password\nAuthorizedKeysFile /etc/keys/%u',
      [true, true, true, true, true, true],
    ],
    ['AllowUsers alice@10.*\nForceCommand /bin/menu', [false, false]],
    ['PubkeyAuthentication no\nMatch Address 10.0.0.0/8', [false]],
  ])('says whether these settings surely keep the account out: %j', async (settings, certain) => {
    put('etc/ssh/sshd_config', `${settings}\n`);
    expect((await login()).obstacles).toMatchObject(certain.map((each) => ({ certain: each })));
  });
});

describe('ct.ssh.prepare', () => {
  const wanted = { vmid, users: ['alice'], install: ['sshd', 'sudo'], port: 22 };
  beforeEach(() => rmSync(node.inside('etc/sudoers.d'), { recursive: true }));

  test('installs only what is missing and asked for, and only once', async () => {
    node.write('broken-useradd', '');
    node.write('install', 'mkdir "$1/etc/sudoers.d"');
    expect(await result('ct.ssh.prepare', wanted)).toMatchObject({ installed: ['sudo'], started: false, port: 22 });
    expect(await result('ct.ssh.prepare', wanted)).toMatchObject({ changed: false });
  });

  test('installs no sshd that nothing would start, and the look before a grant says so', async () => {
    rmSync(node.inside('usr/sbin/sshd'));
    put('proc/net/tcp');
    put('proc/1/comm', 'nginx\n');
    const why = 'it has no sshd, and runs neither systemd nor OpenRC to start one';
    expect((await login()).obstacles).toMatchObject([{ why, certain: true }]);
    expect(expectKind(await node.ask('ct.ssh.prepare', wanted), 'conflict')).toBe(why);
    expect(JSON.stringify(node.calls())).not.toContain('bascule-install');
    put('proc/1/comm', 'systemd\n');
    expect((await login()).obstacles).toEqual([]);
  });

  test('takes no name of a package, and installs no sudo where the node allows none', async () => {
    expectKind(await node.ask('ct.ssh.prepare', { ...wanted, install: ['netcat'] }), 'bad-input');
    node.allow({ ...OPEN_CONFIG, sudo: false });
    expectKind(await node.ask('ct.ssh.prepare', wanted), 'forbidden');
    expect(node.calls()).toEqual([]);
  });

  test.each([
    [
      "Curl error (6): Couldn't resolve host name for https://me:hunter2@mirror.invalid/",
      'cannot reach its package sources',
    ],
    ['ERROR: Unable to lock database: temporary error (try again later)', 'is locked by another program'],
    ["E: You don't have enough free space in /var/cache/apt/archives/.", 'its disk is full'],
  ])('names the cause of: %s', async (line, cause) => {
    node.write('install', `echo "${line}"; echo Error; exit 1`);
    const why = expectKind(await node.ask('ct.ssh.prepare', wanted), 'refused');
    expect(why).toContain(cause);
    expect(why).not.toContain('hunter2');
  });
});

// Only root can give files away.
describe.runIf(process.getuid?.() === 0)('uids', () => {
  async function add(user: string): Promise<string> {
    await result('ct.user.ensure', { vmid, user, marker: MARKER, sudo: false });
    const fields = node.read('root/etc/passwd').trim().split('\n').at(-1)!.split(':');
    return `${fields[2]} ${fields[5]}`;
  }

  test('stay with the home of a removed account, which gets both back without its old keys', async () => {
    expect(await add('alice')).toBe('1000 /home/alice');
    put('home/alice/.ssh/authorized_keys', `${key()} by-hand\n`);
    await result('ct.user.remove', { vmid, user: 'alice', home: 'keep' });
    expect(await result('ct.users', { vmid, homes: true })).toMatchObject({ users: [], homes: [] });
    expect(await add('bob')).toBe('1001 /home/bob');
    expect(await add('alice')).toBe('1000 /home/alice');
    expect(readdirSync(node.inside('home/alice/.ssh'))).toEqual(['authorized_keys.former']);
  });

  test('of homes that an earlier version left or gave away are reported, and not given out', async () => {
    await add('bob');
    for (const [name, uid] of Object.entries({ alice: 1000, carol: 1001 })) {
      put(`home/${name}/.netrc`);
      chownSync(node.inside(`home/${name}`), uid, uid);
    }
    expect((await result('ct.users', { vmid, homes: true })).homes).toEqual([
      { path: '/home/alice', uid: 1000, owner: 'bob' },
      { path: '/home/carol', uid: 1001, owner: null },
    ]);
    expect(await add('alice')).toBe('1002 /home/alice.2');
    expect(await add('carol')).toBe('1001 /home/carol');
  });
});
