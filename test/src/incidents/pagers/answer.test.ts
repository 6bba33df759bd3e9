import { expect, test } from 'vitest';
import type { Received } from '../../../support/platforms/loopback.ts';
import { BOT_TOKEN, PAGER_PASSWORD } from '../../../support/platforms/pager-services.ts';
import { answering, send } from './pager-calls.ts';

test('a service that repeats the request gives no secret away', async () => {
  const echoes = [
    ({ path, query }: Received) => `Cannot POST ${path}?${query.toString()}`,
    ({ path }: Received) => `no route for ${encodeURIComponent(path)}, or ${path.slice(0, 24)}...`,
    ({ headers }: Received) => JSON.stringify([headers.authorization, headers['x-key'], PAGER_PASSWORD]),
    ({ body }: Received) => String(body).slice(-60),
  ];
  for (const echo of echoes) {
    const origin = await answering((request) => ({ status: 404, text: echo(request) }));
    const url = `${origin.replace('//', `//bot:${encodeURIComponent(PAGER_PASSWORD)}@`)}/bot${BOT_TOKEN}?sig=marked%2Fa`;
    const { says } = await send({ url, headers: { 'X-Key': 'marked-header' }, fields: { key: 'marked-field' } });
    expect(says).toContain('[secret]');
    expect(says).not.toMatch(/marked|Ym90/);
  }
});

test.each([
  [{ status: 200, json: { ok: false, error: 'no such team' } }, 'HTTP 200 "no such team"'],
  [{ status: 200, json: { status: 'error', message: 'quota' } }, 'HTTP 200 "quota"'],
  [
    { status: 200, text: '<html><title>Sign in</title>' },
    'HTTP 200 "Sign in", which is not the answer of that service',
  ],
  [{ status: 302, headers: { location: '/login' } }, 'HTTP 302, and the bot follows no redirect'],
  [{ status: 429, headers: { 'retry-after': 'Wed, 13 Jan 2027 00:02:00 GMT' } }, 'HTTP 429 and asks to wait 2 min'],
  [
    { status: 429, json: { description: 'Slow', parameters: { retry_after: 30 } } },
    'HTTP 429 "Slow" and asks to wait 30 s',
  ],
  [{ status: 429, json: { error: 'Slow', retry_after_ms: 1500 } }, 'HTTP 429 "Slow" and asks to wait 2 s'],
])('the answer %j is a failure', async (answer, words) => {
  const result = await send({ url: await answering(() => answer), fields: { topic: 'night' } });
  expect(result).toMatchObject({ isTaken: false, says: `it answered ${words}` });
});
