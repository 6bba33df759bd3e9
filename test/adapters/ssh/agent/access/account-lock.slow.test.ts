import { readdirSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { eachTestHasContainer, expectKind, key, MARKER as marker, node, result } from '../container.ts';
import { login, makeGuestWithSshd, put, vmid } from './guest-with-sshd.ts';

eachTestHasContainer();
beforeEach(makeGuestWithSshd);

const alice = { vmid, user: 'alice', marker };
const lock = { ...alice, sudo: false, lock: true };
const KEYS = 'home/alice/.ssh/authorized_keys';
const shell = () => /^alice:.*:(.*)$/m.exec(node.read('root/etc/passwd'))?.[1];
const aliceHas = (ownShell: string, comment = 'bascule=run-0') => {
  put('etc/passwd', `root:x:0:0:root:/root:/bin/sh\nalice:x:1000:1000:${comment}:/home/alice:${ownShell}\n`);
  put(KEYS, `${key()} by-hand\n`);
};
const writeKey = () => result('ct.keys.set', { ...alice, lines: [`${key()} ${marker}`] });

test.each([
  ['/bin/bash', '/bascule-locked/bin/bash/nologin', '/bin/bash'],
  ['', '/bascule-locked/nologin', ''],
  ['/usr/sbin/nologin', '/bascule-locked/usr/sbin/nologin/nologin', '/usr/sbin/nologin'],
  ['closed by hand', '/bascule-locked/bin/false/nologin', '/bin/false'],
])('the shell %j is locked once as %s, and new keys bring back %j', async (own, locked, reopened) => {
  aliceHas(own);
  expect(await result('ct.user.ensure', lock, 'probe')).toMatchObject({ state: 'partial' });
  expect(await result('ct.user.ensure', lock)).toMatchObject({ changed: true });
  expect(await result('ct.user.ensure', lock)).toMatchObject({ changed: false });
  expect(await result('ct.user.ensure', lock, 'probe')).toMatchObject({ state: 'already' });
  expect(shell()).toBe(locked);
  await writeKey();
  expect(shell()).toBe(reopened);
});

test('reopening sets all earlier keys aside, also those with our marker, and overwrites none', async () => {
  aliceHas('/bin/sh');
  const forged = `${key()} bascule:forged\n`;
  put(`${KEYS}2`, forged);
  for (const _ of [1, 2]) {
    await result('ct.user.ensure', lock);
    await writeKey();
  }
  expect(readdirSync(node.inside('home/alice/.ssh')).sort()).toEqual([
    'authorized_keys',
    'authorized_keys.former',
    'authorized_keys.former.2',
    'authorized_keys2.former',
  ]);
  expect(node.read(`root/${KEYS}.former`)).toContain('by-hand');
  expect(node.read(`root/${KEYS}`)).toMatch(/^\S+ \S+ bascule:run-1\n$/);
});

test('new keys in an open account leave the others', async () => {
  aliceHas('/bin/sh');
  await writeKey();
  expect(node.read(`root/${KEYS}`)).toContain('by-hand');
});

test('calls that end access leave the lock, which is no obstacle to a grant', async () => {
  aliceHas('/bin/sh');
  await result('ct.user.ensure', lock);
  await result('ct.keys.set', { ...alice, lines: [] });
  await result('ct.user.ensure', { ...alice, sudo: false });
  expect(shell()).toBe('/bascule-locked/bin/sh/nologin');
  expect((await login()).obstacles).toEqual([]);
});

test('a lock makes no account, gives no sudo, and leaves an account alone that somebody else made', async () => {
  expect(await result('ct.user.ensure', lock)).toMatchObject({ made: false, changed: false });
  expect(await result('ct.user.ensure', lock, 'probe')).toMatchObject({ state: 'already' });
  expect(shell()).toBeUndefined();
  aliceHas('/bin/sh', 'Alice');
  expectKind(await node.ask('ct.user.ensure', { ...lock, sudo: true }), 'bad-input');
  expectKind(await node.ask('ct.user.ensure', { ...lock, adopt: true }), 'conflict');
  expect(shell()).toBe('/bin/sh');
});

test.each([
  ['OpenSSH_10.0p2', '/srv', 'authorized_keys.former'],
  ['OpenSSH_10.5p1', '/srv', 'authorized_keys.former'],
  ['OpenSSH_10.5p1', 'none', 'authorized_keys'],
])('under %s with ChrootDirectory %s, a lock leaves the keys in %s', async (version, folder, file) => {
  aliceHas('/bin/sh');
  put('usr/sbin/sshd', version);
  put('etc/ssh/sshd_config', `ChrootDirectory ${folder}\n`);
  await result('ct.user.ensure', lock);
  expect(readdirSync(node.inside('home/alice/.ssh'))).toEqual([file]);
});
