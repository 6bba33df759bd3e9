import { expect, test } from 'vitest';
import { HungBots, type HungBotsParts } from '../../../src/spread/hung-bots.ts';

function scenario() {
  const [settings, titles, time] = [new Map<string, string>(), new Map<string, string>(), { now: 0 }];
  const parts: HungBotsParts = {
    clock: { now: () => time.now },
    store: {
      setting: async (name) => settings.get(name),
      saveSetting: async (name, value) => void settings.set(name, value),
    },
    notices: { post: async (_, { key, card }) => void titles.set(key, card.title) },
    clusters: new Map([['off', {}]]),
  };
  return { parts, time, shown: () => [...titles.values()] };
}

/** Bot 2 has the cluster. */
const roster = (silentFor?: number) => ({
  members: [1, 2].map((id) => ({ id, clusters: ['off'], silentFor })),
  owners: new Map([['off', 2]]),
});

test('after all stood still, the first to wake gives the others time, and never takes itself for hung', () => {
  const { parts, time } = scenario();
  const bots = new HungBots(parts);
  expect([...bots.findHung(roster(600_000), 1)]).toEqual([]);
  time.now += 5000;
  expect([...bots.findHung(roster(605_000), 1)]).toEqual([2]);
  expect([...bots.findHung(roster(undefined), 1)]).toEqual([]);
});

test('a hang is one message through changes of the leader, which says when the bot works again', async () => {
  const { parts, shown, time } = scenario();
  const nextLeaderSees = (silentFor: number) => {
    const bots = new HungBots(parts);
    time.now += 1000;
    bots.findHung(roster(silentFor), 1);
    return bots.report(roster(silentFor));
  };
  await nextLeaderSees(31_000);
  await nextLeaderSees(32_000);
  expect(shown()).toEqual(['Cluster off is NOT MONITORED: its bot hangs']);
  await nextLeaderSees(0);
  expect(shown()).toEqual(['Resolved: cluster off is monitored again']);
});
