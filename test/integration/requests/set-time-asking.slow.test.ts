import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CANCEL_REQUEST, RUN_IT } from '../../../src/core/text/common-words.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Each story begins on Wednesday 13 January at 10:10. */

const HOUR = 3_600_000;
let world: World;
async function open(options: WorldOptions = {}): Promise<void> {
  world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 1000 }, ...options });
}

async function approve(): Promise<void> {
  const card = await world.oscar.reads(`${(await world.request()).id} · `);
  if (card.includes('[Confirm]')) await world.oscar.clicks('Confirm');
  if (card.includes('[Approve]')) await world.nina.clicks('Approve');
}

async function approveAndRun(): Promise<void> {
  await approve();
  const { plan } = await world.becomes('approved');
  const wait = plan.at!.epochMs - world.clock.now();
  for (const clock of [world.tasks, world.clock]) clock.passes(wait);
  await world.becomes('done');
}

test.each([
  'start 115',
  'shutdown 120',
  'reboot 102,200',
  'migrate 120 ovh1',
  'resize 120 memory:4G',
  'set 120 tags:late',
  'snapshot create 103 before',
  'backup run 102',
  'replication add 120 ovh1',
  'ssh grant @oscar 103 for:2h',
  'node drain ovh2 until:18:00',
  'node reboot ovh4 down:yes',
  'node update ovh4',
])('%s shows its time, and has the same plan twelve hours later', async (line) => {
  await open();
  await world.oscar.says(`${line} at 22:00`);
  const card = await world.oscar.reads(': on Wed 13 Jan 22:00', `[${CANCEL_REQUEST}]`);
  expect(card).not.toMatch(new RegExp(`${RUN_IT}|Emergency override|from the approval`));
  expect((await world.request()).options['at']).toMatch(/^2027-01-13T22:00\+/);
  await approveAndRun();
});

test.each([
  ['is at another guest', ['backup run 101,102 at:22:00', 'reboot 102 at:22:00']],
  ['waits itself', ['backup run 101 at:22:00', 'backup run 102 at:22:00', 'reboot 102 at:22:00']],
  ['was requested later', ['reboot 102 at:22:05', 'backup run 102 at:22:00']],
])('a reboot does not pass the backup that is set before it and %s', async (_, lines) => {
  await open();
  for (const [earlier, line] of lines.entries()) {
    await world.oscar.says(line);
    await world.slack.waitFor(async () => (await world.store.requests({})).length > earlier);
    await approve();
    await world.becomes('approved');
  }
  world.tasks.hold();
  for (const clock of [world.tasks, world.clock]) clock.passes(12 * HOUR);
  await world.oscar.reads('CT 102', `for run ${(await world.request('backup run')).id} on the same guest`);
  world.tasks.release();
  await world.becomes('done', 'ct reboot');
  expect(world.writes().at(-1)).toBe('POST /nodes/ovh1/lxc/102/status/reboot');
});

test('what is approved for later counts against the limit of waiting requests, but blocks no work now', async () => {
  await open({ config: { limits: { waiting: 1 } } });
  await world.oscar.says('backup run 102 at:22:00');
  await world.oscar.clicks('Confirm');
  await world.becomes('approved');
  await world.oscar.says('backup run 101 at:23:00');
  await world.oscar.reads('Not planned: 1 of your requests', 'limits.waiting');
  await world.oscar.says('backup run 117');
  await world.oscar.reads('back up CT 117');
});

test('other requests and the list show what is approved for tonight', async () => {
  await open();
  await world.oscar.says('backup run 102 at:22:00');
  await world.oscar.clicks('Confirm');
  const { id } = await world.becomes('approved');
  await world.oscar.says('approval list');
  expect(await world.oscar.reads('1 request')).not.toContain('to approve it');
  await world.oscar.says('migrate 102 ovh3');
  await world.oscar.reads('move CT 102', `${id} (backup run) is approved for Wed 13 Jan 22:00`, 'on the same guest');
  await world.oscar.says('backup run 101 at:22:00');
  await world.oscar.reads('back up CT 101', id, 'One waits for the other');
  await world.oscar.says('backup run 117');
  expect(await world.oscar.reads('back up CT 117')).not.toContain(id);
  await world.oscar.says('reboot 102 at:25:00');
  await world.oscar.reads('\nat: "25:00"');
});

test('access is revoked at a set time', async () => {
  await open();
  await world.oscar.says('ssh grant @alice 103 for:2d');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await world.oscar.says('ssh revoke @alice 103 at:22:00');
  await world.oscar.reads('Wed 13 Jan 22:00');
  await approveAndRun();
});

test.each(['reboot 120', 'ssh grant @oscar 120', 'node drain ovh4'])(
  'a backup that runs now does not stop %s tonight',
  async (line) => {
    await open();
    world.guest(120)!.config['lock'] = 'backup';
    await world.oscar.says(`${line} at:22:00`);
    const card = await world.oscar.seesRequest(': on Wed');
    if (!line.startsWith('ssh')) expect(card).toContain('A lock (backup) is on CT 120');
    delete world.guest(120)!.config['lock'];
    await approveAndRun();
  },
);

test('the card warns of the backup job of that night, and of no other', async () => {
  await open();
  await world.oscar.says('reboot 102 at:sat 03:00');
  expect(await world.oscar.reads('on Sat 16 Jan 03:00')).toMatch(/backup job.*starts at Sat/);
  await world.oscar.says('reboot 102 at:sat 15:00');
  expect(await world.oscar.reads('on Sat 16 Jan 15:00')).not.toContain('backup job');
});

test('a form asks when tonight is, and says what is wrong with the answer', async () => {
  await open();
  await world.oscar.says('reboot 102 tonight');
  const button = 'reboot vmid:102 at:…';
  expect(await world.oscar.fills(button, { at: '2027-02-01 22:00' })).toEqual({
    'field-at': expect.stringContaining('7 days'),
  });
  await world.oscar.fills(button, { at: '23:00' });
  await world.oscar.seesRequest(': on Wed 13 Jan 23:00');
});

test('what a refusal suggests keeps the time', async () => {
  await open();
  await world.oscar.says('migrate vmid:ovh2 target:ovh1 at:22:00');
  expect(await world.oscar.reads('is a node')).toContain('node drain node:ovh2 at:22:00');
  await world.oscar.says('node reboot ovh2 at:22:00');
  expect(await world.oscar.reads('not rebooted')).toMatch(/node drain \S*ovh2 at:\S*22:00/);
});

describe('with maintenance windows', () => {
  const config = { policy: { directory: join(import.meta.dirname, 'windows') } };

  test.each([
    ['node drain ovh2', 'Wed 13 Jan 22:10'],
    ['reboot 102 at:thu 12:00', 'Fri 15 Jan 20:00'],
    ['reboot 102,200', 'Sat 16 Jan 20:00'],
  ])('%s is offered for %s, approved by day, and runs then', async (line, start) => {
    await open({ config });
    await world.oscar.says(line);
    const refusal = await world.oscar.seesRefusal(`[Request for ${start}`);
    await world.oscar.clicks(/\[(Request for .*?)\]/.exec(refusal)![1]!);
    await world.oscar.seesRequest(`: on ${start}`);
    await approveAndRun();
  });

  test.each([
    ['oscar', 'reboot 120,200'],
    ['oscar', 'stop 102'],
    ['vera', 'node drain ovh2'],
  ] as const)('%s gets no offer for %s, which would be refused too', async (who, line) => {
    await open({ config });
    await world[who].says(line);
    expect(await world[who].seesRefusal()).not.toMatch(/request (it )?for/i);
  });

  test('a rule on approving goes by the time of the click, unless it is the window of the change too', async () => {
    await open({ config });
    world.clock.passes(24 * HOUR);
    await world.oscar.says('reboot 103 at:fri 12:00');
    await world.nina.clicks('Approve');
    await world.becomes('approved');
    world.clock.passes(7.5 * HOUR);
    await world.oscar.says('reboot 104 at:fri 13:00');
    await world.nina.seesRequest(': on Fri 15 Jan 13:00');
    world.clock.passes(HOUR / 2);
    await world.nina.clicks('Approve');
    await world.nina.seesRefusalOf('Approve');
  });
});
