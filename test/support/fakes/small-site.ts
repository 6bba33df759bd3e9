import { expect, onTestFinished } from 'vitest';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import type { SimulatorOptions } from '../../../adapters/simulator/index.ts';
import { DEMO_SITES } from '../../../src/cli/demo-sites.ts';
import { startDiscord } from '../platforms/discord.ts';
import { OPS, PEOPLE, type World } from './bot-world.ts';
import { atDiscord } from './discord-people.ts';
import { openTestWorld } from './test-world.ts';

export type Platform = 'Slack' | 'Discord';

/** Discord splits a pasted line into the command and its options. */
function asSlashCommand(line: string): [command: string, options: Record<string, string>] {
  const [command = '', ...options] = line.split(/ (?=\w+:)/);
  return [command, Object.fromEntries(options.map((option) => option.split(':')))];
}

/** One of the demo's small sites with the whole bot, and its people at their keyboards. */
export async function openSmallSite(
  name: 'one-host' | 'two-nodes',
  platform: Platform,
  simulator?: Partial<SimulatorOptions>,
) {
  const site = DEMO_SITES[name];
  const discord = platform === 'Discord' ? await startDiscord() : undefined;
  onTestFinished(() => discord?.stop());
  discord?.clock.freeze();
  const accountOf = (id: string) =>
    discord ? { discord: discord.user(id).id } : { slack: PEOPLE[id as keyof typeof PEOPLE].slack };
  const people = Object.fromEntries(site.people.map(({ id, roles }) => [id, { roles, ...accountOf(id) }]));
  const alerts = [discord ? { discord: discord.channel('ops') } : { slack: OPS }];
  const world = await openTestWorld({
    ssh: true,
    discord,
    shortMenu: true,
    automations: [],
    simulator: { ...site.simulate(), speed: 0, ...simulator },
    cluster: { ...site.cluster, alerts, channels: undefined },
    config: { ...site.settings, people, slack: undefined },
  });
  const onDiscord = discord && atDiscord(discord, world)('alice');
  const alice = onDiscord
    ? { ...onDiscord, says: async (line: string) => onDiscord.uses(...asSlashCommand(line)) }
    : world.alice;
  world.simulator.backups.addRunOfEachJob(lastNightOf(world.simulator.world));
  await letTimePass(world, 4, 2);
  return { world, discord, alice, oscar: discord ? atDiscord(discord, world)('oscar') : world.oscar };
}

/** Replication and monitoring go on meanwhile. Neither waits for a run, which may itself be waiting for time to pass. */
export async function letTimePass(world: World, minutes: number, step = 1): Promise<void> {
  for (let left = minutes; left > 0; left -= step) {
    for (const clock of [world.tasks, world.clock]) clock.passes(step * 60_000);
    world.simulator.haRound();
    world.simulator.replicationRound();
    await world.bot.poller.poll('off');
    await world.bot.incidents.tick();
    await world.bot.outbox.settled();
  }
}

/** Lets time pass until the newest request has run, and expects that it went well. */
export async function finishRun(world: World): Promise<void> {
  await expect.poll(async () => (await world.request()).state).not.toBe('waiting');
  const stateLater = async () => {
    await letTimePass(world, 0.25, 0.25);
    return (await world.request()).state;
  };
  await expect.poll(stateLater, { interval: 500, timeout: 90_000 }).not.toMatch(/approved|running/);
  const { state, note } = await world.request();
  expect(state, note).toBe('done');
  await world.settled();
}
