import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { startGithub } from './github-with-client.ts';

test.each([
  '',
  '-alice',
  'al ice',
  'alice/../bob',
  'alice?x',
  'alice\n',
  'älice',
  'a'.repeat(40),
  'alice.keys',
  '%2e%2e',
  '_x',
  'dependabot[bot]',
])('the login %j is refused before anything is asked', async (login) => {
  const { there, open } = await startGithub();
  const github = open();
  expect((await failureOf(github.keys(login))).kind).toBe('bad-input');
  expect(there.asked).toEqual([]);
});

test('logins of Enterprise Managed Users and old ones with odd hyphens are asked for', async () => {
  const { there, open } = await startGithub();
  for (const login of ['octo_corp', 'a--b', 'old-', 'a'.repeat(39), '7']) {
    there.person(login, ed25519(login));
    expect((await open().keys(login)).login).toBe(login);
  }
});

test.each([
  'ftp://github.example',
  'http://github.example/api/v3',
  'https://me:secret@github.example/api/v3',
  'https://github.example/api/v3?x=1',
  'github.example',
])('the address %s is refused', async (address) => {
  const { open } = await startGithub();
  const { kind, what } = await failureOf(() => open({ apiUrl: address }));
  expect(kind).toBe('bad-input');
  expect(what).not.toContain('secret');
  expect((await failureOf(() => open({ apiUrl: undefined, webUrl: address }))).kind).toBe('bad-input');
});

test('an Enterprise API whose web address cannot be told never falls back to github.com', async () => {
  const { open } = await startGithub();
  expect(await failureOf(() => open({ apiUrl: 'https://ghe.example/rest' }))).toMatchObject({
    kind: 'bad-input',
  });
  expect(() => open({ apiUrl: 'https://ghe.example/rest', webUrl: 'https://ghe.example' })).not.toThrow();
  for (const known of [undefined, 'https://ghe.example/api/v3/', 'https://api.octo.ghe.com'])
    expect(() => open({ apiUrl: known })).not.toThrow();
});

test('an Enterprise is asked below its own base and for its own pages', async () => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.left = 1;
  await open({ apiUrl: `${there.apiUrl}/` }).keys('alice');
  expect(there.asked.map((one) => one.path)).toEqual([
    '/api/v3/users/alice',
    '/api/v3/users/alice/keys',
    '/alice.keys',
  ]);
});
