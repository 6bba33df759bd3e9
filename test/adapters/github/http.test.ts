import { expect, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { startGithub } from './github-with-client.ts';

test('while GitHub is down, a kept connection that was cut is opened again', async () => {
  const { there, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.faults.next('user', { kind: 'reset', stored: false });
  expect((await open().keys('alice')).via).toBe('api');
});

test('while GitHub is down, a GitHub that accepts and never answers is given up after its time', async () => {
  const { there, clock, logged, open } = await startGithub();
  there.person('alice', ed25519('a'));
  there.faults.next('user', { kind: 'hang', stored: false });
  const asking = awaitedLater(open().keys('alice'));
  await expect.poll(() => there.asked.length).toBe(1);
  clock.turn(15_000);
  expect((await asking).via).toBe('page');
  expect(logged[0]?.says).toContain('did not answer within 15 s');
  expect(clock.waiting).toBe(0);
});

test('while GitHub is down, closing does not wait for an answer that never comes', async () => {
  const { there, open } = await startGithub();
  there.faults.next('user', { kind: 'hang', stored: false });
  const github = open();
  const asking = awaitedLater(failureOf(github.keys('alice')));
  await expect.poll(() => there.asked.length).toBe(1);
  await github.close();
  expect((await asking).why).toContain('the bot is stopping');
});
