import { writeFileSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { runDoctor } from '../../../../src/cli/doctor/index.ts';
import { runDoctorChecks } from '../../../../src/cli/doctor/run-and-print.ts';
import type { siteChecks } from '../../../../src/cli/doctor/sites.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { serveWebhooks } from '../../../../src/monitoring/webhooks.ts';
import { openDiscord, openSimulator, openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

/** A sound site with a cluster, both chats and webhooks, for `bascule doctor` to examine. */
export async function openSite() {
  const { folder, at } = openTempFolder();
  const file = at('bascule.yaml');
  const secret = 'a-secret-of-hooks-0123';
  const simulator = await openSimulator({ taskMs: 20 });
  const [slack, discord] = [await openSlackWithApp(), await openDiscord()];
  slack.channel('C000OPS');
  const hooks = await serveWebhooks({
    config: configSchema.parse({
      clusters: { off: { urls: simulator.urls, token: 'x', watch: { hookSecret: secret } } },
    }),
    where: { host: '127.0.0.1', port: 0 },
    hear: async () => undefined,
    store: {
      queueWebhook: async () => 'kept',
      nextWebhook: async () => undefined,
      forgetWebhook: async () => undefined,
    },
    leading: () => true,
    clock: systemClock,
    log: makeLog('silent'),
  });
  onTestFinished(() => hooks.stop());

  const site = () => ({
    slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
    discord: { botToken: discord.token, guild: discord.guildId, apiUrl: discord.apiUrl },
    clusters: {
      off: {
        urls: simulator.urls.slice(0, 2),
        token: simulator.token('bascule@pve!operate'),
        fingerprints: [simulator.fingerprint],
        channels: ['C000OPS'],
        watch: { hookSecret: secret },
      },
    },
    hooks: { port: Number(new URL(hooks.url).port) },
    people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
  });

  /** Lines by what they are about; `sound` is what the exit code says. */
  async function examined(config: object) {
    writeFileSync(file, JSON.stringify(config));
    const lines: string[] = [];
    const sound = await runDoctor(file, (line) => lines.push(line));
    return { sound, lines, complaints: lines.filter((line) => !/^(ok|OFF) /.test(line)) };
  }
  return { folder, file, simulator, slack, discord, hooks, site, examined };
}

/** A cluster with SSH, of which single checks are run. */
export async function openCheckedCluster() {
  const simulator = await openSimulator({ ssh: { programSha256: nodeProgramSha256() } });
  async function linesOf(checks: typeof siteChecks, more: object): Promise<string[]> {
    const { urls, fingerprint } = simulator;
    const off = { urls, token: simulator.token('bascule@pve!watch'), fingerprints: [fingerprint], ...more };
    const config = configSchema.parse({ clusters: { off } });
    const lines: string[] = [];
    await runDoctorChecks(checks('off', config.clusters['off']!, config), (line) => lines.push(line));
    return lines;
  }
  return { simulator, linesOf };
}
