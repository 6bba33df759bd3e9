import { afterEach, expect, test } from 'vitest';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import {
  type FleetWorld,
  type FleetWorldOptions,
  type Heard,
  openFleetWorld,
} from '../../support/fakes/fleet-world.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';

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
  const started = firstHour.messages.filter(({ title }) => title.includes(MONITORING_STARTED));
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

const count = ({ messages, replies }: Heard): number => messages.length + replies.length;
const alarms = ({ pages }: Heard): number => pages.filter(({ state }) => state === 'alerting').length;

/** The site has been monitored for some minutes, and nothing is wrong. */
async function openCalm(options: FleetWorldOptions): Promise<void> {
  await open({ isTidy: true, ...options });
  await world.startBot();
  await world.passes(6, 2);
}

const BACKUP_SERVERS = [
  ['is in the config', undefined],
  ['is known only from the storages', { pbs: {} }],
] as const;

test.each(IS_FULL_RUN ? BACKUP_SERVERS : BACKUP_SERVERS.slice(0, 1))(
  'a Backup Server that %s is down for a night: at most three messages',
  async (_, config) => {
    await openCalm({ at: '2027-01-12T21:30', config, automations: [] });
    const heard = await world.hears(async () => {
      await world.fleet.switchBackupServer(false);
      await world.passes(12, 2);
      await world.until('22:04', 4);
      await world.until(IS_FULL_RUN ? '06:00' : '00:30', 40);
    });
    expect(count(heard)).toBeLessThanOrEqual(3);
    expect(heard.messages[0]?.title).toContain(`(${CLUSTERS} clusters)`);
    const open = await world.bot.incidents.list({ states: ['open'] });
    expect(open.filter(({ news }) => news.some(({ kind }) => kind === 'backup-too-old'))).toHaveLength(CLUSTERS);
  },
);

test('a full datastore is one card and one page, and one click acknowledges the clusters of that channel', async () => {
  const cluster = (name: string) => (name === 's1' ? { alerts: [{ slack: 'C000OTHER' }] } : {});
  await open({ at: '2027-01-12T09:00', isTidy: true, automations: [], cluster });
  world.slack.channel('C000OTHER');
  await world.startBot();
  await world.passes(6, 2);
  const heard = await world.hears(async () => {
    world.fleet.fillBackupServer(0.9999);
    await world.passes(6, 2);
    await world.alice.clicks('Acknowledge', 'Storage FULL');
    await world.alice.reads(`you take care of ${CLUSTERS - 1} alerts with one cause`);
    await world.passes(20, 20);
  });
  expect(heard.messages.filter(({ raw }) => !raw.ephemeralTo)).toHaveLength(1);
  expect(heard.messages[0]?.text).not.toMatch(/\bs1\b/);
  expect(alarms(heard)).toBe(1);
  const alerts = await world.bot.incidents.list({ states: ['open'] });
  expect(alerts.filter(({ acknowledged }) => !acknowledged).map(({ cluster }) => cluster)).toEqual(['s1']);
  await world.alice.types('Snooze 1 h…', '', 'reason');
  await world.alice.reads('Snoozed until', `${CLUSTERS - 1} alerts`);
  await world.alice.types('This is expected…', 'being replaced', 'reason');
  await world.alice.runsIt(`on ${CLUSTERS - 1} clusters, until the problem ends`);
  await world.alice.reads('Silenced: “');
  await world.passes(1);
  const posted = (await world.bot.incidents.list({ states: ['open'] })).filter(({ heldFor }) => !heldFor);
  expect(posted.map(({ cluster }) => cluster)).toEqual(['s1']);
});

test('the bot is cut off from all sites: at most three messages and one page', async () => {
  await openCalm({ at: '2027-01-12T09:00' });
  const heard = await world.hears(async () => {
    await world.fleet.switchLines(false);
    await world.passes(12);
    await world.fleet.switchLines(true);
    await world.passes(2);
  });
  expect(count(heard)).toBeLessThanOrEqual(3);
  expect(alarms(heard)).toBe(1);
  expect(heard.messages[0]?.title).toContain(`Resolved: ${CLUSTERS} clusters answer again`);
});

test('cut off for a night, it is still three messages, and no backup that it cannot see is called too old', async () => {
  await openCalm({ at: '2027-01-13T21:00', clusters: ['s2', 's3'], automations: [] });
  const heard = await world.hears(async () => {
    await world.fleet.switchLines(false);
    await world.passes(8);
    await world.until('02:30', 40);
  });
  expect(heard.messages.map(({ title }) => title)).toEqual(Array(3).fill(expect.stringContaining('NO ANSWER from 2')));
  expect(heard.replies).toEqual([]);
});

test('its uplink was away, and later the bot itself: one message each, which calls nobody', async () => {
  await openCalm({ at: '2027-01-12T09:00' });
  const afterUplink = await world.hears(async () => {
    await world.switchUplink(false);
    await world.passes(14);
    await world.switchUplink(true);
    await world.passes(8, 2);
  });
  const afterStop = await world.hears(async () => {
    await world.stopBot();
    await world.passes(10);
    await world.startBot();
    await world.passes(2);
  });
  expect([afterUplink, afterStop].map(count)).toEqual([1, 1]);
  expect([afterUplink, afterStop].map(({ messages }) => messages[0]?.calls)).toEqual([false, false]);
  expect(alarms(afterUplink)).toBe(0);
});

test('two links that drop every few hours: at most six messages, and a long outage still calls', async () => {
  await openCalm({ at: '2027-01-12T08:20', clusters: ['z5', 's6'], automations: [] });
  world.fleet.doLinksDrop = true;
  const drops = await world.hears(async () => {
    // Every drop begins at 20 or 40 past the hour, and is over within ten minutes.
    for (let hour = 9; hour < (IS_FULL_RUN ? 31 : 19); hour += 1) {
      const starts = [...(hour % 3 === 2 ? [20] : []), ...(hour % 4 === 1 ? [40] : [])];
      for (const minute of starts) {
        await world.until(`${String(hour % 24).padStart(2, '0')}:${minute - 1}`, 60);
        await world.passes(12);
      }
    }
  });
  expect(count(drops)).toBeGreaterThan(2);
  expect(count(drops)).toBeLessThanOrEqual(6);
  world.fleet.doLinksDrop = false;
  const outage = await world.hears(async () => {
    await world.fleet.switchLines(false, ['s6']);
    await world.passes(6);
  });
  expect(outage.messages[0]?.calls).toBe(true);
  expect(alarms(outage)).toBe(1);
});
