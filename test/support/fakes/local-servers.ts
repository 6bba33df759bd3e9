import { onTestFinished } from 'vitest';
import { type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../adapters/slack/manifest.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';
import { type FakeSlack, startSlack } from '../../support/platforms/slack.ts';

/** Starts a cluster that ends with the test. */
export async function openSimulator(options: Partial<Parameters<typeof startSimulator>[0]> = {}): Promise<Simulator> {
  const simulator = await startSimulator({ ...options });
  onTestFinished(() => simulator.close());
  return simulator;
}

/** Starts a Slack that ends with the test. It has the bot's app, the channel #ops, and these members by id. */
export async function openSlackWithApp(members: Readonly<Record<string, string>> = {}): Promise<FakeSlack> {
  const slack = await startSlack();
  onTestFinished(() => slack.stop());
  slack.world.listed.set('C000OPS', { name: 'ops' });
  for (const [id, name] of Object.entries(members)) slack.user(id, { name });
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  return slack;
}

/** Starts a Discord that ends with the test. */
export async function openDiscord(): Promise<FakeDiscord> {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  return discord;
}
