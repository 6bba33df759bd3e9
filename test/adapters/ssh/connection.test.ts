import { describe, expect, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { botKey, connectTo, type Opened, probe, run, startNode } from '../../support/fakes/ssh-client.ts';
import { answer, type Call, newKey, type ShellServerOptions } from '../../support/fakes/ssh-server.ts';
import { doubt, notSent } from './failure-kinds.ts';

describe('a connection that dies', () => {
  test('under a command leaves a doubt, and the next request gets a new connection', async () => {
    const server = await startNode({
      behaviour: (call) => (call.request.id === 'r1' ? call.cut() : answer(call, 'again')),
    });
    const { shell } = connectTo(server);
    expect(await failureOf(shell.ask('ovh1', run()))).toMatchObject(doubt);
    expect(await shell.ask('ovh1', run({}, 'r2'))).toBe('again');
    expect(server.logins).toBe(2);
    expect(server.calls).toHaveLength(2);
  });

  test('under several commands leaves a doubt for each of them', async () => {
    const held: Call[] = [];
    const server = await startNode({ behaviour: (call) => held.push(call) });
    const { shell } = connectTo(server);
    const failures = awaitedLater(
      Promise.all(['r1', 'r2', 'r3'].map((id) => failureOf(shell.ask('ovh1', run({}, id))))),
    );
    await expect.poll(() => held).toHaveLength(3);
    server.cut();
    for (const failure of await failures) expect(failure).toMatchObject(doubt);
  });

  test('under a look leaves no doubt, only no answer', async () => {
    const server = await startNode({ behaviour: (call) => call.cut() });
    const { shell } = connectTo(server);
    const unanswered = { kind: 'unavailable', sent: 'unknown' };
    expect(await failureOf(shell.ask('ovh1', probe()))).toMatchObject(unanswered);
    expect(await failureOf(shell.ask('ovh1', run(), { looks: true }))).toMatchObject(unanswered);
    expect(await failureOf(shell.hello('ovh1'))).toMatchObject(unanswered);
  });

  test('before the request was sent is replaced without a word', async () => {
    const server = await startNode({ cutFirst: 1 });
    const { shell } = connectTo(server);
    expect(await shell.ask('ovh1', run({ n: 1 }))).toEqual({ n: 1 });
    expect(server.logins).toBe(2);
    expect(server.calls).toHaveLength(1);
  });

  test('just as the next request is made is replaced, and the request runs once', async () => {
    const server = await startNode();
    const { shell } = connectTo(server);
    await shell.ask('ovh1', run());
    server.cut();
    expect(await shell.ask('ovh1', run({ n: 2 }, 'r2'))).toEqual({ n: 2 });
    expect(server.calls).toHaveLength(2);
    expect(server.logins).toBe(2);
  });

  test('twice before the request was sent: nothing was sent', async () => {
    const server = await startNode({ cutFirst: 2 });
    const { shell } = connectTo(server);
    expect(await failureOf(shell.ask('ovh1', run()))).toMatchObject(notSent);
    expect(server.calls).toHaveLength(0);
  });

  test('in the moment of the login: nothing was sent, and nothing else dies of it', async () => {
    const server = await startNode({ leaves: true });
    const { shell } = connectTo(server);
    expect(await failureOf(shell.ask('ovh1', run()))).toMatchObject(notSent);
    expect(server.calls).toHaveLength(0);
  });

  test('while nobody used it is made anew', async () => {
    const server = await startNode();
    const { shell, logged } = connectTo(server);
    await shell.ask('ovh1', run());
    server.cut();
    await expect.poll(() => logged.some(({ text }) => text === 'the connection was lost')).toBe(true);
    expect(await shell.ask('ovh1', run({ n: 2 }))).toEqual({ n: 2 });
  });

  test('without a packet is noticed by its silence', async () => {
    const held: Call[] = [];
    const server = await startNode({ behaviour: (call) => held.push(call) });
    const { shell } = connectTo(server, { timings: { keepaliveMs: 20 } });
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run())));
    await expect.poll(() => held).toHaveLength(1);
    server.freeze();
    expect(await failure).toMatchObject(doubt);
  });

  test('because we go leaves a doubt, and nothing waits on', async () => {
    const held: Call[] = [];
    const server = await startNode({ behaviour: (call) => held.push(call) });
    const { shell } = connectTo(server);
    const running = ['r1', 'r2', 'r3'].map((id) => awaitedLater(failureOf(shell.ask('ovh1', run({}, id)))));
    await expect.poll(() => held).toHaveLength(3);
    const waiting = awaitedLater(failureOf(shell.ask('ovh1', run({}, 'r4'))));
    await shell.close();
    for (const failure of await Promise.all(running)) expect(failure).toMatchObject(doubt);
    expect(await waiting).toMatchObject({ sent: 'no' });
    expect(await failureOf(shell.ask('ovh1', run({}, 'r5')))).toMatchObject({ sent: 'no' });
    expect(server.calls).toHaveLength(3);
  });
});

describe('an answer that does not come', () => {
  test('in time leaves a doubt; the channel is closed and another request is served', async () => {
    const held: Call[] = [];
    const server = await startNode({
      behaviour: (call) => (call.request.id === 'r1' ? held.push(call) : answer(call, 'ok')),
    });
    const { shell, clock } = connectTo(server);
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run(), { seconds: 30 })));
    await expect.poll(() => held).toHaveLength(1);
    const hungUp = new Promise((resolve) => held[0]!.channel.once('close', resolve));
    clock.pass(29_999);
    expect(await shell.ask('ovh1', run({}, 'r2'))).toBe('ok');
    clock.pass(1);
    expect(await failure).toMatchObject(doubt);
    await hungUp;
    expect(await shell.ask('ovh1', run({}, 'r3'))).toBe('ok');
    expect(server.logins).toBe(1);
  });

  test('after its time is nobody’s answer', async () => {
    const held: Call[] = [];
    const server = await startNode({
      behaviour: (call) => (held.length === 0 ? held.push(call) : answer(call, 'mine')),
    });
    const { shell, clock } = connectTo(server);
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run(), { seconds: 1 })));
    await expect.poll(() => held).toHaveLength(1);
    clock.pass(1000);
    expect(await failure).toMatchObject(doubt);
    answer(held[0]!, 'late');
    expect(await shell.ask('ovh1', run())).toBe('mine');
  });

  test('because no channel is opened: nothing was sent', async () => {
    const server = await startNode();
    const { shell, clock } = connectTo(server);
    await shell.ask('ovh1', run());
    server.freeze();
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run())));
    await expect.poll(() => clock.pending()).toContain(15_000);
    clock.pass(15_000);
    expect(await failure).toMatchObject(notSent);
    const closed = shell.close();
    await expect.poll(() => clock.pending()).toContain(1000);
    clock.pass(1000);
    await closed;
  });
});

describe('refused channels', () => {
  /** Lets the pauses between two tries pass, as they come. */
  async function letPausesPass(clock: Opened['clock'], until: Promise<unknown>): Promise<number[]> {
    const pauses: number[] = [];
    let over = false;
    const end = () => {
      over = true;
    };
    until.then(end, end);
    while (!over) {
      const [next] = clock.pending();
      if (next !== undefined && next <= 1000) {
        pauses.push(next);
        clock.pass(next);
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
    return pauses;
  }

  test('are asked for again, a little later each time', async () => {
    const server = await startNode({ refuseFirst: 3 });
    const { shell, clock } = connectTo(server);
    const asked = awaitedLater(shell.ask('ovh1', run({ n: 1 })));
    expect(await letPausesPass(clock, asked)).toEqual([50, 100, 200]);
    expect(await asked).toEqual({ n: 1 });
    expect(server.refusals).toBe(3);
    expect(server.logins).toBe(1);
  });

  test('for ten seconds: then nothing was sent', async () => {
    const server = await startNode({ sessions: 0 });
    const { shell, clock } = connectTo(server);
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run())));
    const pauses = await letPausesPass(clock, failure);
    expect(await failure).toMatchObject(notSent);
    expect(pauses.reduce((sum, ms) => sum + ms)).toBeLessThanOrEqual(10_000);
    expect(server.calls).toHaveLength(0);
  });

  test('of a node with few sessions lose no request', async () => {
    const server = await startNode({ sessions: 2 });
    const { shell, clock } = connectTo(server, { timings: { refusedMs: 1e9, queueMs: 1e9 } });
    const asked = awaitedLater(
      Promise.all(Array.from({ length: 30 }, (_, n) => shell.ask('ovh1', probe({ n }, `p${n}`)))),
    );
    await letPausesPass(clock, asked);
    expect(await asked).toEqual(Array.from({ length: 30 }, (_, n) => ({ n })));
    expect(server.calls).toHaveLength(30);
    expect(server.peak).toBeLessThanOrEqual(2);
  });
});

describe('through a jump host', () => {
  async function behind(more: Partial<ShellServerOptions> = {}, gateMore: Partial<ShellServerOptions> = {}) {
    const gate = await startNode({ user: 'jump', forwards: true, ...gateMore });
    const target = await startNode(more);
    const jump = { host: '127.0.0.1', port: gate.port, user: 'jump', hostKeys: [gate.hostKey] };
    return { gate, target, ...connectTo(target, { jump }) };
  }

  test('one connection to it serves, and the node’s own key is still checked', async () => {
    const { shell, gate, target } = await behind();
    expect(await Promise.all([1, 2, 3].map((n) => shell.ask('ovh1', run({ n }, `r${n}`))))).toEqual([
      { n: 1 },
      { n: 2 },
      { n: 3 },
    ]);
    expect([gate.logins, target.logins, gate.calls.length]).toEqual([1, 1, 0]);
  });

  test('another host key of the jump host stops before it', async () => {
    const gate = await startNode({ user: 'jump', forwards: true });
    const target = await startNode();
    const hostKeys = [`SHA256:${'A'.repeat(43)}`];
    const { shell } = connectTo(target, { jump: { host: '127.0.0.1', port: gate.port, user: 'jump', hostKeys } });
    const failure = await failureOf(shell.ask('ovh1', run()));
    expect(failure).toMatchObject(notSent);
    expect(failure.why).toContain(gate.hostKey);
    expect([gate.logins, target.knocks]).toEqual([0, 0]);
  });

  test('another host key behind it stops there', async () => {
    const gate = await startNode({ user: 'jump', forwards: true });
    const target = await startNode();
    const jump = { host: '127.0.0.1', port: gate.port, user: 'jump', hostKeys: [gate.hostKey] };
    const { shell } = connectTo({ port: target.port, hostKey: gate.hostKey }, { jump });
    const failure = await failureOf(shell.ask('ovh1', run()));
    expect(failure.why).toContain(target.hostKey);
    expect(target.logins).toBe(0);
  });

  test('one that forwards nothing is told as such', async () => {
    const { shell, target } = await behind({}, { forwards: false });
    const failure = await failureOf(shell.ask('ovh1', run()));
    expect(failure).toMatchObject(notSent);
    expect(failure.why).toContain('jump host');
    expect(target.knocks).toBe(0);
  });

  test('that dies under a command leaves a doubt, and is dialled again', async () => {
    const held: Call[] = [];
    const { shell, gate } = await behind({
      behaviour: (call) => (held.length === 0 ? held.push(call) : answer(call, 'ok')),
    });
    const failure = awaitedLater(failureOf(shell.ask('ovh1', run())));
    await expect.poll(() => held).toHaveLength(1);
    gate.cut();
    expect(await failure).toMatchObject(doubt);
    expect(await shell.ask('ovh1', run())).toBe('ok');
    expect(gate.logins).toBe(2);
  });
});

test('after a refused login, nobody knocks for four minutes, and then a mended login works', async () => {
  let authorized = newKey().public;
  const server = await startNode({ authorized: () => [authorized] });
  const { shell, clock } = connectTo(server);
  expect((await failureOf(shell.ask('ovh1', run()))).kind).toBe('no-privilege');
  authorized = botKey.public;
  clock.pass(239_000);
  for (const asking of [() => shell.ask('ovh1', run()), () => shell.hello('ovh1')]) {
    const failure = await failureOf(asking());
    expect(failure).toMatchObject({ kind: 'no-privilege', sent: 'no' });
    expect(failure.next).toContain('only every 4 minutes');
  }
  expect(server.knocks).toBe(1);
  clock.pass(1000);
  expect(await shell.ask('ovh1', run({ n: 1 }))).toEqual({ n: 1 });
});
