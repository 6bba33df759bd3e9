import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { createSlack } from '../../../adapters/slack/index.ts';
import { worded } from '../../../src/core/alerts/advice.ts';
import { DAY, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { scriptedDesk } from '../../contract/scripted-receiver.ts';
import { OPS, openWorld, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';

const ALERTS = 'C000DEV';
const containing = (text: string) => expect.stringContaining(text);

async function openSite(options: WorldOptions = {}) {
  const outside = { beats: 0, pages: [] as string[] };
  const server = createServer(async (request, response) => {
    if (request.url === '/beat') outside.beats++;
    else outside.pages.push(Buffer.concat(await request.toArray()).toString());
    response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const config = { deadMan: { url: `${base}/beat` }, pagers: { phone: { url: `${base}/page`, service: 'webhook' } } };
  const world = await openWorld({ watch: true, automations: [], config, ...options });
  onTestFinished(async () => {
    await world.close();
    server.close().closeAllConnections();
  });
  const { slack, clock, tasks } = world;
  const passes = (seconds: number) => {
    clock.passes(toMs(seconds));
    tasks.passes(toMs(seconds));
  };
  return {
    world,
    outside,
    passes,
    textsIn: (id: string) => slack.world.messages.filter(({ channel }) => channel === id).map(slack.visibleText),
    /** Resolves the severity and title of each open alert about the bot. */
    async checks(after = 0) {
      passes(after);
      await world.bot.selfMonitor.pass();
      const open = await world.store.incidents({ states: ['open'] });
      const own = open.filter(({ kind }) => kind === 'bot-trouble');
      return own.map(({ severity, news }) => `${severity}: ${news.at(-1)?.text.split('\n')[0]}`).sort();
    },
    fails: () =>
      world.bot.incidents.take('off', [
        {
          kind: 'service-error',
          severity: 'error',
          cluster: 'off',
          incident: 'x',
          phase: 'opens',
          ...worded('wiki is broken'),
        },
      ]),
  };
}

test('an archived alert channel is reported elsewhere and stops the heartbeat, and its alerts arrive days later', async () => {
  const cluster = { channels: [OPS], alerts: [{ slack: ALERTS }], watch: { enabled: false } };
  const { world, outside, checks, fails, textsIn } = await openSite({ cluster });
  expect(await checks()).toEqual([]);
  world.slack.world.rules.set(ALERTS, { refuses: 'is_archived' });
  expect(await checks(15 * MINUTE)).toEqual([`critical: Bascule CANNOT POST in Slack channel ${ALERTS}`]);
  await world.oscar.reads('CANNOT POST', 'is archived', 'Next: unarchive it');
  await expect.poll(() => outside.pages).toEqual([containing('CANNOT POST')]);

  await fails();
  const { beats } = outside;
  await checks(2 * DAY);
  const tries = () => world.slack.calls('chat.postMessage').filter(({ args }) => /wiki/.test(String(args.text))).length;
  const before = tries();
  await expect.poll(tries).toBeGreaterThan(before + 3);
  expect(outside.beats).toBe(beats);
  expect(textsIn(OPS)).toHaveLength(1);

  await world.restart(() => void world.slack.world.rules.delete(ALERTS));
  await expect.poll(() => textsIn(ALERTS)).toContainEqual(containing('wiki is broken'));
  expect(await checks()).toEqual([]);
  await world.oscar.reads('Resolved: Bascule can post');
  await expect.poll(() => outside.beats).toBeGreaterThan(beats);
});

test('alerts that a channel refuses go to the other alert channel, and when both refuse, the admin hears of it', async () => {
  const { world, checks, fails, passes, textsIn } = await openSite({
    cluster: { alerts: [{ slack: ALERTS }, { slack: OPS, severity: 'critical' }] },
  });
  world.slack.world.rules.set(ALERTS, { refuses: 'restricted_action' });
  await fails();
  await expect.poll(() => checks()).toEqual([containing('error: Bascule CANNOT POST')]);
  passes(10 * MINUTE);
  await world.oscar.reads('wiki is broken');
  world.slack.world.rules.set(OPS, { refuses: 'not_in_channel' });
  await checks();
  await expect.poll(() => textsIn('DU000ALICE')).toContainEqual(containing('/invite'));
});

test('a revoked chat token pages once and names the token, while an outage is no alert', async () => {
  const { world, checks, outside } = await openSite();
  world.slack.failNext('auth.test', { kind: 'http', status: 503, stored: false });
  expect(await checks()).toEqual([]);
  world.slack.failNext('auth.test', { kind: 'error', error: 'token_revoked' });
  expect(await checks()).toEqual(['critical: Slack REFUSES the token of Bascule']);
  await expect.poll(() => outside.pages).toEqual([containing('install the app again')]);
  expect(await checks()).toEqual([]);
});

test('in Discord, a lost permission is reported if it stops posts', async () => {
  const discord = await startDiscord();
  onTestFinished(() => discord.stop());
  const { checks } = await openSite({ discord });
  discord.deny('ops', 'CreatePublicThreads', 'ReadMessageHistory');
  expect(await checks()).toEqual([]);
  discord.deny('ops', 'SendMessages');
  expect(await checks(15 * MINUTE)).toEqual([containing('warning: Bascule CANNOT POST in Discord channel')]);
});

test('a second copy in Slack is reported while it lasts, but a short overlap is not', async () => {
  const { world, checks } = await openSite();
  const { botToken, appToken, apiUrl, sockets } = world.slack;
  const other = createSlack({ botToken, appToken, apiUrl, root: '/pve', log: () => undefined });
  onTestFinished(() => other.stop());
  await world.restart(() => other.start(scriptedDesk()));
  expect(await checks()).toEqual([]);
  expect(await checks(4 * MINUTE)).toEqual(['error: A second copy of Bascule may be running']);
  await other.stop();
  await expect.poll(() => sockets.connections.length).toBe(2);
  expect(await checks()).toEqual([]);
});

test('tokens are reported before they expire, and one that has expired is not blamed on the power', async () => {
  const { world, checks, passes } = await openSite({ backupServer: true });
  const token = world.simulator.world.state.tokens.get('bascule@pve!operate')!;
  token.expire = Math.floor(toSeconds(world.clock.now())) + 15 * DAY;
  world.backupServer.access.expire = token.expire;
  expect(await checks()).toEqual([]);
  expect(await checks(2 * DAY)).toEqual([
    expect.stringMatching(/^warning: API token EXPIRES on .*: backup server vault$/),
    expect.stringMatching(/^warning: API token EXPIRES on .*: cluster off$/),
  ]);
  world.backupServer.access.expire = undefined;
  expect(await checks(12 * DAY)).toEqual([containing('error: API token EXPIRES')]);
  expect(await checks(2 * DAY)).toHaveLength(1);
  for (let poll = 0; poll < 5; poll++) {
    passes(50);
    await world.polls();
  }
  expect(await world.oscar.reads('API token REFUSED by cluster off', 'has not expired')).not.toContain('power');
});

test('a changed certificate is named in the title, with its whole fingerprint', async () => {
  const { world, checks, passes } = await openSite({ cluster: { fingerprints: ['AB'.repeat(32)] } });
  for (let poll = 0; poll < 5; poll++) {
    passes(50);
    await world.polls();
  }
  await world.oscar.reads('Certificate CHANGED: cluster off', world.simulator.fingerprint, 'bascule init');
  expect(await checks()).toEqual([]);
});

test('the last message reaches chat and pager, and is not posted again after a restart', async () => {
  const { world, outside, textsIn } = await openSite();
  const fault = { why: 'database or disk is full', next: 'free some space' };
  world.clock.stands();
  world.bot.halt();
  await world.bot.postLastMessage(fault);
  expect(outside.pages).toEqual([containing('disk is full')]);
  await world.restart();
  await world.bot.postLastMessage(fault);
  expect(textsIn(OPS)).toEqual([containing('Bascule STOPPED: it cannot write its store')]);
});
