import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startDemo } from '../../src/cli/demo.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { type Listener, listen, openSession, post, type Session } from '../contract/web-client.ts';

/** People decide on a phone, so the plans of the commonest commands in the demo have few words above their buttons. */

let demo: Awaited<ReturnType<typeof startDemo>>;
let session: Session;
let page: Listener;

beforeAll(async () => {
  demo = await startDemo({ taskMs: 20 });
  session = await openSession(demo.url);
  page = await listen(demo.url, 'alice');
});
afterAll(async () => {
  page?.close();
  await demo?.stop();
});

/** Resolves the title and the lines of the plan, and cancels its request. */
async function planFor(text: string): Promise<readonly string[]> {
  const deliver = (path: string, body: object) =>
    post(demo.url, session, path, { id: randomUUID(), person: 'alice', channel: 'ops', ...body });
  const cancelButton = (actions: readonly { label: string; ref: string }[] = []) =>
    actions.find(({ label }) => label === 'Cancel request');
  const waiting = () => [...page.messages.values()].find(({ card }) => cancelButton(card?.actions));
  const newest = () => JSON.stringify([...page.messages.values()].at(-1)?.card ?? '');
  await deliver('/api/say', { input: { text } });
  await expect.poll(() => waiting() ?? newest(), { timeout: 20_000, message: text }).toBeTypeOf('object');
  const { card, id } = waiting()!;
  await deliver('/api/press', { message: id, ref: cancelButton(card!.actions)!.ref });
  await expect.poll(waiting, { timeout: 20_000 }).toBeUndefined();
  return [card!.title, ...card!.lines.map((line) => cardTextAsString(line as never)), ...card!.code];
}

const wordsOf = (lines: readonly string[]) => lines.join(' ').match(/\S*[\p{L}\p{N}]\S*/gu) ?? [];

test.each([
  ['start 115', 60],
  ['reboot 103', 60],
  ['shutdown 110', 60],
  ['stop 110', 60],
  ['migrate 104', 60],
  ['resize 120 cores:3', 60],
  ['snapshot create 103 before', 60],
  ['backup run 103', 60],
  ['replication add 110 ovh1', 60],
  ['ct create hello ovh1', 60],
  ['ct create hello ovh1 person:@alice', 60],
  ['ssh grant @oscar 103', 60],
  ['ssh grant @nina 103 github:nina', 60],
  ['file restore 103 /etc/nginx/nginx.conf from:manual-by-admin overwrite:yes', 60],
  ['vm create builder', 60],
  ['set 101 tags:edge,-web pool:data', 60],
  ['set 103 tags:ignore-space onboot:no notes:Ask the data team first', 60],
  ['set 103 address:10.1.0.203', 60],
  ['node drain ovh2', 100],
  ['node update all', 100],
])('the plan of "%s" has at most %i words above its buttons', async (text, most) => {
  const lines = await planFor(text);
  expect(wordsOf(lines).length, lines.join('\n')).toBeLessThanOrEqual(most);
});
