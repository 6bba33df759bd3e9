import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { MINUTE, START } from '../../support/platforms/github-client.ts';
import { dss, ed25519, fingerprint, rsa } from '../../support/platforms/github-keys.ts';
import { prints, startGithub } from './github-with-client.ts';

test('a login gives its account and keys, spelled as GitHub does', async () => {
  const { there, open } = await startGithub();
  const { id } = there.person('Alice', ed25519('a'), `${rsa(4096)} laptop`);
  expect(await open().keys('aLICE')).toEqual({
    login: 'Alice',
    id,
    keys: [
      expect.objectContaining({ type: 'ssh-ed25519', line: ed25519('a'), fingerprint: fingerprint(ed25519('a')) }),
      expect.objectContaining({ type: 'ssh-rsa', bits: 4096, line: rsa(4096) }),
    ],
    refused: [],
    at: START,
    fresh: true,
    via: 'api',
  });
  expect(there.asked.every((one) => one.userAgent === 'bascule' && one.authorization === undefined)).toBe(true);
});

test('asking again costs two 304s, confirms the time and gives the same keys, after a restart too', async () => {
  const { there, clock, open } = await startGithub();
  there.person('alice', ed25519('a'));
  await open().keys('alice');
  clock.turn(5 * MINUTE);
  const again = await open({ token: there.token }).keys('alice');
  expect(again).toMatchObject({ fresh: true, at: START + 5 * MINUTE, login: 'alice', via: 'api' });
  expect(prints(again)).toEqual([fingerprint(ed25519('a'))]);
  expect(there.asked.map((one) => one.status)).toEqual([200, 200, 304, 304]);
  expect(there.asked.at(-1)?.authorization).toBe(`Bearer ${there.token}`);
});

test('two questions at once about one login are one', async () => {
  const { there, open, paths } = await startGithub();
  there.person('alice', ed25519('a'));
  const github = open();
  await Promise.all([github.keys('alice'), github.keys('Alice'), github.keys('ALICE')]);
  expect(paths()).toEqual(['/users/alice', '/users/alice/keys']);
});

test('weak and broken keys are refused by name beside the good one', async () => {
  const { there, open } = await startGithub();
  const smuggled = `${ed25519('b')}\ncommand="sh" ${ed25519('c')}`;
  there.person('alice', rsa(2048), dss(), smuggled, 'command="sh" ssh-rsa AAAA', ed25519('a'), ed25519('a'));
  const found = await open().keys('alice');
  expect(found.keys.map((key) => key.line)).toEqual([ed25519('a')]);
  expect(found.refused).toEqual([
    { type: 'ssh-rsa', fingerprint: fingerprint(rsa(2048)), why: expect.stringContaining('2048 bits is weak') },
    { type: 'ssh-dss', fingerprint: fingerprint(dss()), why: expect.stringContaining('DSA') },
    { type: 'ssh-ed25519', why: expect.stringContaining('line breaks') },
    { type: 'command="sh"', why: expect.stringContaining('options') },
  ]);
});

test('weak RSA is refused, from what is stored as well', async () => {
  const { there, open } = await startGithub();
  there.person('alice', rsa(2048));
  expect((await failureOf(open().keys('alice'))).why).toMatch(/one key was refused.*2048 bits is weak/);
  there.down.add('api').add('web');
  expect((await failureOf(open().keys('alice'))).why).toMatch(/2048 bits is weak/);
});

test('a login taken by somebody else is a conflict that names both, and their keys are not stored', async () => {
  const { there, stored, logged, open } = await startGithub();
  there.person('alice', ed25519('a'));
  const github = open();
  const { id } = await github.keys('alice');
  there.rename('alice', 'alice-new');
  const thief = there.person('alice', ed25519('evil'));
  const { kind, why, next } = await failureOf(github.keys('alice'));
  expect(kind).toBe('conflict');
  expect(why).toBe(`the login now belongs to somebody else: account ${thief.id}, before ${id} (now called alice-new)`);
  expect(next).toContain('github:alice-new');
  expect(JSON.stringify([...stored])).not.toContain(ed25519('evil'));
  expect(logged.some((event) => event.level === 'error' && event.says.includes('somebody else'))).toBe(true);
});

test('a renamed account is found under its new name, a deleted one is said to be gone', async () => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  there.rename('alice', 'alicia');
  expect(await failureOf(github.keys('alice'))).toMatchObject({
    kind: 'not-found',
    why: expect.stringContaining('is now called alicia'),
    next: 'link the person again with github:alicia',
  });
  there.remove('alicia');
  expect((await failureOf(github.keys('alice'))).why).toMatch(/no longer exists/);
});
