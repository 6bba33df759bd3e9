import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { MINUTE, START } from '../../support/platforms/github-client.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';
import { listen } from '../../support/platforms/loopback.ts';
import { prints, startGithub } from './github-with-client.ts';

test('while GitHub is down, what is stored is used, and how old it is and why is said', async () => {
  const { there, clock, open } = await startGithub();
  there.person('alice', ed25519('a'));
  await open().keys('alice');
  there.down.add('api').add('web');
  clock.turn(185 * MINUTE);
  const found = await open().keys('alice');
  expect(prints(found)).toEqual([fingerprint(ed25519('a'))]);
  expect(found).toMatchObject({ fresh: false, at: START, login: 'alice', via: 'store' });
  expect(found.stale).toBe(
    "GitHub's API answered 503, and its web page answered 503; these are the keys from 3 h 5 min ago",
  );
});

test('while GitHub is down, with nothing stored it is unavailable and says why', async () => {
  const { there, stored, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.down.add('api').add('web');
  expect(await failureOf(open().keys('alice'))).toMatchObject({
    kind: 'unavailable',
    why: "GitHub's API answered 503, and its web page answered 503; nothing is stored about alice yet",
  });
  expect(stored.size).toBe(0);
});

test('while GitHub is down, a server that is not there at all is named with its error', async () => {
  const { open } = await startGithub();
  const gone = await listen(() => ({ status: 200 }));
  await gone.close();
  const github = open({ apiUrl: `http://127.0.0.1:${gone.port}/api/v3` });
  expect((await failureOf(github.keys('alice'))).why).toContain('cannot be reached (ECONNREFUSED)');
});

test('an unknown login is not found', async () => {
  const { open } = await startGithub();
  expect(await failureOf(open().keys('nobody'))).toMatchObject({
    kind: 'not-found',
    why: 'GitHub has no user nobody',
  });
});

test('an organization is not a person', async () => {
  const { there, open } = await startGithub();
  there.organization('acme');
  expect(await failureOf(open().keys('acme'))).toMatchObject({
    kind: 'bad-input',
    why: expect.stringMatching(/an organization/),
  });
});

test('a login without keys fails with words, unless an empty answer is wanted', async () => {
  const { there, open } = await startGithub();
  const alice = there.person('alice', ed25519('a'));
  const github = open();
  await github.keys('alice');
  alice.keys = [];
  expect(await failureOf(github.keys('alice'))).toMatchObject({
    kind: 'not-found',
    why: 'alice has no SSH keys on GitHub',
  });
  expect(await github.keys('alice', { mayBeEmpty: true })).toMatchObject({ keys: [], fresh: true });
});
