import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { openStorageAlerting } from '../storage-alerting.ts';

/** test/integration/alerts/every-kind.slow.test.ts holds these rules against all kinds. */

test('a snooze covers only what was on the card, and the reminders begin anew', async () => {
  const { alerting, disks } = await openStorageAlerting();
  await alerting.hears(disks(1));
  for (const minutes of [15, 45, 180]) await alerting.passes(minutes);
  const [{ id, reminders } = { id: '', reminders: 0 }] = await alerting.open();
  expect(reminders).toBe(3);
  await alerting.incidents.snooze(id, 'oscar', (alerting.seconds() + 8 * 3600) * 1000, '');
  await alerting.passes(1);
  alerting.told();
  await alerting.hears(disks(2));
  expect(alerting.told().phone).toEqual([`NEW: Ceph: 2 disks DOWN\nDetails: alert ${id}`]);
  await alerting.passes(15);
  expect(await alerting.incidents.get(id)).toMatchObject({ reminders: 4 });
});

test('a warning beside a critical trouble that somebody has taken up is posted, and wakes nobody', async () => {
  const { alerting, news, disks } = await openStorageAlerting();
  await alerting.hears(disks(1));
  await alerting.acknowledges();
  await alerting.passes(1);
  alerting.told();
  await alerting.hears(news({ kind: 'storage-full', severity: 'warning', text: 'And it is almost full' }));
  expect(alerting.told()).toEqual({ chat: [expect.stringContaining('almost full')], phone: [] });
  expect((await alerting.open())[0]?.acknowledged).toBeDefined();
});

test('a part that comes and goes is told once', async () => {
  const { alerting, disks } = await openStorageAlerting();
  await alerting.hears(disks(1));
  alerting.told();
  for (const down of [2, 1, 2, 1, 2]) {
    await alerting.passes(2);
    await alerting.hears(disks(down));
  }
  expect(alerting.told().chat).toHaveLength(1);
});

test('what is new in quiet hours is told at their end, unless it is over by then', async () => {
  const { alerting, news, disks } = await openStorageAlerting({
    alerts: [{ web: 'alerts', quiet: { from: '02:00', to: '07:00' } }],
  });
  const warning = { severity: 'warning' } as const;
  await alerting.hears(disks(1, warning), disks(1, { ...warning, incident: 'ceph/other' }));
  await alerting.passes(90);
  alerting.told();
  await alerting.hears(disks(2, warning), disks(3, { ...warning, incident: 'ceph/other' }));
  await alerting.hears(news({ phase: 'ends', incident: 'ceph/other', text: 'Ceph is OK again' }));
  expect(alerting.told().chat).toEqual([]);
  await alerting.passes(300);
  expect(alerting.told().chat).toEqual([expect.stringContaining('NEW: Ceph: 2 disks DOWN')]);
});

test('what only happened is closed after a day, and is not called resolved', async () => {
  const { alerting, news } = await openStorageAlerting();
  await alerting.hears(news({ kind: 'system-mail', phase: 'opens', incident: 'mail/1', text: 'Mail from ovh1' }));
  const [open] = await alerting.open();
  await alerting.passes(24 * 60);
  const card = await alerting.incidents.card(await alerting.incidents.get(open!.id));
  expect(card).toMatchObject({ title: 'Closed after a day: Mail from ovh1', tone: 'plain' });
});

test('a disk that dies on another node just as the first returns is told', async () => {
  const { alerting, news } = await openStorageAlerting();
  const ofCeph = { startedAt: alerting.seconds(), facts: { system: 'ceph', subject: 'Ceph' } };
  const down = (disk: string, node: string) =>
    news({ ...ofCeph, node, parts: [disk], text: `Ceph: 1 of 9 disks DOWN\nDown: ${disk} on ${node}.` });
  await alerting.hears({ ...down('osd.4', 'ovh2'), phase: 'opens' });
  await alerting.passes(2);
  await alerting.hears(down('osd.7', 'ovh3'));
  expect(alerting.told().phone).toHaveLength(2);
});

test('an alert that an earlier release stored is not posted again when its advice gets an id', async () => {
  const withAdvice = (id: string) => news({ advice: { id, says: `${id} it.`, needs: [] } });
  const { alerting, news } = await openStorageAlerting();
  await alerting.hears({ ...withAdvice('check'), phase: 'opens' });
  const [alert] = await alerting.open();
  const onlyText = alert!.news.map(({ title: _, lines: __, advice: ___, ...stored }) => stored as News);
  await alerting.store.saveIncident({ ...alert!, news: onlyText });
  await alerting.passes(1);
  alerting.told();
  await alerting.hears(withAdvice('inspect'));
  expect(alerting.told().chat).toEqual([]);
  await alerting.hears(withAdvice('replace'));
  expect(alerting.told().chat).toEqual([expect.stringContaining('replace it.')]);
});

test('an acknowledged alert that gets worse is posted again, even in the same words', async () => {
  const { alerting, disks } = await openStorageAlerting();
  await alerting.hears(disks(1, { severity: 'warning' }));
  await alerting.acknowledges();
  await alerting.passes(1);
  await alerting.hears(disks(1));
  expect(alerting.told().chat.at(-1)).toContain('WORSE: Ceph');
});

test('after two changes in a day, further ones are collected in one message', async () => {
  const { alerting, disks } = await openStorageAlerting();
  for (const down of [1, 2, 3, 4, 5]) await alerting.hears(disks(down));
  expect(alerting.told().chat).toHaveLength(3);
  await alerting.passes(1);
  expect(alerting.told().chat).toHaveLength(1);
});
