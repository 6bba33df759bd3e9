import { expect, test } from 'vitest';
import { post } from '../../contract/web-client.ts';
import { openWeb } from './web-page.ts';

test('a plug that is pulled is seen by everybody, and a retry pulls it once', async () => {
  const { web, session, plugs, page } = await openWeb();
  const bob = await page('bob');
  const body = { id: '1', switch: 'ovh1', on: false };
  expect((await post(web.url, session, '/api/flip', body)).status).toBe(200);
  plugs.set('ovh1', true);
  expect((await post(web.url, session, '/api/flip', body)).status).toBe(200);
  expect(plugs.get('ovh1')).toBe(true);
  const switches = [{ id: 'ovh1', label: 'ovh1', on: false, hint: 'a\\u{202E}b' }];
  await expect.poll(() => bob.events).toContainEqual({ event: 'panel', data: { title: 'Plugs', switches } });
});

test('a plug that does not exist or does not move says so', async () => {
  const { web, session, plugs } = await openWeb();
  plugs.set('stuck', true);
  const unknown = await post(web.url, session, '/api/flip', { id: '1', switch: 'ovh9', on: false });
  expect(unknown.status).toBe(404);
  const stuck = await post(web.url, session, '/api/flip', { id: '2', switch: 'stuck', on: false });
  expect([stuck.status, JSON.parse(stuck.text).why]).toEqual([409, 'the plug is stuck']);
});
