import { expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { isReminderDue } from '../../../../src/incidents/notifying/reminders.ts';
import { failover, T } from '../failover/failover-samples.ts';
import { openStorageAlerting } from '../storage-alerting.ts';

test('reminders count from when it became critical, and stop when it no longer is', async () => {
  const { alerting, news } = await openStorageAlerting();
  const disk = (percent: number, severity: News['severity']) =>
    news({ kind: 'disk-full', severity, parts: percent > 95 ? ['95 %'] : [], text: `Disk ${percent} % full` });
  await alerting.hears(disk(91, 'warning'));
  await alerting.passes(3 * 24 * 60);
  await alerting.hears(disk(100, 'critical'));
  await alerting.passes(15);
  const [{ id } = { id: '' }] = await alerting.open();
  const reminder = await alerting.store.message(`incident/${id}/web:alerts/reminder/1`);
  expect(reminder?.card.title).toBe('STILL OPEN after 15 min: Disk 100 % full');
  await alerting.hears(disk(91, 'warning'));
  await alerting.passes(45);
  expect(await alerting.incidents.get(id)).toMatchObject({ state: 'open', reminders: 1 });
});

test('reminders wait for 15 minutes, an hour and four, and end there', () => {
  const due = (incident: Incident, minutes: number) => isReminderDue(incident, T * 1000 + minutes * 60_000);
  expect([14, 15].map((minutes) => due(failover, minutes))).toEqual([false, true]);
  expect(due({ ...failover, heldFor: 'silenced' }, 60)).toBe(false);
  expect(due({ ...failover, acknowledged: { by: 'x', at: 0 } }, 60)).toBe(false);
  expect(due({ ...failover, severity: 'error' }, 60)).toBe(false);
  expect(due({ ...failover, reminders: 3, remindedAt: T * 1000 }, 6000)).toBe(false);
});
