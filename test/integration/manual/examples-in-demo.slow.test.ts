import { randomUUID } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { startDemo } from '../../../src/cli/demo.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { listen, openSession, post } from '../../contract/web-client.ts';
import { codeBlocks } from './examples.ts';
import { MANUAL, read } from './pages.ts';

/** The README has a test of its own, and the first steps are for the reader's own cluster. */
const OTHER_PAGES = /^(README|docs\/getting-started|docs\/internals\/)/;

/** Their page says what must come first. */
const NEEDS_MORE: readonly (readonly [start: string, needs: string])[] = [
  ['alert silence id:', 'the id of an alert'],
  ['alert test', 'a pager'],
  ['ssh extend', 'the grant above it'],
  ['snapshot extend', 'the snapshot above it'],
  ['node reboot', 'the drain above it'],
  ['node return', 'a drain or a failure'],
  ['replication keep', 'a failover'],
  ['file restore 103 /srv/notes.txt', 'a change that a failover has lost'],
  ['restore 100,101,102 overwrite:yes', 'a reinstalled host'],
  ['alert recheck', 'a read that hangs'],
  ['set 200 cdrom:', 'an ISO image in the drive'],
  ['qm set 200 --ide2', 'an ISO image in the drive'],
  ['recover ', 'a node that is off'],
  ['script update-packages', 'the script below it'],
];

const examplesOf = (page: string): readonly string[] =>
  codeBlocks(read(page))
    .flatMap(({ text }) => text.match(/(?<=^\/pve ).+/gm) ?? [])
    .filter((line) => !NEEDS_MORE.some(([start]) => line.startsWith(start)));

const pages = MANUAL.filter((page) => !OTHER_PAGES.test(page) && examplesOf(page).length > 0);

test.each(pages)('each example of %s gets an answer or a plan in a fresh demo', async (name) => {
  const demo = await startDemo({ taskMs: 20 });
  // That page is written for a requester.
  const person = name === 'docs/colleagues.md' ? 'dana' : 'alice';
  const page = await listen(demo.url, person);
  onTestFinished(async () => {
    page.close();
    await demo.stop();
  });
  const session = await openSession(demo.url);
  const say = (text: string) =>
    post(demo.url, session, '/api/say', { id: randomUUID(), person, channel: 'ops', input: { text } });
  const shown = () => [...page.messages.values()].flatMap(({ card }) => card ?? []);
  const accepted = async () =>
    (await demo.store.auditFrom(0, 1000)).filter(
      ({ kind, who }) => who === person && ['read', 'request', 'control'].includes(kind),
    );
  await expect.poll(() => JSON.stringify(shown())).toContain(MONITORING_STARTED);

  for (const line of examplesOf(name)) {
    const before = (await accepted()).length;
    await say(line);
    const outcome = async () => ((await accepted()).length > before ? 'accepted' : JSON.stringify(shown().at(-1)));
    await expect.poll(outcome, { message: line, timeout: 15_000 }).toBe('accepted');
    // An open request would be in the way of the next one for its guest.
    const { id } = (await accepted()).at(-1)!;
    const isWaiting = async () => (await demo.store.requests({ states: ['waiting'] })).some((one) => one.id === id);
    if (!(await isWaiting())) continue;
    await say(`run cancel id:${id}`);
    await expect.poll(isWaiting, { message: `cancel ${line}` }).toBe(false);
    // Its own record must not pass for that of the next line.
    await expect.poll(async () => (await accepted()).at(-1)?.kind).toBe('control');
  }
});
