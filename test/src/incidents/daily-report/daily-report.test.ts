import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { HOUR, news, open } from '../news-world.ts';

test('the first daily report counts from the first day on', async () => {
  const { world, take, tick, lost, back } = await open();
  await tick();
  await take(lost());
  await take(back());
  world.clock.passes(25 * HOUR);
  await tick();
  await world.oscar.reads('Daily report, cluster off: state UNKNOWN', 'Resolved: ovh2 is back');
});

test('the daily report says ok, failed and missing, once a day, also after a restart', async () => {
  const { world, take, tick, cards } = await open();
  await take(
    news({
      kind: 'backup-succeeded',
      severity: 'info',
      phase: 'note',
      guests: [
        { vmid: 103, result: 'ok' },
        { vmid: 110, result: 'ok' },
      ],
      text: 'Backup OK: 103, 110',
    }),
    news({
      kind: 'backup-not-covered',
      severity: 'warning',
      incident: 'coverage',
      guests: [{ vmid: 120 }],
      text: 'No backup job: 120',
    }),
    news({ guests: [{ vmid: 117, name: 'wiki', result: 'failed', error: 'no space' }] }),
  );
  await tick();
  world.clock.passes(25 * HOUR);
  await tick();
  await world.oscar.reads(
    'Daily report, cluster off: 2 open problems',
    'Backups: 2 guests OK, 1 failed (117 wiki), 1 without a backup job (120)',
  );
  await world.restart();
  await tick();
  expect(cards().filter((text) => text.includes('Daily report'))).toHaveLength(1);
});

test('a daily report that was missed while the bot was away waits until it has looked', async () => {
  const { world, take, tick, cards } = await open();
  await tick();
  await world.restart(() => world.clock.passes(25 * HOUR));
  await tick();
  expect(cards()).toEqual([expect.stringContaining('NOT monitored for 1 d 1 h')]);
  const guests = [{ vmid: 103, result: 'ok' }];
  await take(news({ kind: 'backup-succeeded', severity: 'info', phase: 'note', guests, text: 'Backup OK: 103' }));
  await take();
  await tick();
  await world.oscar.reads('Daily report, cluster off', 'Backups: 1 guest OK');
});

test('a channel with digest: false gets no daily report', async () => {
  const { world, tick, cards } = await open({ alerts: [{ slack: OPS, digest: false }] });
  await tick();
  world.clock.passes(25 * HOUR);
  await tick();
  expect(cards()).toEqual([]);
});
