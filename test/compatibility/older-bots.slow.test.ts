import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, test as anyTest, expect, onTestFinished } from 'vitest';
import { readStoreFormat } from '../../adapters/store/going-back.ts';
import { STORE_FORMAT } from '../../adapters/store/migrations.ts';
import { READY_LINES } from '../../src/cli/start.ts';
import { openTwoClusters } from '../bin/two-clusters.ts';
import { BUNDLED_MAIN } from '../support/bundled-main.ts';
import { startPostgres } from '../support/fakes/postgres.ts';
import { useRealTime } from '../support/setup/time.ts';
import { openTempFolder } from '../support/temp-folder.ts';
import { endAll, type Run, run } from '../system/clean-install.ts';
import { hasHistory, LAST_OF_FORMAT_8, unpackCommit } from './released-commits.ts';

/** Processes of 0.14.0 and of today's code share a PostgreSQL. 0.14.0 checks the format only when it opens the store. */

useRealTime();
const postgres = await startPostgres();
const release = postgres && hasHistory ? unpackCommit(LAST_OF_FORMAT_8) : '';
afterAll(async () => {
  await postgres?.stop();
  if (release) rmSync(release, { recursive: true });
});
const test = anyTest.skipIf(!release);

async function openSite(more: object = {}) {
  const { folder, at } = openTempFolder();
  const { writeConfig, slack } = await openTwoClusters(folder);
  const store = { url: await postgres!.fresh() };
  writeConfig(at('bot'), { store, ...more });
  onTestFinished(endAll);
  const start = (main: string) => run([process.execPath, main, 'start'], { cwd: at('bot') });
  return {
    slack,
    format: () => readStoreFormat(store),
    startOld: () => start(join(release, 'src/main.ts')),
    startNew: () => start(BUNDLED_MAIN),
  };
}

async function says(bot: Run, line: string): Promise<Run> {
  await expect.poll(bot.out, { timeout: 90_000 }).toContain(line);
  return bot;
}

async function stop({ child, ended }: Run): Promise<void> {
  child.kill('SIGTERM');
  expect(await ended).toBe(0);
}

test('the store is migrated only once 0.14.0 has given up the lead, and a 0.14.0 that still waits exits at its turn', async () => {
  const { slack, format, startOld, startNew } = await openSite();
  const leader = await says(startOld(), READY_LINES.connected);
  const [standby, today] = await Promise.all([startOld(), startNew()].map((bot) => says(bot, READY_LINES.standby)));
  expect(await format()).toBe(8);

  // Whichever standby is quicker would lead next.
  standby!.child.kill('SIGSTOP');
  await stop(leader);
  await says(today!, READY_LINES.connected);
  expect(await format()).toBe(STORE_FORMAT);

  standby!.child.kill('SIGCONT');
  await stop(today!);
  const callsToSlack = slack.world.calls.length;
  expect([await standby!.ended, standby!.out()]).toEqual([1, expect.stringContaining('upgrade this Bascule')]);
  expect(slack.world.calls.slice(callsToSlack)).toEqual([]);

  const restarted = startOld();
  expect([await restarted.ended, restarted.out()]).toEqual([
    1,
    expect.stringContaining('start the newer Bascule again'),
  ]);
  await says(startNew(), READY_LINES.connected);
}, 300_000);

test('among bots that share the clusters, a new one waits until no 0.14.0 has any', async () => {
  const { format, startOld, startNew } = await openSite({ spread: true });
  const member = await says(startOld(), READY_LINES.connected);
  const today = await says(startNew(), READY_LINES.standby);
  expect(await format()).toBe(8);
  await stop(member);
  await says(today, READY_LINES.connected);
  expect(await format()).toBe(STORE_FORMAT);
}, 300_000);
