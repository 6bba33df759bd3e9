import { afterEach, expect, test } from 'vitest';
import { rulesNew } from '../../../handlers/schedules/rules-new.ts';
import { rulesWeekly } from '../../../handlers/schedules/rules-weekly.ts';
import { snapshots } from '../../../handlers/schedules/snapshots.ts';
import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import { defineSchedule, type Schedule } from '../../../src/core/commands/schedule.ts';
import {
  type FleetWorld,
  type FleetWorldOptions,
  type Heard,
  openFleetWorld,
} from '../../support/fakes/fleet-world.ts';

let world: FleetWorld;
async function start(automations: readonly Schedule[], options: Partial<FleetWorldOptions> = {}): Promise<void> {
  world = await openFleetWorld({ at: '2027-01-12T10:00', clusters: ['s1', 's2', 's3'], automations, ...options });
  await world.startBot();
}
afterEach(async () => {
  await world.close();
  expect(world.logged).toEqual([]);
});

const withTitle = ({ messages }: Heard, words: string) => messages.filter(({ title }) => title.includes(words));

/** Every ten minutes it says the same about each of these clusters, with a button. */
const finds = (titles: Record<string, string>) =>
  defineSchedule({
    name: 'finds',
    summary: 'Finds something',
    schedule: '*/10 * * * *',
    budget: 0,
    async run({ cluster, postNotice }) {
      const title = titles[cluster];
      const offers = [{ label: `Start it in ${cluster}`, command: 'ct start', options: { vmid: '104' } }];
      if (title) await postNotice({ key: 'found', card: { title, tone: 'warning' }, offers });
    },
  });

test('what a schedule finds in several clusters is one message, with each card and its buttons in the thread', async () => {
  const titles = { s1: 'One is stopped', s3: 'Another is stopped' };
  await start([finds(titles)]);
  const heard = await world.hears(async () => {
    await world.passes(10, 10);
    await world.stopBot();
    await world.startBot();
    titles.s3 = 'Another is still stopped';
    await world.passes(10, 10);
  });
  expect(heard.messages.map(({ text }) => text)).toEqual([
    expect.stringContaining('One is stopped, and 1 more\ns1: One is stopped\ns3: Another is still stopped\n'),
  ]);
  expect(heard.replies.map(({ title }) => title)).toEqual(['⚠️ One is stopped', '⚠️ Another is still stopped']);
  await world.alice.clicks('Start it in s3');
  await world.alice.reads('104 s3-g4');
});

test('what it finds in one cluster alone is posted as it is', async () => {
  await start([finds({ s2: 'One is stopped' })]);
  const { messages, replies } = await world.hears(() => world.passes(20, 10));
  expect(messages.map(({ text }) => text)).toEqual([expect.stringContaining('One is stopped\n[Start it in s2]')]);
  expect(replies).toEqual([]);
});

test('the store forgets a roundup that has not changed for 90 days, and a notice that stood alone', async () => {
  const titles: Record<string, string> = { s1: 'One is stopped', s3: 'Another is stopped' };
  await start([finds(titles)]);
  await world.passes(10, 10);
  const stored = (cluster: string) => world.store.setting(`roundups/part/notice/${cluster}/found/0`);
  const [roundup = ''] = Object.keys(JSON.parse((await world.store.setting('roundups/changed'))!));
  const rows = () => Promise.all([stored('s1'), stored('s3'), world.store.setting(`roundups/members/${roundup}`)]);
  expect(await rows()).not.toContain(undefined);

  await world.store.saveSetting('roundups/changed', JSON.stringify({ [roundup]: world.now() - toMs(91 * DAY) }));
  Object.assign(titles, { s1: '', s2: 'A third is stopped', s3: '' });
  expect(withTitle(await world.hears(() => world.passes(10, 10)), 'A third')).toHaveLength(1);
  expect([...(await rows()), await stored('s2')]).toEqual([undefined, undefined, undefined, undefined]);
  expect(await world.store.setting('roundups/changed')).toBe('{}');
});

test('the cards reach the thread although the chat was away, and the bot was restarted meanwhile', async () => {
  await start([finds({ s1: 'One is stopped', s3: 'Another is stopped' })]);
  const heard = await world.hears(async () => {
    await world.passes(9, 9);
    await world.switchUplink(false);
    await world.passes(1);
    await world.stopBot();
    await world.switchUplink(true);
    await world.startBot();
    await world.passes(1);
  });
  expect(withTitle(heard, 'is stopped').map(({ replies }) => replies.length)).toEqual([2]);
});

test('a check waits without a word for a silent cluster, and is made up for when that answers', async () => {
  await start([rulesNew, rulesWeekly], { at: '2027-01-11T07:50', clusters: ['s1'] });
  await world.until('08:59', 69);
  await world.fleet.switchLines(false);
  const silent = await world.hears(() => world.passes(24, 4));
  expect(withTitle(silent, 'NO ANSWER')).not.toEqual([]);
  expect(withTitle(silent, 'Schedule FAILED')).toEqual([]);
  await world.fleet.switchLines(true);
  expect(withTitle(await world.hears(() => world.passes(24, 4)), 'House rules, weekly list')).toHaveLength(1);
});

test('scheduled snapshots that could not be made are told, once for all silent clusters', async () => {
  await start([snapshots], { cluster: () => ({ house: { snapshots: [{ keep: { hourly: '6h' } }] } }) });
  await world.fleet.switchLines(false, ['s1', 's2']);
  const failed = withTitle(await world.hears(() => world.passes(8, 2)), 'Schedule FAILED');
  expect(failed.map(({ title }) => title)).toEqual(['⚠️ Schedule FAILED: snapshots on cluster s1, and 1 more']);
});
