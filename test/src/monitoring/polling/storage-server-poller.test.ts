import { expect, test } from 'vitest';
import { createStorageServerPoller } from '../../../../src/monitoring/polling/storage-server-poller.ts';
import { failure } from '../../../support/commands/scenario.ts';

async function pollAt(minutes: readonly number[], answer: () => unknown = () => ['found']) {
  const seen = { askedAt: [] as number[], logged: [] as string[], world: { storageServers: ['known'] } };
  let minute = 0;
  async function renewStorageServers() {
    seen.askedAt.push(minute);
    return answer();
  }
  const log = { debug: () => seen.logged.push('debug'), warn: () => seen.logged.push('warn') };
  const poll = createStorageServerPoller(
    { renewStorageServers } as never,
    { clock: { now: () => minute * 60_000 }, log } as never,
  );
  for (minute of minutes) await poll(seen as never);
  return seen;
}

test.each([
  ['a minute after the start, and then every half hour', [0, 0.9, 1, 30.9, 31], [1, 31]],
  ['within half an hour after the clock was set back', [500, 501, 0, 30], [501, 30]],
])('the servers of the storages are looked for %s', async (_, minutes, askedAt) => {
  expect(await pollAt(minutes)).toMatchObject({ askedAt, world: { storageServers: ['found'] } });
});

test.each([
  ['debug', () => failure()],
  ['warn', () => Promise.reject(new TypeError('a bug'))],
])('after a failure monitoring keeps what it knew, and logs it as %s', async (level, answer) => {
  expect(await pollAt([0, 1, 2], answer)).toEqual({
    askedAt: [1],
    logged: [level],
    world: { storageServers: ['known'] },
  });
});
