import { expect, test } from 'vitest';
import { MINUTE } from '../../support/platforms/github-client.ts';
import { ed25519, fingerprint, rsa } from '../../support/platforms/github-keys.ts';
import { prints, startGithub } from './github-with-client.ts';

test('a changed key is seen in spite of ETags', async () => {
  const { there, open } = await startGithub();
  const alice = there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  alice.keys = [ed25519('b')];
  expect(prints(await github.keys('alice'))).toEqual([fingerprint(ed25519('b'))]);
});

test('keys on the third page are read, and a change there is seen under an unchanged first page', async () => {
  const { there, open } = await startGithub();
  const many = Array.from({ length: 250 }, (_, n) => ed25519(String(n)));
  const alice = there.person('alice', ...many);
  const github = open();
  expect(prints(await github.keys('alice'))).toEqual(many.map(fingerprint));
  alice.keys = [...many.slice(0, 249), ed25519('new')];
  expect(prints(await github.keys('alice')).at(-1)).toBe(fingerprint(ed25519('new')));
});

test('without requests left the page answers, and the API is left alone until the hour is over', async () => {
  const { there, clock, logged, open, paths } = await startGithub();
  const alice = there.person('Alice', ed25519('a'), rsa(2048));
  there.left = 0;
  const github = open();
  const found = await github.keys('Alice');
  expect(found).toMatchObject({ id: alice.id, fresh: true, via: 'page', refused: [{ type: 'ssh-rsa' }] });
  expect(prints(found)).toEqual([fingerprint(ed25519('a'))]);
  expect(logged[0]?.says).toBe("GitHub's API is rate-limited until 10:26 UTC; asking its web page");
  await github.keys('Alice');
  expect(paths()).toEqual(['/users/Alice', '/Alice.keys', '/Alice.png', '/Alice.keys', '/Alice.png']);
  there.left = 60;
  clock.turn(61 * MINUTE);
  expect((await github.keys('Alice')).via).toBe('api');
});

test('the hour is GitHub’s, also for a bot whose clock is ahead', async () => {
  const { there, clock, open, paths } = await startGithub();
  there.person('Alice', ed25519('a'));
  there.left = 0;
  const github = open({ clock: { now: () => clock.now() + 90 * MINUTE, wait: clock.wait } });
  await github.keys('Alice');
  clock.turn(MINUTE);
  await github.keys('Alice');
  expect(paths().filter((path) => path === '/users/Alice')).toHaveLength(1);
});

test('a limit met between the two questions needs no second proof of whose login it is', async () => {
  const { there, open, paths } = await startGithub();
  there.person('alice', ed25519('a'));
  there.left = 1;
  expect(await open().keys('alice')).toMatchObject({ via: 'page', fresh: true });
  expect(paths()).toEqual(['/users/alice', '/users/alice/keys', '/alice.keys']);
});

test('a secondary limit is obeyed for as long as it says', async () => {
  const { there, clock, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.faults.next('user', { kind: 'rate-limited', retryAfter: 120 });
  const github = open();
  expect((await github.keys('alice')).via).toBe('page');
  clock.turn(119_000);
  expect((await github.keys('alice')).via).toBe('page');
  clock.turn(2_000);
  expect((await github.keys('alice')).via).toBe('api');
});

test.each([403, 429])(
  'a %i that names no time is obeyed for a minute, and for longer when it goes on',
  async (status) => {
    const { there, clock, open } = await startGithub();
    there.person('alice', ed25519('a'));
    const github = open();
    const refusing = () => there.instead.set('/api/v3/users/alice', { status, json: { message: 'Slow down' } });
    const asked = () => there.asked.filter(({ path }) => path === '/api/v3/users/alice').length;
    refusing();
    for (const [turn, count] of [
      [0, 1],
      [59_000, 1],
      [2_000, 2],
      [61_000, 2],
      [60_000, 3],
    ] as const) {
      clock.turn(turn);
      expect((await github.keys('alice')).via).toBe('page');
      expect(asked()).toBe(count);
    }
    there.instead.clear();
    clock.turn(4 * MINUTE);
    expect((await github.keys('alice')).via).toBe('api');
  },
);

test('a limit that claims to last for years is believed for an hour', async () => {
  const { there, clock, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.faults.next('user', { kind: 'rate-limited', retryAfter: 999_999_999 });
  const github = open();
  await github.keys('alice');
  clock.turn(66 * MINUTE);
  expect((await github.keys('alice')).via).toBe('api');
});

test('a token that is not taken shows in the log without itself, and the page answers', async () => {
  const { there, stored, logged, open } = await startGithub();
  there.person('alice', ed25519('a'));
  const found = await open({ token: 'ghp_wrong_secret' }).keys('alice');
  expect(found).toMatchObject({ via: 'page', fresh: true });
  expect(logged[0]?.says).toContain('refuses the token in the config (401)');
  expect(JSON.stringify([logged, found, [...stored]])).not.toContain('ghp_wrong_secret');
});

const user = '/api/v3/users/alice';
const big = 'x'.repeat(2 * 1024 * 1024);

test.each([
  ['no JSON', { status: 200, text: '<html>' }],
  ['another login', { status: 200, json: { id: 5, login: 'mallory', type: 'User' } }],
  ['an id that is no number', { status: 200, json: { id: '5', login: 'alice' } }],
  ['an id that is not whole', { status: 200, json: { id: 1e300, login: 'alice' } }],
  ['an unasked 304', { status: 304 }],
  ['a redirect', { status: 301, headers: { location: '/api/v3/users/mallory' } }],
  ['a 404 of some proxy', { status: 404, text: 'no such page' }],
  ['far too much', { status: 200, text: big }],
  ['headers without end', { status: 200, json: {}, headers: { 'x-a': 'y'.repeat(40_000) } }],
])('an account that is %s is not believed', async (_, answer) => {
  const { there, logged, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.instead.set(user, answer);
  expect(await open().keys('alice')).toMatchObject({ via: 'page', fresh: true });
  expect(logged[0]?.says).toMatch(/cannot be read|answered 301|too much data|HEADERS_OVERFLOW/);
});

test.each([
  ['an object', { status: 200, json: { key: ed25519('evil') } }],
  ['entries without a key', { status: 200, json: [{ id: 1 }] }],
  [
    'more on a page than was asked for',
    { status: 200, json: Array.from({ length: 101 }, () => ({ key: ed25519('x') })) },
  ],
  ['pages without end', { status: 200, json: [{ key: ed25519('x') }], headers: { link: '<http://x>; rel="next"' } }],
  ['far too much', { status: 200, text: big }],
])('a list of keys that is %s is not believed', async (_, answer) => {
  const { there, open, paths } = await startGithub();
  there.person('alice', ed25519('a'));
  there.instead.set(`${user}/keys`, answer);
  const found = await open().keys('alice');
  expect(found).toMatchObject({ via: 'page', keys: [{ line: ed25519('a') }] });
  expect(paths().filter((path) => path.endsWith('/keys')).length).toBeLessThanOrEqual(10);
});

test('an ETag that could not go back in a header is not kept', async () => {
  const { there, stored, open } = await startGithub();
  const { id } = there.person('alice', ed25519('a'));
  there.instead.set(user, { status: 200, json: { id, login: 'alice' }, headers: { etag: '"a b\u00ff"' } });
  await open().keys('alice');
  expect(stored.get('alice')?.accountEtag).toBeUndefined();
  expect(stored.get('alice')?.keysEtag).toMatch(/^W\//);
});
