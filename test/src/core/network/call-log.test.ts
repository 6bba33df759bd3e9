import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { slackApi } from '../../../../adapters/slack/api.ts';
import { logHttpCalls } from '../../../../src/core/network/call-log.ts';
import { requestAnswer } from '../../../../src/core/network/http.ts';

async function openServer({ answers = true } = {}) {
  const server = createServer((_, response) => answers && response.writeHead(202).end('SECRET'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const debug = vi.fn();
  onTestFinished(logHttpCalls({ debug }));
  onTestFinished(() => server.close().closeAllConnections());
  const lines = () => debug.mock.calls.map(([fields]) => fields).filter((fields) => fields.host === host);
  return { server, host, lines };
}

test.each([
  ['/api2/json/nodes/ovh1/tasks?password=SECRET', '/api2/json/nodes/ovh1/tasks'],
  ['/api/chat.postMessage', '/api/chat.postMessage'],
  ['/api/v10/channels/1/messages', '/api/v10/channels/1/messages'],
  ['/api/v10/webhooks/1/SECRET/messages/@original', '/api/v10/webhooks'],
  ['/api/v10/interactions/1/SECRET/callback', '/api/v10/interactions'],
  ['/users/alice/keys', '/users/alice/keys'],
  ['/commands/T1/1/SECRET', undefined],
  ['/api/push/SECRET', undefined],
  ['/botSECRET/sendMessage', undefined],
  ['/SECRET', undefined],
])('the debug log shows a call to %s with its duration, and without secrets', async (address, path) => {
  const { host, lines } = await openServer();
  await requestAnswer(`http://${host}${address}`, {
    method: 'POST',
    headers: { authorization: 'SECRET' },
    body: 'SECRET',
  });
  expect(lines()).toEqual([{ method: 'POST', host, path, status: 202, ms: expect.any(Number) }]);
});

test('a call that Slack does not answer in time is logged, and counts as a lost answer', async () => {
  const { server, host, lines } = await openServer({ answers: false });
  const limit = new AbortController();
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(limit.signal);
  onTestFinished(() => timeout.mockRestore());
  // Unlike the errors of the system, this one has a number as its code.
  server.on('request', () => limit.abort(new DOMException('too late', 'TimeoutError')));
  const slack = slackApi('xoxb-1', `http://${host}/api/`, () => undefined);
  await expect(slack.call('auth.test', {})).rejects.toMatchObject({
    failure: { kind: 'unavailable', sent: 'unknown' },
  });
  expect(lines()).toMatchObject([{ path: '/api/auth.test', error: 'TimeoutError' }]);
});
