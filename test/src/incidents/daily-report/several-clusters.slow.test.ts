import { afterEach, expect, test, vi } from 'vitest';
import { SqlStore } from '../../../../adapters/store/index.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { Poller } from '../../../../src/monitoring/polling/poller.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import {
  type FleetWorld,
  type FleetWorldOptions,
  type Heard,
  openFleetWorld,
} from '../../../support/fakes/fleet-world.ts';

/** The first card and the daily report, in channels that several clusters share. */
const BRANCH = 'C00BRANCH';

let world: FleetWorld;
async function open(options: Partial<FleetWorldOptions> = {}): Promise<void> {
  world = await openFleetWorld({ at: '2027-01-12T07:30', clusters: ['s1', 's2', 's3'], automations: [], ...options });
  world.slack.channel(BRANCH);
}
afterEach(async () => {
  vi.restoreAllMocks();
  await world.close();
});

const titles = ({ messages }: Heard) => messages.map(({ title }) => title);
const reports = (channel: string) =>
  world.slack
    .messages(channel)
    .map((message) => world.slack.visibleText(message))
    .filter((text) => text.includes('Daily report'));

test('each channel gets one report of exactly its clusters, at the time and in the zone of each', async () => {
  const settings: Record<string, Record<string, unknown>> = {
    s2: { alerts: [{ slack: OPS }, { slack: BRANCH }], zone: 'Europe/Paris', digest: { at: '09:00' } },
    s3: { alerts: [{ slack: OPS, digest: false }, { slack: BRANCH }], zone: 'Atlantic/Azores' },
  };
  await open({ cluster: (name) => settings[name] ?? {} });
  await world.startBot();
  await world.until('08:30', 30);
  expect(reports(OPS)).toEqual([expect.stringContaining('2 clusters: no open problems\nNo open problems: s1, s2\n')]);
  expect(reports(BRANCH)).toEqual([expect.stringContaining('Daily report, cluster s2: no open problems')]);
  await world.until('09:00', 30);
  expect(reports(OPS)).toHaveLength(1);
  expect(reports(BRANCH).slice(1)).toEqual([expect.stringContaining('Daily report, cluster s3: no open problems')]);
});

test('a silent cluster is named on the first card and in the report, and holds up neither', async () => {
  await open();
  await world.fleet.switchLines(false, ['s2']);
  const start = await world.hears(async () => {
    await world.startBot();
    await world.passes(6);
  });
  const started = start.messages.filter(({ title }) => title.includes(MONITORING_STARTED));
  expect(started.map(({ text }) => text)).toEqual([
    // The others share their storage with it, so their backups may be its own.
    expect.stringMatching(/\ns1: Backups .*\ns3: Backups .*\nState unknown so far: s2\n/),
  ]);
  expect(start.messages.find(({ calls }) => calls)?.title).toContain('NO ANSWER from cluster s2');
  await world.until('08:00', 24);
  expect(reports(OPS)).toEqual([
    expect.stringMatching(
      /1 NOT answering.*\ns2: no answer since Tue 07:30, state unknown\ns1: Backups .*\ns3: Backups /,
    ),
  ]);
});

test('after a start, a first check that hangs holds the report up for two minutes at most', async () => {
  await open();
  await world.startBot();
  await world.stopBot();
  await world.until('08:00', 30);
  const { poll } = Poller.prototype;
  vi.spyOn(Poller.prototype, 'poll').mockImplementation(async function (this: Poller, cluster) {
    if (cluster !== 's3') await poll.call(this, cluster);
  });
  await world.startBot();
  expect(reports(OPS)).toEqual([]);
  await world.passes(2);
  expect(reports(OPS)).toEqual([expect.stringContaining('s3: state unknown, not checked since the bot started')]);
});

test('a report is posted once, also if the bot ends before it has noted that for every cluster', async () => {
  await open();
  await world.startBot();
  const { advanceSchedule } = SqlStore.prototype;
  vi.spyOn(SqlStore.prototype, 'advanceSchedule').mockImplementation(function (this: SqlStore, key, due, next) {
    return key.startsWith('digest/s3/')
      ? Promise.reject(new Error('killed'))
      : advanceSchedule.call(this, key, due, next);
  });
  await world.until('08:00', 30);
  await world.stopBot();
  vi.restoreAllMocks();
  const afterwards = await world.hears(async () => {
    await world.startBot();
    await world.passes(2);
  });
  expect(titles(afterwards)).toEqual([]);
  expect(reports(OPS)).toEqual([expect.stringContaining('No open problems: s1, s2, s3')]);
});

test('a cluster that is added later gets a first card of its own', async () => {
  await open({ clusters: ['s1', 's2'] });
  const { watch } = world.config.clusters['s2']!;
  watch.enabled = false;
  const heard = await world.hears(async () => {
    await world.startBot();
    await world.passes(4, 4);
    await world.stopBot();
    watch.enabled = true;
    await world.startBot();
  });
  expect(titles(heard)).toEqual(['s1', 's2'].map((name) => `✅ ${MONITORING_STARTED}: no problems on cluster ${name}`));
});
