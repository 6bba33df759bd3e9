import { expect, onTestFinished, test, vi } from 'vitest';
import { makeLog } from '../../../src/core/log.ts';
import { Heartbeat } from '../../../src/health/heartbeat.ts';
import { closedPort } from '../../support/fakes/closed-port.ts';
import { answering } from '../incidents/pagers/pager-calls.ts';

const clock = { now: () => 0, wait: vi.fn(async () => undefined) };
const logged: string[] = [];
const log = makeLog('debug', { write: (line) => logged.push(line) });

test('the heartbeat calls deadMan.url every minute, but only while the bot leads and monitors', async () => {
  const monitor = vi.fn(() => ({ status: 200 }));
  const url = await answering(monitor);
  let [leading, looks] = [false, 0];
  const man = new Heartbeat({ url, clock, log, leading: () => leading, checkCount: () => looks });
  expect(await man.ping()).toBe(false);
  [leading, looks] = [true, 1];
  expect(await man.ping()).toBe(true);
  expect(await man.ping()).toBe(false);
  looks = 2;
  expect(await man.ping()).toBe(true);
  expect(monitor).toHaveBeenCalledTimes(2);
  man.start({ isAfterCrash: false });
  await man.stop();
  expect(clock.wait).toHaveBeenCalledWith(60_000, expect.anything());
});

test('a heartbeat that is refused or goes nowhere is logged without its address', async () => {
  const url = `${await answering(() => ({ status: 404 }))}/s3cret`;
  const { port, free } = await closedPort();
  onTestFinished(free);
  const nowhere = url.replace(/:\d+/, `:${port}`);
  for (const each of [url, nowhere]) {
    const man = new Heartbeat({ url: each, clock, log, leading: () => true, checkCount: () => undefined });
    expect(await man.ping()).toBe(false);
  }
  expect(logged.join('\n')).toMatch(/404/);
  expect(logged.join('\n')).toMatch(/ECONNREFUSED/);
  expect(logged.join('\n')).not.toContain('s3cret');
});

test.each([
  ['an orderly stop, the first call is made at once', false, 1],
  ['a crash, the first call waits a minute', true, 0],
])('after %s', async (_name, isAfterCrash, callsAtOnce) => {
  const monitor = vi.fn(() => ({ status: 200 }));
  const url = await answering(monitor);
  const waits: (() => void)[] = [];
  const wait = (_ms: number, signal?: AbortSignal) =>
    new Promise<void>((resolve) => {
      waits.push(resolve);
      signal?.addEventListener('abort', () => resolve());
    });
  const man = new Heartbeat({ url, clock: { ...clock, wait }, log, leading: () => true, checkCount: () => undefined });
  man.start({ isAfterCrash });
  onTestFinished(() => man.stop());
  await expect.poll(() => waits).toHaveLength(1);
  expect(monitor).toHaveBeenCalledTimes(callsAtOnce);
  waits[0]?.();
  await expect.poll(() => waits).toHaveLength(2);
  expect(monitor).toHaveBeenCalledTimes(callsAtOnce + 1);
});
