import { afterEach, expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { at, back, cards, close, failover, HOUR, lost, MINUTE, news, open, take, tick, world } from './news-world.ts';

afterEach(close);

/** Quiet since an hour, or from `from` on, for two hours more. */
const openQuiet = (more: Record<string, unknown> = {}, from = -HOUR) => {
  const now = Date.now() + 3 * MINUTE;
  const time = (ms: number) =>
    new Intl.DateTimeFormat('en-GB', { timeZone: 'Europe/Paris', hour: '2-digit', minute: '2-digit' }).format(ms);
  const quiet = { from: time(now + from), to: time(now + 2 * HOUR) };
  // No daily report: its hour may come while time passes.
  return open({ alerts: [{ slack: OPS, quiet, digest: false, ...more }] });
};

test('quiet hours hold back all but what may break through, and tell at their end what is still open', async () => {
  await openQuiet();
  await take(lost(), news({}));
  world.clock.passes(20 * MINUTE);
  await tick();
  expect(cards()).toEqual([]);
  await take(news({ phase: 'ends', kind: 'backup-recent', severity: 'info', text: 'Backup OK again: 117 wiki' }));
  world.clock.passes(2 * HOUR);
  await tick();
  await world.oscar.seesAlert('node-lost', 'ovh2');
  expect(cards().join()).not.toContain('Backup');
});

test('a critical is not reminded of in the moment it is told, be it after quiet hours or after Slack was away', async () => {
  await openQuiet();
  await take(lost());
  world.clock.passes(2 * HOUR);
  for (let n = 0; n < 3; n += 1) await tick();
  expect(cards()).toEqual([expect.stringContaining(`${NODE_UNREACHABLE}: ovh2`)]);
  world.clock.passes(16 * MINUTE);
  await tick();
  await world.oscar.reads('STILL OPEN', `${NODE_UNREACHABLE}: ovh2`);
  await world.close();

  await open({ alerts: [{ slack: OPS, digest: false }] });
  world.slack.failNext(
    '*',
    ...Array.from({ length: 5000 }, () => ({ kind: 'http', status: 503, stored: false }) as const),
  );
  await world.bot.incidents.take('off', [lost()]);
  world.clock.passes(16 * MINUTE);
  await world.bot.incidents.tick();
  world.slack.heals();
  await world.oscar.seesAlert('node-lost', 'ovh2');
  await tick();
  expect(cards()).toHaveLength(1);
  world.clock.passes(16 * MINUTE);
  await tick();
  await world.oscar.reads('STILL OPEN after 32 min', `${NODE_UNREACHABLE}: ovh2`);
});

test('where only criticals go, a node that is lost a minute after it fell silent is called again with the others', async () => {
  await open({ alerts: [{ slack: OPS }, { slack: 'C000CRIT', severity: 'critical' }] });
  world.slack.channel('C000CRIT');
  await take(lost({ severity: 'warning' }));
  world.clock.passes(MINUTE);
  await take(lost({ phase: 'goes-on', text: `${NODE_UNREACHABLE}: ovh2, for 1 min` }));
  world.clock.passes(15 * MINUTE);
  await tick();
  const calls = world.slack.messages('C000CRIT').map((one) => world.slack.visibleText(one));
  expect(calls.filter((text) => text.includes('STILL OPEN'))).toHaveLength(1);
});

test('a critical that is over when quiet hours end is told once, with what it cost, and calls nobody', async () => {
  await openQuiet({ mentions: ['U0ONCALL1'] });
  const stillDown = [{ vmid: 117, name: 'wiki' }];
  await take(lost({ facts: { stillDown } }), failover(103, 'robotoff', { endedAt: at() + 123 }));
  world.clock.passes(HOUR);
  await take(back());
  await tick();
  expect(cards()).toEqual([]);
  world.clock.passes(HOUR + MINUTE);
  await tick();
  await world.oscar.reads(
    'Resolved: ovh2 is back after its failover',
    '103 robotoff lost up to 3 min 46 s of changes',
    'Was down, not managed by HA: 117 wiki',
    '103 robotoff was down at most 2 min 3 s',
    'Open from',
  );
  await world.restart();
  await tick();
  expect(cards()).toHaveLength(1);
  expect(JSON.stringify(world.slack.messages(OPS))).not.toContain('U0ONCALL1');
});

test('one that was told before quiet hours began ends in its own message alone', async () => {
  await openQuiet({}, HOUR);
  await take(lost());
  world.clock.passes(HOUR + 2 * MINUTE);
  await take(back());
  world.clock.passes(HOUR);
  await tick();
  await world.oscar.reads('Resolved: ovh2 is back', 'Open from');
  expect(cards().filter((text) => text.includes('Open from'))).toHaveLength(1);
});

test('a night of many such criticals is one card', async () => {
  await openQuiet();
  const quorum = { incident: 'quorum', node: undefined };
  await take(lost(), failover(103, 'robotoff', { endedAt: at() + 123 }), news({}));
  await take(lost({ ...quorum, kind: 'quorum-lost', text: 'Quorum LOST on cluster off: nothing can be changed' }));
  await take(
    back({ ...quorum, kind: 'quorum-restored', text: 'Cluster off has quorum again, after 5 min 3 s' }),
    back(),
  );
  await take(news({ phase: 'ends', kind: 'backup-recent', severity: 'info', text: 'Backup OK again: 117 wiki' }));
  world.clock.passes(2 * HOUR + MINUTE);
  await tick();
  await world.oscar.reads(
    'Resolved: 2 critical alerts during quiet hours',
    ': ovh2 is back after its failover',
    '103 robotoff was down at most 2 min 3 s, lost up to 3 min 46 s of changes',
    ': Cluster off has quorum again, after 5 min 3 s',
  );
  expect(cards()).toHaveLength(1);
});
