import { afterAll, beforeAll, expect, test } from 'vitest';
import { createDiscordSetupClient } from '../../../../adapters/discord/setup-client.ts';
import { type Simulator, startSimulator } from '../../../../adapters/simulator/index.ts';
import { appTokenProblem } from '../../../../adapters/slack/token-checks.ts';
import { explainTlsError } from '../../../../src/core/text/tls-problem.ts';

/** A proxy that opens TLS, as companies have: here any HTTPS server whose certificate nobody vouches for. */
let simulator: Simulator;
beforeAll(async () => {
  simulator = await startSimulator({ speed: 0 });
});
afterAll(() => simulator.close());

test('behind a proxy with its own certificate people are told how to trust it, on both platforms', async () => {
  const [url] = simulator.urls;
  const slack = await appTokenProblem('xapp-1-A000000001-3-x', `${url}/api/`);
  expect(slack).toMatch(
    /^Slack was not asked: its certificate comes from a CA that this machine does not know.* NODE_EXTRA_CA_CERTS=FILE, then start again$/,
  );
  const bot = createDiscordSetupClient('a.b.c', `${url}/api`);
  const failure = {
    why: expect.stringContaining('does not know'),
    next: expect.stringContaining('NODE_EXTRA_CA_CERTS'),
  };
  await expect(bot.self()).rejects.toMatchObject({ failure });
  bot.close();
});

test('a clock that is off is named, and other failures are left to others', () => {
  expect(explainTlsError('CERT_NOT_YET_VALID')?.next).toBe('check date and time of this machine');
  expect(explainTlsError('ECONNREFUSED')).toBeUndefined();
});
