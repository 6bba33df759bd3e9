import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { startDemo } from '../../../src/cli/demo.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { listen, openSession, post } from '../../contract/web-client.ts';

test('the demo has a Backup Server whose jobs have run, and a switch that breaks it', async () => {
  const demo = await startDemo({ taskMs: 20 });
  const page = await listen(demo.url, 'alice');
  onTestFinished(() => {
    page.close();
    return demo.stop();
  });
  const session = await openSession(demo.url);
  const deliver = (path: string, body: object) => post(demo.url, session, path, { id: randomUUID(), ...body });
  const shown = () => JSON.stringify([...page.messages.values()].map(({ card }) => card));
  await expect.poll(shown, { timeout: 60_000 }).toContain(MONITORING_STARTED);
  await deliver('/api/say', { person: 'alice', channel: 'ops', input: { text: 'backup server' } });
  await expect.poll(shown, { timeout: 20_000 }).toContain('Backup Server OK');
  expect(shown()).not.toMatch(/no job for|never ran|\b0 of \d+ backups verified/);

  await deliver('/api/flip', { switch: 'backup-server', on: false });
  const openAlerts = async () => (await demo.store.incidents({ states: ['open'] })).map(({ key }) => key).join();
  await expect.poll(openAlerts, { timeout: 60_000 }).toContain('vault');
});
