import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { startDemo } from '../../../src/cli/demo.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { listen, openSession, post } from '../../contract/web-client.ts';

test('in the demo all four nodes are updated with one approval, the third fails once, and nothing alarms', async () => {
  const demo = await startDemo({ taskMs: 20, speed: 60 });
  const session = await openSession(demo.url);
  const page = await listen(demo.url, 'oscar');
  const deliver = (path: string, body: object) => post(demo.url, session, path, { id: randomUUID(), ...body });
  const messages = () => [...page.messages.values()].sort((a, b) => a.order - b.order);
  const titles = () => messages().flatMap(({ card }) => card?.title ?? []);
  const press = async (person: string, label: string) => {
    const find = () => messages().findLast(({ card }) => card?.actions.some((action) => action.label === label));
    await expect.poll(() => find() ?? titles().join('\n'), { timeout: 90_000, message: label }).toBeTypeOf('object');
    const { card, channel, id } = find()!;
    const { ref } = card!.actions.find((action) => action.label === label)!;
    await deliver('/api/press', { person, channel, message: id, ref });
  };
  try {
    await expect
      .poll(titles, { timeout: 20_000 })
      .toEqual([expect.stringMatching(new RegExp(`^${MONITORING_STARTED}`))]);
    await deliver('/api/flip', { switch: 'update-fails', on: false });
    await deliver('/api/say', { person: 'alice', channel: 'ops', input: { text: 'node update all' } });
    await press('oscar', 'Approve');
    await press('alice', 'Go on with the rest');
    await press('oscar', 'Approve');
    await expect.poll(titles, { timeout: 90_000 }).toContainEqual(expect.stringMatching(/^Updated: 2 nodes/));
    // The failure has left ovh3 empty, which monitoring may have posted by now.
    const others = titles().filter((title) => !(title.includes('ovh3') && title.includes('in maintenance')));
    expect(others.filter((title) => /UNREACHABLE|DOWN|Failover|in maintenance/.test(title))).toEqual([]);
  } finally {
    page.close();
    await demo.stop();
  }
});
