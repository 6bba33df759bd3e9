import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { onTestFinished } from 'vitest';
import type { World } from '../support/fakes/bot-world.ts';
import { loadRelease } from './behaviour/commands/release.ts';
import { unpackCommit } from './released-commits.ts';

/** Starts the bot of that commit on an empty store, with the world's config, Slack and cluster. */
export async function startRelease(commit: string, { config, slack, clock, logged }: World) {
  const root = unpackCommit(commit);
  onTestFinished(() => rmSync(root, { recursive: true }));
  const release = await loadRelease(root);
  const { createSlack } = await import(pathToFileURL(join(root, 'adapters/slack/index.ts')).href);
  const { botToken, appToken, apiUrl } = slack;
  const log = release.makeLog('warn', { write: (line) => logged.push(line) });
  const store = await release.openStore(config.store);
  const bot = release.assembleBot({
    config,
    store,
    clock,
    log,
    wires: release.systemClock,
    chats: [createSlack({ botToken, appToken, apiUrl, root: '/pve', log: () => {}, now: clock.now, editEveryMs: 20 })],
    clusters: release.connectClusters(config, clock, log),
    ssh: release.connectSsh(config, clock, log, release.systemClock),
    schedules: [],
    polls: 'by hand',
    onBroken: (error) => logged.push(`BROKEN ${String(error)}`),
  });
  await bot.start();
  return { bot, store };
}
