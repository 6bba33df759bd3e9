import { expect, test } from 'vitest';
import type { CachedLogin } from '../../../adapters/github/index.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { startGithub } from './github-with-client.ts';

test('what is stored from another GitHub is not compared with this one', async () => {
  const { there, stored, open } = await startGithub();
  there.person('alice', ed25519('a'));
  await open().keys('alice');
  stored.set('alice', { ...stored.get('alice')!, from: 'https://api.github.com' });
  expect(await failureOf(open().keys('alice'))).toMatchObject({
    kind: 'conflict',
    why: expect.stringContaining('was linked on https://api.github.com'),
  });
});

test('what is stored and cannot be read is said, not replaced', async () => {
  const { there, stored, open } = await startGithub();
  there.person('alice', ed25519('a'));
  stored.set('alice', { login: 'alice' } as unknown as CachedLogin);
  expect((await failureOf(open().keys('alice'))).kind).toBe('internal');
  expect(stored.get('alice')).toEqual({ login: 'alice' });
});
