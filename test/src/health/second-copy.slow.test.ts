import { expect, onTestFinished, test } from 'vitest';
import { createSlack } from '../../../adapters/slack/index.ts';
import { MINUTE } from '../../../src/core/basics/time-units.ts';
import { scriptedDesk } from '../../contract/scripted-receiver.ts';
import { openSite } from './self-monitored-site.ts';

test('a second copy in Slack is reported while it lasts, but a short overlap is not', async () => {
  const { world, checks } = await openSite();
  const { botToken, appToken, apiUrl, sockets } = world.slack;
  const other = createSlack({ botToken, appToken, apiUrl, root: '/pve', log: () => undefined });
  onTestFinished(() => other.stop());
  await world.restart(() => other.start(scriptedDesk()));
  expect(await checks()).toEqual([]);
  expect(await checks(4 * MINUTE)).toEqual(['error: A second copy of Bascule may be running']);
  await other.stop();
  await expect.poll(() => sockets.connections.length).toBe(2);
  expect(await checks()).toEqual([]);
});
