import { hash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { afterwards, told, until } from './asking.ts';
import { type Container, container } from './container.ts';
import { machine, NODE, refusal } from './machine.ts';

/** One container through the life of a grant. Each test goes on from the one before. */

const vmid = 700;
const marker = 'bascule:run-1';
const alice = { vmid, user: 'alice' };
const LATER = 'expiry-time="209901010000Z"';
const SSH = 'ssh -i /root/person -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null';
const NEW_KEY = "rm -f /root/person; ssh-keygen -q -t ed25519 -N '' -f /root/person; cut -d' ' -f1,2 /root/person.pub";

let ct: Container;
let key: string;
/** What the command prints for somebody who logs in with the key, or why sshd refuses. */
const logIn = (command: string) => ct.sh(`${SSH} -o LogLevel=error alice@127.0.0.1 ${command} 2>&1 || true`);

beforeAll(async () => {
  ct = await container(vmid);
  await ct.start();
  key = (await ct.sh(`mkdir -p /run/sshd; /usr/sbin/sshd; useradd --create-home olga; ${NEW_KEY}`)).trim();
});
afterAll(() => ct.remove());

describe('a person', () => {
  const ensure = { ...alice, marker, sudo: true };
  const keys = (options: string) => ({ ...alice, marker, lines: [`${options} ${key} ${marker}`] });

  test('gets an account and a key, logs in and may use sudo', async () => {
    expect(await told('accounts/ensure', 'ct.user.ensure', ensure)).toMatchObject({ made: true, changed: true });
    expect(await told('accounts/ensure-probe', 'ct.user.ensure', ensure, 'probe')).toMatchObject({ state: 'done' });
    expect(await told('accounts/keys', 'ct.keys.set', keys(LATER))).toMatchObject({ changed: true, troubles: [] });
    expect(await logIn('sudo -n id -u')).toMatch(/^0$/m);
    expect((await told('accounts/users', 'ct.users', { vmid })).users).toMatchObject([
      { name: 'olga', ours: false, sudo: false, sudoers: { allows: 'none' }, keys: [] },
      { name: 'alice', ours: true, sudo: true, keys: [{ marker, options: LATER }] },
    ]);
  });

  test('is told to be shut out by a home that others can write, as sshd does shut her out', async () => {
    await ct.sh('chmod 777 /home/alice');
    const { troubles } = await told('accounts/keys-open-home', 'ct.keys.set', keys(LATER));
    expect(troubles).toEqual(['/home/alice can be written by others (mode 0777), so sshd takes no key']);
    expect(await logIn('true')).toContain('Permission denied');
    await ct.sh('chmod 755 /home/alice');
  });

  test('is refused by sshd itself once her key has ended', async () => {
    await machine.ask('ct.keys.set', keys('expiry-time="202001010000Z"'));
    expect(await logIn('true')).toContain('Permission denied');
  });

  test('is shut out by the lock whatever keys she has, until new keys are written', async () => {
    await ct.sh(`echo '${key} by-hand' >> /home/alice/.ssh/authorized_keys`);
    await machine.ask('ct.user.ensure', { ...ensure, sudo: false, lock: true });
    expect(await logIn('true')).toContain('Permission denied');
    await machine.ask('ct.user.ensure', ensure);
    await machine.ask('ct.keys.set', keys(LATER));
    expect(await logIn('grep -c . .ssh/authorized_keys')).toMatch(/^1$/m);
  });

  test('gets no key written through a link', async () => {
    await ct.sh('ln -sf /etc/shadow /home/alice/.ssh/authorized_keys');
    expect(await told('accounts/keys-link', 'ct.keys.set', keys(LATER))).toMatchObject({ kind: 'refused' });
    expect(await ct.sh('cat /etc/shadow')).not.toContain(key);
  });

  test('is removed with her processes, her home and her sudo line', async () => {
    // Its parent reaps it, which the idle container's init would not.
    await ct.sh(`setsid runuser -u alice sleep 999 > /dev/null 2>&1 < /dev/null &\n${until('pgrep -u alice sleep')}`);
    const removed = await told('accounts/remove', 'ct.user.remove', { ...alice, home: 'remove' });
    expect(removed).toMatchObject({ removed: true });
    expect(await ct.sh('grep alice /etc/passwd || true; ls /home /etc/sudoers.d')).not.toContain('alice');
  });
});

test('accounts that Bascule did not make are neither taken nor removed', async () => {
  const taken = await told('accounts/ensure-foreign', 'ct.user.ensure', { vmid, user: 'olga', marker, sudo: false });
  expect(taken).toMatchObject({ kind: 'conflict' });
  const system = await told('accounts/remove-system', 'ct.user.remove', { vmid, user: 'www-data', home: 'keep' });
  expect(system).toMatchObject({ kind: 'forbidden' });
});

test('sudo by a file of sudoers is seen exactly when sudo itself reads that file', async () => {
  const ofOlga = async () => [
    (await machine.ask('ct.users', { vmid })).users.find(({ name }: { name: string }) => name === 'olga').sudoers,
    (await ct.sh('runuser -u olga -- sudo -n id -u 2> /dev/null || echo refused')).trim(),
  ];
  try {
    await ct.sh("umask 227; echo '%olga ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/team.off");
    expect(await ofOlga()).toEqual([{ allows: 'none' }, 'refused']);
    await ct.sh('mv /etc/sudoers.d/team.off /etc/sudoers.d/team');
    expect(await ofOlga()).toEqual([{ allows: 'all', file: '/etc/sudoers.d/team' }, '0']);
  } finally {
    await ct.sh('rm -f /etc/sudoers.d/team*');
  }
});

test('a name that a group has is refused in the words of useradd', async () => {
  const refused = await told('accounts/ensure-group', 'ct.user.ensure', { vmid, user: 'staff', marker, sudo: false });
  expect(refused).toMatchObject({ kind: 'refused', why: expect.stringContaining('group staff exists') });
});

test('the uid of a removed account goes to nobody else, also where all small programs are BusyBox', async () => {
  const applets = 'sh su timeout cat stat head dd mv rm mkdir chmod grep sed ls';
  await machine.sh(`cp /bin/busybox ${ct.root}/opt/`);
  await ct.sh(`mv /usr/sbin/runuser /opt/; for name in ${applets}; do ln -s /opt/busybox /usr/local/bin/$name; done`);
  try {
    await machine.ask('ct.user.ensure', { ...alice, marker, sudo: true });
    await machine.ask('ct.user.remove', { ...alice, home: 'keep' });
    await ct.sh('useradd by-hand');
    await machine.ask('ct.user.ensure', { ...alice, marker, sudo: true });
    await machine.ask('ct.keys.set', { ...alice, marker, lines: [`${LATER} ${key} ${marker}`] });
    expect(await logIn('sudo -n stat -c %U /home/alice')).toMatch(/^alice$/m);
    await machine.ask('ct.user.ensure', { ...alice, marker, sudo: false, lock: true });
    expect(await logIn('true')).toContain('Permission denied');
    await machine.ask('ct.user.ensure', { ...alice, marker, sudo: true });
    await machine.ask('ct.keys.set', { ...alice, marker, lines: [`${LATER} ${key} ${marker}`] });
    expect(await logIn('id -un')).toMatch(/^alice$/m);
  } finally {
    await ct.sh('rm /usr/local/bin/*; mv /opt/runuser /usr/sbin/');
  }
});

test('a missing sudo is seen, and apt installs it from the container’s own sources', async () => {
  await ct.sh(`
    mkdir -p /srv/sudo/{DEBIAN,usr/bin}; cd /srv; mv /usr/bin/sudo sudo/usr/bin/
    printf 'Package: sudo\\nVersion: 99\\nArchitecture: all\\nMaintainer: test\\nDescription: test\\n' | tee Packages > sudo/DEBIAN/control
    dpkg-deb -Znone --build sudo
    printf 'Filename: ./sudo.deb\\nSize: %s\\nSHA256: %.64s\\n' $(stat -c %s sudo.deb) "$(sha256sum sudo.deb)" >> Packages
    rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:/srv ./' > /etc/apt/sources.list`);
  const { login } = await told('accounts/login', 'ct.users', { vmid, homes: true, login: 'bob' });
  expect(login).toMatchObject({ missing: ['sudo'], manager: 'apt-get', obstacles: [] });
  const wanted = { vmid, users: ['bob'], install: ['sshd', 'sudo'], port: 22 };
  expect(await told('accounts/prepare', 'ct.ssh.prepare', wanted)).toMatchObject({ installed: ['sudo'], port: 22 });
});

test('a script runs once, and its failure is kept', async () => {
  const script = { vmid, run: 'run-1', script: '#!/bin/sh\necho done\necho not all >&2\nexit 3\n' };
  await machine.allowing({ scripts: [hash('sha256', script.script)] }, async () => {
    expect(await told('script/run', 'ct.script', script)).toMatchObject({
      exit: 3,
      unready: null,
      stdout: { text: 'done\n' },
      stderr: { text: 'not all\n' },
    });
    expect(await told('script/again', 'ct.script', script)).toMatchObject({ kind: 'conflict' });
  });
  expect(await told('script/probe', 'ct.script', script, 'probe')).toMatchObject({ state: 'partial' });
});

test('the ports are those on which programs listen', async () => {
  expect(await told('ports/open', 'ct.ports', { vmid })).toEqual({ vmid, ports: [22] });
  const missing = await told('ports/missing', 'ct.ports', { vmid, wanted: [22, 80] }, 'probe');
  expect(missing).toEqual({ state: 'absent', evidence: 'no program listens on port 80' });
});

test('a container that is frozen is not entered, and one that is stopped is told to be', async () => {
  await machine.sh(`lxc-freeze -n ${vmid}`);
  expect(await told('accounts/users-frozen', 'ct.users', { vmid })).toMatchObject({ why: 'it is frozen' });
  await machine.sh(`lxc-unfreeze -n ${vmid}`);
  await ct.stop();
  expect(await told('accounts/users-stopped', 'ct.users', { vmid })).toMatchObject({ why: 'it is stopped' });
});

describe('the jump account', () => {
  const user = 'bascule-jump';
  const jump = async (to: string) => {
    const { out, err } = await machine.tries(`echo | ${SSH} -W ${to} ${user}@127.0.0.1`);
    return out + err;
  };

  test('opens what its line names and nothing else, until the line goes', async () => {
    const own = (await machine.sh(NEW_KEY)).trim();
    const lines = [`restrict,port-forwarding,permitopen="127.0.0.1:22",${LATER} ${own} ${marker}`];
    for (const address of ['127.0.0.1', '10.0.2.15']) {
      const toNode = { user, marker, lines: lines.map((line) => line.replace('127.0.0.1', address)) };
      expect(await refusal(machine.ask('jump.keys.set', toNode))).toMatchObject({ kind: 'forbidden' });
    }
    await machine.allowing({ jumpToNodes: true }, async () => {
      expect(await told('jump/set', 'jump.keys.set', { user, marker, lines })).toMatchObject({ changed: true });
    });
    expect(await told('jump/keys', 'jump.keys', { user })).toMatchObject({ keys: [{ marker }] });
    expect(await jump('127.0.0.1:22')).toContain('SSH-2.0-OpenSSH');
    expect(await jump('127.0.0.2:22')).toContain('administratively prohibited');

    await machine.ask('jump.keys.set', { user, marker, lines: [] });
    expect(await machine.reader.jumpKeys(NODE, user)).toEqual([]);
    expect(await jump('127.0.0.1:22')).toContain('Permission denied');
  });

  test('gets no key once it has a shell', async () => {
    afterwards(`usermod --shell /usr/sbin/nologin ${user}`);
    await machine.sh(`usermod --shell /bin/bash ${user}`);
    expect(await told('jump/keys-shell', 'jump.keys', { user })).toMatchObject({ kind: 'forbidden' });
    const refused = await told('jump/set-shell', 'jump.keys.set', { user, marker, lines: [] });
    expect(refused).toMatchObject({ kind: 'forbidden' });
  });
});
