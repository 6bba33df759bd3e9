import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { HOUR, MINUTE, news, openQuiet } from '../news-world.ts';

test('a critical that is over when quiet hours end is told once, with what it cost, and calls nobody', async () => {
  const { world, take, tick, lost, at, failover, back, cards } = await openQuiet({ mentions: ['U0ONCALL1'] });
  const stillDown = [{ vmid: 117, name: 'wiki' }];
  await take(lost({ facts: { stillDown } }), failover(103, 'robotoff', { endedAt: at() + 123 }));
  world.clock.passes(HOUR);
  await take(back());
  await tick();
  expect(cards()).toEqual([]);
  await tick(HOUR + MINUTE);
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
  const { world, take, tick, lost, back, cards } = await openQuiet({}, HOUR);
  await take(lost());
  world.clock.passes(HOUR + 2 * MINUTE);
  await take(back());
  await tick(HOUR);
  await world.oscar.reads('Resolved: ovh2 is back', 'Open from');
  expect(cards().filter((text) => text.includes('Open from'))).toHaveLength(1);
});

test('a night of many such criticals is one card', async () => {
  const { world, take, tick, lost, at, failover, back, cards } = await openQuiet();
  const quorum = { incident: 'quorum', node: undefined };
  await take(lost(), failover(103, 'robotoff', { endedAt: at() + 123 }), news({}));
  await take(lost({ ...quorum, kind: 'quorum-lost', text: 'Quorum LOST on cluster off: nothing can be changed' }));
  await take(
    back({ ...quorum, kind: 'quorum-restored', text: 'Cluster off has quorum again, after 5 min 3 s' }),
    back(),
  );
  await take(news({ phase: 'ends', kind: 'backup-recent', severity: 'info', text: 'Backup OK again: 117 wiki' }));
  await tick(2 * HOUR + MINUTE);
  await world.oscar.reads(
    'Resolved: 2 critical alerts during quiet hours',
    ': ovh2 is back after its failover',
    '103 robotoff was down at most 2 min 3 s, lost up to 3 min 46 s of changes',
    ': Cluster off has quorum again, after 5 min 3 s',
  );
  expect(cards()).toHaveLength(1);
});
