import { afterEach, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../setup/extent.ts';
import { type FleetWorld, type FleetWorldOptions, openFleetWorld } from '../support/fakes/fleet-world.ts';

/** How many messages one cause makes on a site of many clusters. No limit depends on their number. */
const CLUSTERS = IS_FULL_RUN ? 17 : 4;

let world: FleetWorld;
const open = async (options: FleetWorldOptions) => {
  world = await openFleetWorld({ clusters: CLUSTERS, ...options });
};

afterEach(async () => {
  await world.close();
  expect(world.logged).toEqual([]);
});

/** Somebody has seen what is open, so that no reminder comes into the morning. */
async function untilMorning(): Promise<void> {
  await world.until('07:30', 35);
  for (const { id } of await world.bot.incidents.list({ states: ['open'] }))
    await world.bot.incidents.acknowledge(id, 'alice');
}

test('the first hour is at most five messages, and a morning is one', async () => {
  await open({ at: '2027-01-12T05:00' });
  const firstHour = await world.hears(async () => {
    await world.startBot();
    await world.passes(3);
    await world.passes(55, 11);
  });
  expect(firstHour.messages.length + firstHour.replies.length).toBeLessThanOrEqual(5);
  const started = firstHour.messages.filter(({ title }) => title.includes('Monitoring started'));
  expect(started).toHaveLength(1);
  for (const name of world.fleet.names) expect(started[0]!.text).toMatch(new RegExp(`\\b${name}\\b`));

  const later = await world.hears(untilMorning);
  const plans = later.messages.filter(({ title }) => title.includes('Recovery plan'));
  expect(plans).toHaveLength(1);
  const [page] = plans[0]!.replies[0]!.raw.files;
  expect(page!.content.match(/<body>/g)).toHaveLength(1);
  for (const name of ['z1', 'z5']) expect(page!.content).toContain(`Recovery plan: cluster ${name}`);

  const morning = await world.hears(() => world.until('10:00', 50));
  expect(morning.messages.map(({ title }) => title)).toEqual([
    expect.stringContaining(`Daily report, ${CLUSTERS} clusters: `),
  ]);
  expect(morning.replies).toEqual([]);
});

test('a Monday morning is two messages: the report, and the weekly lists', async () => {
  await open({ at: '2027-01-11T03:45' });
  await world.startBot();
  await untilMorning();
  const { messages, replies } = await world.hears(() => world.until('10:00', 50));
  expect(messages).toHaveLength(2);
  expect(replies).toEqual([]);
  const textOf = (title: string) => messages.find((message) => message.title.includes(title))?.text;
  expect(textOf('Daily report')).toContain('See /pve backup calendar cluster:');
  expect(textOf('Weekly lists')).toMatch(
    /copy on another node: .*z1 \(2\), .*See \/pve replication missing cluster:z1/,
  );
  expect(textOf('Weekly lists')).toMatch(/house rules: .*z5 \(17\), .*s6 \(5\)\. See \/pve rules check cluster:/);
});
