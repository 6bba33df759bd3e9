import { rmSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, node, result } from '../container.ts';
import { type Call, eachTestHasNode, expectRefusal, type Given, GONE, inContainer, type Row } from '../scenario.ts';
import { OPEN_CONFIG } from '../world.ts';
import { listeningOn, WITH_ACCOUNTS } from './guest-with-accounts.ts';
import { login, makeGuestWithSshd, put, vmid } from './guest-with-sshd.ts';

describe('ct.ssh.prepare', () => {
  eachTestHasContainer();
  beforeEach(makeGuestWithSshd);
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

describe('guards', () => {
  eachTestHasNode(WITH_ACCOUNTS);

  const prepare = (install: string[], port = 22): Call => ['ct.ssh.prepare', { vmid, users: ['olga'], install, port }];
  const SILENT_SSHD: Given = { 'root/proc/net/tcp': '', 'root/sbin/rc-service': '', start: '' };

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a shell that answers in another form is not believed', inContainer('bascule-each', 'echo hello'), prepare([]), 'refused: the answer of sh in CT 103 cannot be read'],
    ['nothing is installed without a known package manager', { ...SILENT_SSHD, 'root/usr/sbin/sshd': GONE }, prepare(['sshd']), 'conflict: has none of apt, dnf and apk'],
    ['a package manager that installs nothing is not believed', { ...SILENT_SSHD, 'root/usr/sbin/sshd': GONE, 'root/sbin/apk': '', install: '' }, prepare(['sshd']), 'refused: it still lacks sshd'],
    ['an sshd that starts and does not listen is not ready', SILENT_SSHD, prepare(['sshd']), 'refused: was started, but does not listen'],
    ['an sshd on loopback alone is not ready', listeningOn('0100007F'), prepare([]), 'conflict: listens only on loopback'],
    ['an sshd on another port than the approved one is not ready', {}, prepare([], 2222), 'conflict: listens on port 22, and port 2222 was approved'],
    ['a sudo that does not read its folder is not ready', { 'root/etc/sudoers': 'root ALL=(ALL) ALL\n' }, prepare(['sudo']), 'conflict: does not read /etc/sudoers.d'],
    ['an sshd that keeps the person out is not ready', { 'root/etc/ssh/sshd_config': 'DenyUsers olga\n' }, prepare([]), 'conflict: its sshd has DenyUsers olga'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
