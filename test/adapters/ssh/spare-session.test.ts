import { expect, test } from 'vitest';
import { nodesAndShells, run } from '../../fakes/ssh-client.ts';
import { answer } from '../../fakes/ssh-server.ts';

const { node, to } = nodesAndShells();
const SOON = { interval: 5, timeout: 20_000 };

async function afterOneRequest() {
  const server = await node({ sessions: 1 });
  const { shell } = to(server);
  await shell.ask('ovh1', run());
  await expect.poll(() => server.unused, SOON).toBe(1);
  return { server, again: () => shell.ask('ovh1', run({ n: 2 }, 'r2')) };
}

test('an idle connection holds a session in which nothing runs, and the next request takes it', async () => {
  const { server, again } = await afterOneRequest();
  expect(await again()).toEqual({ n: 2 });
  expect(server).toMatchObject({ refusals: 0, logins: 1 });
});

test.each([
  ['sshd closes it', 'closeUnused', 1],
  ['its connection is cut', 'cut', 2],
] as const)('a request that takes the spare session just when %s runs once', async (_, trouble, logins) => {
  const { server, again } = await afterOneRequest();
  server[trouble]();
  expect(await again()).toEqual({ n: 2 });
  expect(server.calls).toHaveLength(2);
  expect(server.logins).toBe(logins);
});

test('a spare session that was refused does not fail the next request', async () => {
  const server = await node({
    behaviour(call) {
      server.refuseNext();
      answer(call, call.request.id);
    },
  });
  const { shell } = to(server);
  await shell.ask('ovh1', run());
  await expect.poll(() => server.refusals, SOON).toBe(1);
  expect(await shell.ask('ovh1', run({}, 'r2'))).toBe('r2');
  expect(server.logins).toBe(1);
});
