import { execFileSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, key, LEASE, MARKER, node, result } from '../container.ts';
import { type Call, eachTestHasNode, expectRefusal, failing, inContainer, type Row } from '../scenario.ts';
import { OPEN_CONFIG } from '../world.ts';
import { KEY, KEYS, vmid, WITH_ACCOUNTS } from './guest-with-accounts.ts';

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

  test('end the sessions of an account before it goes, and keep its home', async () => {
    await result('ct.user.ensure', alice);
    await result('ct.user.remove', { vmid: 103, user: 'alice', home: 'keep' });
    const words = node.calls().flatMap(({ argv }) => argv);
    expect(words.join(' ')).toMatch(/--expiredate 1 .*bascule-kill .*userdel -- alice/s);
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

describe('guards', () => {
  eachTestHasNode(WITH_ACCOUNTS);
  const USERS: Call = ['ct.users', { vmid }];
  const REMOVE: Call = ['ct.user.remove', { vmid, user: 'olga', home: 'keep' }];
  const accounts = (count: number) =>
    Array.from({ length: count }, (_, at) => `u${at}:x:${2000 + at}:1::/home/olga:/bin/sh\n`).join('');

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a container has at most 2000 accounts', { 'root/etc/passwd': accounts(2001) }, USERS, 'refused: names more than 2000'],
    ['at most 100 key files are read', { 'root/etc/passwd': accounts(101), [KEYS]: KEY, ...inContainer('bascule-as', ':') }, USERS, 'refused: more than 100 key files'],
    ['an account whose processes stay is not reported as removed', inContainer('userdel', 'exit 8'), REMOVE, 'conflict: its processes do not end'],
    ['an account that userdel keeps is not reported as removed', inContainer('userdel', failing('cannot lock')), REMOVE, 'refused: userdel in CT 103 said: cannot lock'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
