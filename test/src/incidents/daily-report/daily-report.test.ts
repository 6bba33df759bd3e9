import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { HOUR, news, open } from '../news-world.ts';

function backedUp(...vmids: number[]) {
  const guests = vmids.map((vmid) => ({ vmid, result: 'ok' }));
  return news({ kind: 'backup-succeeded', severity: 'info', phase: 'note', guests, text: 'Backup OK' });
}

test('the first daily report counts from the first day on', async () => {
  const { world, take, tick, lost, back } = await open();
  await tick();
  await take(lost());
  await take(back());
  await tick(25 * HOUR);
  await world.oscar.reads('Daily report, cluster off: state UNKNOWN', 'Resolved: ovh2 is back');
});

test('the daily report lists open problems and successful, failed and missing backups, once despite a restart', async () => {
  const { world, take, tick, cards } = await open();
  const noJob = { kind: 'backup-not-covered', severity: 'warning', incident: 'coverage' } as const;
  await take(
    backedUp(103, 110),
    news({ ...noJob, guests: [{ vmid: 120 }], text: 'No backup job: 120' }),
    news({ guests: [{ vmid: 117, name: 'wiki', result: 'failed', error: 'no space' }] }),
  );
  await tick();
  await tick(25 * HOUR);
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
  await take(backedUp(103));
  await take();
  await tick();
  await world.oscar.reads('Daily report, cluster off', 'Backups: 1 guest OK');
});

test('a channel with digest: false gets no daily report', async () => {
  const { tick, cards } = await open({ alerts: [{ slack: OPS, digest: false }] });
  await tick();
  await tick(25 * HOUR);
  expect(cards()).toEqual([]);
});
