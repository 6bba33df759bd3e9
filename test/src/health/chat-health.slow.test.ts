import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../src/core/basics/time-units.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { containing, openSite } from './self-monitored-site.ts';

const ALERTS = 'C000DEV';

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
  const discord = await openDiscord();
  const { checks } = await openSite({ discord });
  discord.deny('ops', 'CreatePublicThreads', 'ReadMessageHistory');
  expect(await checks()).toEqual([]);
  discord.deny('ops', 'SendMessages');
  expect(await checks(15 * MINUTE)).toEqual([containing('warning: Bascule CANNOT POST in Discord channel')]);
});
