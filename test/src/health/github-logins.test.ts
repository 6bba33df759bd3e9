import { expect, test, vi } from 'vitest';
import { fail } from '../../../src/core/failure.ts';
import { githubLoginCheck } from '../../../src/health/github-logins.ts';

test('a login that nobody has on GitHub is an alert, and is not looked up again at once', async () => {
  const keys = vi.fn(async () => fail('not-found', { what: 'No keys', why: 'no such user', next: 'correct it' }));
  const check = githubLoginCheck({
    config: { people: { alice: { github: 'alcie' } } } as never,
    github: { keys },
    store: { setting: async () => undefined },
    clock: Date,
  });
  expect(await check.look()).toMatchObject([{ alert: { title: 'GitHub login does NOT exist: alcie' } }]);
  expect(await check.look()).toMatchObject([{ state: 'unknown' }]);
  expect(keys).toHaveBeenCalledOnce();
});
