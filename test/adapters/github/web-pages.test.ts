import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { MINUTE, START } from '../../support/platforms/github-client.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { prints, startGithub } from './github-with-client.ts';

test('the thief is found out on the page as well while the API is down', async () => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  there.rename('alice', 'alice-new');
  there.person('alice', ed25519('evil'));
  there.down.add('api');
  expect((await failureOf(github.keys('alice'))).kind).toBe('conflict');
});

test('where the page does not tell whose login it is, its new keys are not believed', async () => {
  const { there, clock, open } = await startGithub();
  const alice = there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  there.down.add('api');
  there.avatarsTell = false;
  clock.turn(MINUTE);
  expect(await github.keys('alice')).toMatchObject({ fresh: true, via: 'page', at: START + MINUTE, id: alice.id });
  alice.keys = [ed25519('a'), ed25519('perhaps evil')];
  const found = await github.keys('alice');
  expect(prints(found)).toEqual([fingerprint(ed25519('a'))]);
  expect(found).toMatchObject({
    fresh: false,
    stale: expect.stringContaining('does not show which account alice is now'),
  });
});

test('the page never gets the token', async () => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.down.add('api');
  await open({ token: there.token }).keys('alice');
  const page = there.asked.filter((one) => !one.path.startsWith('/api/'));
  expect(page.map((one) => one.authorization)).toEqual([undefined, undefined]);
});

test('while GitHub is down, a page that is gone while the API is down takes no keys away', async () => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  there.down.add('api');
  there.remove('alice');
  expect(await github.keys('alice')).toMatchObject({ fresh: false, keys: [{ line: ed25519('a') }] });
});
const big = 'x'.repeat(2 * 1024 * 1024);

test.each([
  ['a login form', { status: 200, text: '<html>', headers: { 'content-type': 'text/html' } }],
  [
    'a form that calls itself text',
    { status: 200, text: '<html>\n</html>', headers: { 'content-type': 'text/plain' } },
  ],
  ['a redirect', { status: 302, headers: { location: '/login' } }],
  ['far too much', { status: 200, text: big, headers: { 'content-type': 'text/plain' } }],
  ['lines without end', { status: 200, text: 'x\n'.repeat(2_000), headers: { 'content-type': 'text/plain' } }],
])('a page that is %s takes nothing away from what is stored', async (_, answer) => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  there.down.add('api');
  there.instead.set('/alice.keys', answer);
  expect(await github.keys('alice')).toMatchObject({ via: 'store', fresh: false, keys: [{ line: ed25519('a') }] });
});

test('options and comments on the page become refusals and plain lines', async () => {
  const { there, open } = await startGithub();
  there.person('alice', `${ed25519('a')} alice`, `command="sh" ${ed25519('b')}`, `\ufeff${ed25519('c')}`);
  there.down.add('api');
  const found = await open().keys('alice');
  expect(found.keys.map((key) => key.line)).toEqual([ed25519('a')]);
  expect(found.refused).toHaveLength(2);
});
