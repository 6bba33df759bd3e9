import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { backUpStore } from '../../../src/cli/backup.ts';
import { asSystemFailure } from '../../../src/cli/system-errors.ts';
import { serveHealth } from '../../../src/health/health.ts';

test('what the machine refuses is told without a stack, and what is wrong with the bot with one', async () => {
  const taken = createServer().listen(0, '127.0.0.1');
  await once(taken, 'listening');
  const { port } = taken.address() as AddressInfo;
  const status = { ready: async () => true, status: async () => ({}) as never, metrics: async () => '' };
  const busy = await serveHealth({ host: '127.0.0.1', port }, status).catch((error: unknown) => error);
  taken.close();
  expect(asSystemFailure(busy)).toMatchObject({
    why: `listen EADDRINUSE: address already in use 127.0.0.1:${port}`,
    next: 'stop the program that uses this port, or choose another port',
  });
  const store = { file: ':memory:' };
  const nowhere = await backUpStore('/nowhere/b.gz', { store, keys: '/nowhere' }).catch((error: unknown) => error);
  expect(asSystemFailure(nowhere)).toMatchObject({
    why: expect.stringContaining('/nowhere/b.gz'),
    next: expect.stringMatching(/^check the path/),
  });
  const empty = Object.assign(new Error('relation "audit" does not exist'), { code: '42P01' });
  expect(asSystemFailure(empty)?.next).toContain('still empty');
  expect(asSystemFailure(new TypeError('x is not a function'))).toBeUndefined();
});
