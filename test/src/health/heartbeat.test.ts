import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { makeLog } from '../../../src/core/log.ts';
import { Heartbeat } from '../../../src/health/heartbeat.ts';
import { closedPort } from '../../support/fakes/closed-port.ts';

const monitor = async (status = 200) => {
  let pings = 0;
  const server = createServer((_request, response) => {
    pings += 1;
    response.writeHead(status).end('OK');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => new Promise<void>((resolve) => server.close(() => resolve())));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/s3cret`, pings: () => pings };
};
const clock = { now: () => 0, wait: () => Promise.resolve() };
const logged: string[] = [];
const log = makeLog('debug', { write: (line) => logged.push(line) });

test('the sign of life is sent while the bot leads and looks, and not otherwise', async () => {
  const { url, pings } = await monitor();
  let [leading, looks] = [false, 0];
  const man = new Heartbeat({ url, clock, log, leading: () => leading, checkCount: () => looks });
  expect(await man.ping()).toBe(false);
  [leading, looks] = [true, 1];
  expect(await man.ping()).toBe(true);
  expect(await man.ping()).toBe(false);
  looks = 2;
  expect(await man.ping()).toBe(true);
  expect(pings()).toBe(2);
  await man.stop();
});

test('the sign of life that is refused or goes nowhere is logged without its address', async () => {
  const { url } = await monitor(404);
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
