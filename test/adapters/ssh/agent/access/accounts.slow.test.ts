import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, key, LEASE, MARKER, node, result } from '../container.ts';
import { OPEN_CONFIG } from '../world.ts';

/** What the node's program does to accounts and keys: in a container, and on the node for the jump host. */
eachTestHasContainer();

describe('ct.users', () => {
  test('tells people, and whoever else has keys, with fingerprints as ssh-keygen prints them', async () => {
    const mine = key();
    const rsa = key('rsa');
    node.write(
      'root/home/olga/.ssh/authorized_keys',
      `# a comment\n\n${mine} olga@laptop\nfrom="10.0.0.0/8, 10.1.1.1",command="echo \\"a b\\"" ${rsa} with blanks\n${LEASE},restrict ${mine} ${MARKER} note\nnot a key\n`,
    );
    const { users } = await result('ct.users', { vmid: 103 });
    expect(users.map((user: { name: string }) => user.name)).toEqual(['olga']);
    const [olga] = users;
    expect(olga).toMatchObject({ uid: 1000, sudo: true, locked: false, ours: false, shell: '/bin/bash', troubles: [] });
    const printed = (line: string): string =>
      String(execFileSync('ssh-keygen', ['-lf', '-'], { input: line })).split(' ')[1]!;
    expect(olga.keys.map((found: { fingerprint?: string }) => found.fingerprint)).toEqual([
      printed(mine),
      printed(rsa),
      printed(mine),
      undefined,
    ]);
    expect(olga.keys.map((found: { ours: boolean }) => found.ours)).toEqual([false, false, true, false]);
    expect(olga.keys[1]).toMatchObject({
      line: 4,
      type: 'ssh-rsa',
      comment: 'with blanks',
      options: 'from="10.0.0.0/8, 10.1.1.1",command="echo \\"a b\\""',
    });
    expect(olga.keys[3]).toMatchObject({ line: 6, unreadable: 'not a key' });
    expect(JSON.stringify(users)).not.toContain('secret');
  });

  test('of a stopped container is a conflict, of one elsewhere not found', async () => {
    node.write('state', 'STOPPED\n');
    expect(expectKind(await node.ask('ct.users', { vmid: 103 }), 'conflict')).toBe('it is stopped');
    expect(expectKind(await node.ask('ct.users', { vmid: 104 }), 'not-found')).toBe('it is not on this node');
  });

  test('says so when a container cannot run what is needed', async () => {
    node.write('broken-cat', '');
    expect(expectKind(await node.ask('ct.users', { vmid: 103 }), 'unavailable')).toContain('has no cat');
  });
});

describe('ct.user.ensure and ct.user.remove', () => {
  const alice = { vmid: 103, user: 'alice', sudo: true, marker: MARKER };

  test('make an account with no password, once, and a probe knows it for ours', async () => {
    expect(await result('ct.user.ensure', alice, 'probe')).toMatchObject({ state: 'absent' });
    expect(await result('ct.user.ensure', alice)).toMatchObject({ made: true, changed: true, sudo: true });
    expect(node.read('root/etc/passwd')).toMatch(/^alice:x:\d+:\d+:bascule=run-1:\/home\/alice:\/bin\/sh$/m);
    expect(node.calls().flatMap(({ argv }) => argv)).toContain('*');
    expect(node.read('root/etc/sudoers.d/bascule-alice')).toBe('alice ALL=(ALL:ALL) NOPASSWD: ALL\n');
    expect(statSync(node.inside('etc/sudoers.d/bascule-alice')).mode & 0o777).toBe(0o440);
    expect(await result('ct.user.ensure', alice)).toMatchObject({ made: false, changed: false });
    expect(await result('ct.user.ensure', { ...alice, marker: 'bascule:run-2' }, 'probe')).toMatchObject({
      state: 'already',
    });
  });

  test('take sudo away again', async () => {
    await result('ct.user.ensure', alice);
    expect(await result('ct.user.ensure', { ...alice, sudo: false }, 'probe')).toMatchObject({ state: 'partial' });
    expect(await result('ct.user.ensure', { ...alice, sudo: false })).toMatchObject({ changed: true, sudo: false });
    expect(existsSync(node.inside('etc/sudoers.d/bascule-alice'))).toBe(false);
  });

  test('give no sudo where the node does not allow it', async () => {
    node.allow({ ...OPEN_CONFIG, sudo: false });
    expect(expectKind(await node.ask('ct.user.ensure', alice), 'forbidden')).toContain('does not allow sudo');
    expect(node.read('root/etc/passwd')).not.toContain('alice');
  });

  test('leave accounts alone that somebody else made, unless adopted, and those of the system always', async () => {
    const olga = { ...alice, user: 'olga', sudo: false };
    expectKind(await node.ask('ct.user.ensure', olga), 'conflict');
    expectKind(await node.ask('ct.user.remove', { vmid: 103, user: 'olga', home: 'keep' }), 'conflict');
    expect(await result('ct.user.ensure', { ...olga, adopt: true })).toMatchObject({ made: false });
    for (const user of ['root', 'www-data']) {
      expectKind(await node.ask('ct.user.ensure', { ...olga, user, adopt: true }), 'forbidden');
      expectKind(await node.ask('ct.user.remove', { vmid: 103, user, home: 'remove', adopt: true }), 'forbidden');
    }
  });

  test('a dry run writes down every command and runs none that changes', async () => {
    const { would } = await result('ct.user.ensure', alice, 'dry-run');
    expect(would.map((step: { command: string[] }) => step.command.slice(0, 2))).toEqual([
      ['CT 103:', 'useradd'],
      ['CT 103:', 'sh'],
    ]);
    expect(node.read('root/etc/passwd')).not.toContain('alice');
  });

  test('remove an account of ours with its sudo line, and removing it twice is no failure', async () => {
    await result('ct.user.ensure', alice);
    expect(await result('ct.user.remove', { vmid: 103, user: 'alice', home: 'remove' }, 'probe')).toMatchObject({
      state: 'absent',
    });
    expect(await result('ct.user.remove', { vmid: 103, user: 'alice', home: 'remove' })).toMatchObject({
      removed: true,
    });
    expect(node.read('root/etc/passwd')).not.toContain('alice');
    expect(existsSync(node.inside('etc/sudoers.d/bascule-alice'))).toBe(false);
    expect(await result('ct.user.remove', { vmid: 103, user: 'alice', home: 'remove' })).toMatchObject({
      changed: false,
    });
    expect(await result('ct.user.remove', { vmid: 103, user: 'alice', home: 'remove' }, 'probe')).toMatchObject({
      state: 'already',
    });
  });
});

describe('ct.keys.set', () => {
  const file = 'root/home/olga/.ssh/authorized_keys';
  const set = (lines: string[], mode = 'run', marker = MARKER) =>
    node.ask('ct.keys.set', { vmid: 103, user: 'olga', marker, lines }, mode);

  test('replaces only its own lines; foreign ones stay byte for byte', async () => {
    const foreign = `# mine\n  ${key()} bascule:run-1x \n\tbroken line\r\n${key()} olga, no newline`;
    node.write(file, foreign);
    const [first, second] = [key(), key()];
    expect((await set([`restrict,pty,${LEASE} ${first} ${MARKER}`])).answer.result).toMatchObject({
      changed: true,
      lines: 1,
    });
    expect(node.read(file)).toBe(`${foreign}\nrestrict,pty,${LEASE} ${first} ${MARKER}\n`);
    expect((await set([`${second} ${MARKER}`])).answer.result).toMatchObject({ changed: true, replaced: 1 });
    expect(node.read(file)).toBe(`${foreign}\n${second} ${MARKER}\n`);
    expect((await set([`${second} ${MARKER}`])).answer.result).toMatchObject({ changed: false });
    expect((await set([])).answer.result).toMatchObject({ changed: true, lines: 0 });
    expect(node.read(file)).toBe(`${foreign}\n`);
    expect(statSync(node.inside('home/olga/.ssh/authorized_keys')).mode & 0o777).toBe(0o600);
    expect(readdirSync(node.inside('home/olga/.ssh'))).toEqual(['authorized_keys']);
  });

  test('probes as absent, partial, done, and already when nothing is to be there', async () => {
    const [first, second] = [`${key()} ${MARKER}`, `${key()} ${MARKER}`];
    const state = async (lines: string[]) => (await set(lines, 'probe')).answer.result.state;
    expect(await state([first, second])).toBe('absent');
    expect(await state([])).toBe('already');
    await set([first]);
    expect(await state([first, second])).toBe('partial');
    await set([second, first]);
    expect(await state([first, second])).toBe('done');
    expect(await state([])).toBe('absent');
  });

  test('makes the folder when there is none', async () => {
    await node.ask('ct.user.ensure', { vmid: 103, user: 'alice', sudo: false, marker: MARKER });
    const line = `${key()} ${MARKER}`;
    await result('ct.keys.set', { vmid: 103, user: 'alice', marker: MARKER, lines: [line] });
    expect(node.read('root/home/alice/.ssh/authorized_keys')).toBe(`${line}\n`);
    expect(statSync(node.inside('home/alice/.ssh')).mode & 0o777).toBe(0o700);
  });

  test('takes over foreign lines where they stand, lets nobody else in, and gives them back byte for byte', async () => {
    const [mine, hers, other] = [key(), key(), key()];
    const foreign = `# by mkuser\n  ${mine}  olga@laptop \r\nfrom="10.0.0.0/8" ${mine} olga@office\n${hers}\n${other} olga's friend\n${mine}`;
    node.write(file, foreign);
    const adopt = (lines: string[], how = 'adopt', mode = 'run') =>
      node.ask('ct.keys.set', { vmid: 103, user: 'olga', marker: MARKER, lines, foreign: how }, mode);
    const lines = [`${mine} ${MARKER}`, `${hers} ${MARKER}`];
    const state = async (how: string) => (await adopt(lines, how, 'probe')).answer.result.state;
    expect([await state('adopt'), await state('release')]).toEqual(['absent', 'already']);
    expectKind(await adopt([...lines, `${key()} ${MARKER}`]), 'changed');
    expectKind(await adopt([`${LEASE} ${mine} ${MARKER}`]), 'bad-input');
    expect(node.read(file)).toBe(foreign);
    expect((await adopt(lines)).answer.result).toMatchObject({ changed: true, lines: 2 });
    expect(node.read(file)).toBe(
      `# by mkuser\n  ${mine} ${MARKER}  olga@laptop \r\nfrom="10.0.0.0/8" ${mine} olga@office\n${hers} ${MARKER}\n${other} olga's friend\n${mine} ${MARKER}`,
    );
    expect([await state('adopt'), await state('release')]).toEqual(['done', 'absent']);
    const { users } = await result('ct.users', { vmid: 103 });
    expect(users[0].keys.map((found: { ours: boolean }) => found.ours)).toEqual([true, false, true, false, true]);
    expect((await adopt(lines)).answer.result).toMatchObject({ changed: false });
    expect((await adopt(lines, 'release')).answer.result).toMatchObject({ changed: true });
    expect(node.read(file)).toBe(foreign);
    await adopt(lines);
    expect((await set([])).answer.result).toMatchObject({ changed: true, replaced: 3 });
    expect(node.read(file)).toBe(`# by mkuser\nfrom="10.0.0.0/8" ${mine} olga@office\n${other} olga's friend\n`);
  });

  test('writes and reads as the user, never as root', async () => {
    node.write(file, `${key()} foreign\n`);
    await set([`${key()} ${MARKER}`]);
    const touching = node
      .calls()
      .filter(({ argv }) => argv.some((word) => word.includes('authorized_keys')) && !argv.includes('stat'));
    expect(touching.length).toBeGreaterThan(2);
    for (const { argv } of touching) expect(argv.slice(11, 13)).toEqual(['bascule-as', 'olga']);
  });

  test('does not follow a symbolic link in place of the file or its folder', async () => {
    symlinkSync('/etc/shadow', node.inside('home/olga/.ssh/authorized_keys'));
    expect(expectKind(await set([`${key()} ${MARKER}`]), 'refused')).toContain('is a symbolic link');
    expect(lstatSync(node.inside('home/olga/.ssh/authorized_keys')).isSymbolicLink()).toBe(true);
    await node.ask('ct.user.ensure', { vmid: 103, user: 'alice', sudo: false, marker: MARKER });
    symlinkSync('/root', node.inside('home/alice/.ssh'));
    const answered = await node.ask('ct.keys.set', {
      vmid: 103,
      user: 'alice',
      marker: MARKER,
      lines: [`${key()} ${MARKER}`],
    });
    expect(expectKind(answered, 'refused')).toContain('is a symbolic link');
    expect(readdirSync(node.inside('root'))).toEqual([]);
  });

  const good = key();
  const [type, base64] = good.split(' ') as [string, string];
  test.each([
    ['a command', `command="id" ${good} ${MARKER}`],
    ['an environment', `environment="LD_PRELOAD=x" ${good} ${MARKER}`],
    ['a tunnel', `tunnel="0" ${good} ${MARKER}`],
    ['an option after a good one', `restrict,command="id" ${good} ${MARKER}`],
    ['an option hidden behind quotes', `expiry-time="20260101Z",command="id\\"" ${good} ${MARKER}`],
    ['a local expiry', `expiry-time="202611210000" ${good} ${MARKER}`],
    ['an authority', `cert-authority ${good} ${MARKER}`],
    ['a name to forward to', `permitopen="db.internal:5432" ${good} ${MARKER}`],
    ['two lines in one', `${good} ${MARKER}\n${good} ${MARKER}`],
    ['another marker', `${good} bascule:run-2`],
    ['no marker', good],
    ['words after the marker', `${good} ${MARKER} and more`],
    ['a type that is weak', `ssh-dss ${base64} ${MARKER}`],
    ['a certificate', `ssh-ed25519-cert-v01@openssh.com ${base64} ${MARKER}`],
    ['a type that is not the blob’s', `ssh-rsa ${base64} ${MARKER}`],
    ['a blob cut short', `${type} ${base64.slice(0, -8)} ${MARKER}`],
    [
      'a blob with more behind it',
      `${type} ${Buffer.concat([Buffer.from(base64, 'base64'), Buffer.from('more')]).toString('base64')} ${MARKER}`,
    ],
    ['base64 that is none', `${type} ${base64.replace(/A/g, '*')} ${MARKER}`],
    ['a short RSA key', `${key('rsa', 1024)} ${MARKER}`],
    ['a comment only', `# ${good} ${MARKER}`],
  ])('refuses a line with %s', async (_, line) => {
    expectKind(await set([line]), 'bad-input');
    expect(node.calls()).toEqual([]);
  });

  test('an RSA key of 2048 bits and every allowed option pass', async () => {
    const options = `restrict,pty,agent-forwarding,port-forwarding,X11-forwarding,no-user-rc,from="10.0.0.0/8,!10.1.1.1",permitopen="10.1.0.103:22",expiry-time="20261121000000Z"`;
    const line = `${options} ${key('rsa')} ${MARKER}`;
    expect((await set([line])).answer.result).toMatchObject({ changed: true });
    expect(node.read(file)).toBe(`${line}\n`);
  });
});

describe('jump.keys.set', () => {
  const jump = `restrict,port-forwarding,permitopen="10.1.0.103:22",${LEASE}`;
  const set = (lines: string[], mode = 'run', user = 'bascule-jump', marker = MARKER) =>
    node.ask('jump.keys.set', { user, marker, lines }, mode);
  beforeEach(() =>
    node.write('passwd', 'root:x:0:0:root:/root:/bin/bash\nbascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n'),
  );

  test('keeps the lines of other grants, and probes', async () => {
    const [first, second] = [`${jump} ${key()} ${MARKER}`, `${jump} ${key()} bascule:run-2`];
    expect((await set([first], 'probe')).answer.result.state).toBe('absent');
    expect((await set([first])).answer.result).toMatchObject({ changed: true });
    expect((await set([second], 'run', 'bascule-jump', 'bascule:run-2')).answer.result).toMatchObject({
      changed: true,
    });
    expect(node.read('jump/bascule-jump')).toBe(`${first}\n${second}\n`);
    expect((await set([first], 'probe')).answer.result.state).toBe('done');
    expect((await set([])).answer.result).toMatchObject({ changed: true, replaced: 1 });
    expect(node.read('jump/bascule-jump')).toBe(`${second}\n`);
    expect(readdirSync(join(node.folder, 'jump'))).toEqual(['bascule-jump']);
    expect(statSync(join(node.folder, 'jump/bascule-jump')).mode & 0o777).toBe(0o644);
  });

  test.each([
    ['restrict', `port-forwarding,permitopen="10.1.0.103:22",${LEASE}`],
    ['permitopen', `restrict,port-forwarding,${LEASE}`],
    ['expiry-time', 'restrict,port-forwarding,permitopen="10.1.0.103:22"'],
  ])('refuses a line without %s', async (missing, options) => {
    expect(expectKind(await set([`${options} ${key()} ${MARKER}`]), 'bad-input')).toContain(`lacks ${missing}`);
  });

  test('refuses a terminal, an account that is not listed, and one that has a shell', async () => {
    const line = `${jump} ${key()} ${MARKER}`;
    expect(expectKind(await set([`pty,${line}`]), 'bad-input')).toContain('may not have pty');
    expectKind(await set([line], 'run', 'root'), 'forbidden');
    node.write('passwd', 'bascule-jump:x:998:998::/home/x:/bin/bash\n');
    expect(expectKind(await set([line]), 'forbidden')).toContain('can run commands');
  });

  test('does not write through a link planted in its folder', async () => {
    writeFileSync(join(node.folder, 'victim'), 'untouched');
    symlinkSync(join(node.folder, 'victim'), join(node.folder, 'jump/bascule-jump'));
    expectKind(await set([`${jump} ${key()} ${MARKER}`]), 'forbidden');
    expect(readFileSync(join(node.folder, 'victim'), 'utf8')).toBe('untouched');
  });
});
