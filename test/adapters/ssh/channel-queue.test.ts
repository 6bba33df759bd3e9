import { expect, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { connectTo, probe, run, startNode } from '../../support/fakes/ssh-client.ts';
import { answer, type Behaviour, type Call } from '../../support/fakes/ssh-server.ts';

/** Calls wait until the test answers them. */
function holding(): { behaviour: Behaviour; held: Call[] } {
  const held: Call[] = [];
  return { held, behaviour: (call) => held.push(call) };
}

test('one connection serves all, at most four at once, and nobody is forgotten', async () => {
  const { behaviour, held } = holding();
  const server = await startNode({ behaviour });
  const { shell } = connectTo(server);
  const answers = awaitedLater(
    Promise.all(Array.from({ length: 40 }, (_, n) => shell.ask('ovh1', probe({ n }, `p${n}`)))),
  );
  for (let done = 0; done < 40; done += 1) {
    await expect.poll(() => held.length).toBeGreaterThan(0);
    const call = held.shift()!;
    answer(call, call.request.args);
  }
  expect(await answers).toEqual(Array.from({ length: 40 }, (_, n) => ({ n })));
  expect(server.peak).toBe(4);
  expect(server.logins).toBe(1);
});

test('long work leaves one channel free for looking', async () => {
  const { behaviour, held } = holding();
  const server = await startNode({ behaviour });
  const { shell } = connectTo(server);
  const work = awaitedLater(Promise.all([1, 2, 3, 4, 5].map((n) => shell.ask('ovh1', run({}, `r${n}`)))));
  await expect.poll(() => held.length).toBe(3);
  const look = awaitedLater(shell.ask('ovh1', probe({}, 'look')));
  await expect.poll(() => held.length).toBe(4);
  expect(held.map((call) => call.request.id)).toEqual(['r1', 'r2', 'r3', 'look']);
  answer(held[3]!, 'seen');
  expect(await look).toBe('seen');
  for (let n = 0; n < 6; n += 1) {
    if (n === 3) continue;
    await expect.poll(() => held.length).toBeGreaterThan(n);
    answer(held[n]!, n);
  }
  expect(await work).toHaveLength(5);
});

test('waiting for a channel has an end, and then nothing was sent', async () => {
  const { behaviour, held } = holding();
  const server = await startNode({ behaviour });
  const { shell, clock } = connectTo(server);
  const work = [1, 2, 3].map((n) => awaitedLater(shell.ask('ovh1', run({}, `r${n}`), { seconds: 600 })));
  await expect.poll(() => held.length).toBe(3);
  const fourth = shell.ask('ovh1', run({}, 'r4'));
  clock.pass(60_000);
  expect(await failureOf(fourth)).toMatchObject({ kind: 'unavailable', sent: 'no' });
  for (const call of held) answer(call, 'done');
  expect(await Promise.all(work)).toEqual(['done', 'done', 'done']);
  expect(server.calls).toHaveLength(3);
});
