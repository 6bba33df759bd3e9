import { expect, test } from 'vitest';
import { serve } from './health-server.ts';

test('/healthz answers with 200, /readyz only while the bot is ready, and other requests are refused', async () => {
  let ready = true;
  const get = await serve({ ready: async () => ready });
  expect(await get('/healthz')).toMatchObject({ status: 200, text: 'ok\n' });
  expect(await get('/readyz')).toMatchObject({ status: 200, text: 'ready\n' });
  ready = false;
  expect(await get('/readyz')).toMatchObject({
    status: 503,
    text: 'not ready: another process is active, or a chat platform is not connected\n',
  });
  expect(await get('/metrics')).toMatchObject({ status: 404 });
  expect(await get('/nosuch')).toMatchObject({ status: 404 });
  expect(await get('/healthz', 'POST')).toMatchObject({ status: 405 });
});

test('a store that is away makes the bot not ready, and leaves it alive', async () => {
  const away = () => Promise.reject(new Error('gone'));
  const get = await serve({ ready: away, status: away, metrics: away });
  expect(await get('/healthz')).toMatchObject({ status: 200, text: 'ok\nthe store does not answer\n' });
  expect(await get('/readyz')).toMatchObject({ status: 503 });
  expect(await get('/metrics')).toMatchObject({ status: 503 });
});
