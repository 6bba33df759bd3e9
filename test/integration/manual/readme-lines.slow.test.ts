import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { startDemo } from '../../../src/cli/demo.ts';
import { DEMO_SITES, type DemoSite } from '../../../src/cli/demo-sites.ts';
import { MONITORING_STARTED, QUORUM_OK, RUN_IT } from '../../../src/core/text/common-words.ts';
import { listen, openSession, post } from '../../contract/web-client.ts';
import { read } from './pages.ts';

/** A line to type, what the chat shows in the end, and who presses which button on the way. */
type Story = readonly [line: string, shown: string, ...presses: Press[]];
type Press = readonly [person: string, label: string, answers?: object];

const APPROVE: Press = ['oscar', 'Approve'];
const CONFIRM: Press = ['alice', RUN_IT];

const DANAS_LINE = 'ct create sandbox github:dana';

const README: readonly Story[] = [
  ['ct create notes', 'CT 100 notes runs on', APPROVE],
  ['ssh grant @alice notes github:alice', 'SSH access granted: Alice to CT 100 notes', APPROVE],
  ['replication add notes ovh4', 'Replication added: 100 notes to ovh4', CONFIRM],
  ['quorum', QUORUM_OK],
  ['file restore nutrition /etc/nginx/nginx.conf', 'Replaced: /etc/nginx/nginx.conf', ['alice', 'Replace'], APPROVE],
  ['reboot wiki reason:"kernel settings changed"', 'CT 117 wiki was rebooted', APPROVE],
  [DANAS_LINE, 'ssh -J bascule-jump@ovh1.example.org dana@10.1.0.105', APPROVE],
  ['vm create builder', 'Created: VM 202 builder', APPROVE],
  ['snapshot create notes before', 'Snapshot created', CONFIRM],
  ['snapshot rollback notes before', 'is back at snapshot before', ['alice', 'Confirm', { typed: 'notes' }], APPROVE],
  ['clone notes notes-test', 'Cloned CT 100 notes', APPROVE],
  ['node log ovh1', 'Log of ovh1'],
  // The run takes long, and update-in-demo.slow.test.ts has it.
  ['node update all', 'Approval needed: update 4 nodes'],
  ['help', 'What you can do, Alice'],
];

/** Types each line as Alice or Dana, presses its buttons, and waits until a new card shows the outcome. */
async function play(site: DemoSite, stories: readonly Story[]): Promise<void> {
  const demo = await startDemo({ site, taskMs: 20, speed: 60 });
  const page = await listen(demo.url, 'alice');
  try {
    const session = await openSession(demo.url);
    const deliver = (path: string, body: object) => post(demo.url, session, path, { id: randomUUID(), ...body });
    await expect.poll(() => JSON.stringify([...page.messages.values()])).toContain(MONITORING_STARTED);
    for (const [line, shown, ...presses] of stories) {
      const earlier = new Set(page.messages.keys());
      const messages = () => [...page.messages.values()].filter(({ id, card }) => card && !earlier.has(id));
      const cards = () => messages().map(({ card }) => card!);
      await deliver('/api/say', {
        person: line === DANAS_LINE ? 'dana' : 'alice',
        channel: 'ops',
        input: { text: line },
      });
      for (const [person, label, answers] of presses) {
        const fits = (action: { label: string }) => action.label.startsWith(label);
        const find = () => messages().findLast(({ card }) => card!.actions.some(fits));
        await expect.poll(() => find() ?? JSON.stringify(cards()), { message: line }).toBeTypeOf('object');
        const { card, channel, id } = find()!;
        await deliver('/api/press', { person, channel, message: id, ref: card!.actions.find(fits)!.ref, answers });
      }
      await expect.poll(() => JSON.stringify(cards()), { message: line }).toContain(shown);
    }
  } finally {
    page.close();
    await demo.stop();
  }
}

test('the lines of the README work in the demo, in their order', async () => {
  const printed = [...read('README.md').matchAll(/\/pve ([^`\n]+)/g)].map(([, line]) => line);
  expect(printed).toEqual(README.map(([line]) => line));
  await play(DEMO_SITES['four-nodes'], README);
});

test('the demo of a small site needs no further rights for a log, a rollback or a new VM', () =>
  play(DEMO_SITES['two-nodes'], [
    ['node log pve1', 'Log of pve1'],
    ['snapshot create tools before', 'Snapshot created', CONFIRM],
    ['snapshot rollback tools before', 'is back at snapshot before', ['alice', 'Confirm', { typed: 'tools' }], APPROVE],
    ['vm create builder', 'Created: VM 106 builder', APPROVE],
  ]));
