import { afterEach, expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { openIncident } from '../../../../src/incidents/grouping/grouping.ts';
import { startGuestOffer } from '../../../../src/monitoring/detectors/start-offer.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { type Alerting, openAlerting } from '../alerts-without-chat.ts';

/** When a change of an open alert notifies again. test/integration/alerts/every-kind.slow.test.ts holds the rules against all kinds. */

let alerting: Alerting;
afterEach(() => alerting.close());

const news = (more: Partial<News>): News =>
  withWording({
    kind: 'ceph-health',
    severity: 'critical',
    cluster: 'off',
    incident: 'ceph',
    phase: 'goes-on',
    at: alerting.seconds(),
    text: 'Ceph: disks DOWN',
    ...more,
  });
const disks = (down: number, more: Partial<News> = {}) =>
  news({ parts: Array.from({ length: down }, (_, n) => `osd.${n}`), text: `Ceph: ${down} disks DOWN`, ...more });
const full = (node: string, storage: string) =>
  news({
    kind: 'storage-full',
    phase: 'opens',
    incident: `storage/${node}/${storage}`,
    node,
    text: `Storage FULL: ${storage} on ${node}`,
    facts: { storage },
  });

test('a storage of the same name that fills on another node a minute later has a card of its own', async () => {
  alerting = await openAlerting();
  await alerting.hears(full('ovh1', 'local'));
  await alerting.passes(1);
  await alerting.hears(full('ovh2', 'local'));
  expect(alerting.told().phone).toEqual([expect.stringContaining('ovh1'), expect.stringContaining('ovh2')]);
  expect(await alerting.open()).toHaveLength(2);
});

test('forty troubles without a known cause are three cards, and each of them is told', async () => {
  alerting = await openAlerting();
  for (let n = 1; n <= 40; n += 1) {
    await alerting.hears({ ...full(`node${n}`, 'local'), severity: 'warning' });
    await alerting.passes(0.5);
  }
  await alerting.passes(60);
  const open = await alerting.open();
  expect(open).toHaveLength(3);
  expect(alerting.told().chat.length).toBeLessThanOrEqual(12);
  const told = open.flatMap(({ key, escalations = [] }) => [key, ...escalations.flatMap(({ members }) => members)]);
  expect(new Set(told).size).toBe(40);
});

test('a snooze covers only what was on the card, and the reminders begin anew', async () => {
  alerting = await openAlerting();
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
  alerting = await openAlerting();
  await alerting.hears(disks(1));
  await alerting.acknowledges();
  await alerting.passes(1);
  alerting.told();
  await alerting.hears(news({ kind: 'storage-full', severity: 'warning', text: 'And it is almost full' }));
  expect(alerting.told()).toEqual({ chat: [expect.stringContaining('almost full')], phone: [] });
  expect((await alerting.open())[0]?.acknowledged).toBeDefined();
});

test('a part that comes and goes is told once', async () => {
  alerting = await openAlerting();
  await alerting.hears(disks(1));
  alerting.told();
  for (const down of [2, 1, 2, 1, 2]) {
    await alerting.passes(2);
    await alerting.hears(disks(down));
  }
  expect(alerting.told().chat).toHaveLength(1);
});

test('what is new in quiet hours is told at their end, unless it is over by then', async () => {
  alerting = await openAlerting({ alerts: [{ web: 'alerts', quiet: { from: '02:00', to: '07:00' } }] });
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

test('PagerDuty gets a new incident for a change, since it wakes nobody twice for one, and none is left open', async () => {
  alerting = await openAlerting({ fields: { routing_key: 'k' } });
  await alerting.hears(disks(1));
  await alerting.acknowledges();
  await alerting.passes(1);
  await alerting.hears(disks(2));
  await alerting.hears(news({ phase: 'ends', text: 'Ceph is OK again' }));
  expect(
    alerting.pages.map(
      (page) => `${page['event_action']} ${String(page['dedup_key']).replace(/^\w+\/\w+\/\w+/, 'alert')}`,
    ),
  ).toEqual(['trigger alert', 'acknowledge alert', 'trigger alert/1', 'resolve alert', 'resolve alert/1']);
});

test('what only happened is closed after a day, and is not called resolved', async () => {
  alerting = await openAlerting();
  await alerting.hears(news({ kind: 'system-mail', phase: 'opens', incident: 'mail/1', text: 'Mail from ovh1' }));
  const [open] = await alerting.open();
  await alerting.passes(24 * 60);
  const card = await alerting.incidents.card(await alerting.incidents.get(open!.id));
  expect(card).toMatchObject({ title: 'Closed after a day: Mail from ovh1', tone: 'plain' });
});

test('reminders count from when it became critical, and stop when it no longer is', async () => {
  alerting = await openAlerting();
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

test('a disk that dies on another node just as the first returns is told', async () => {
  alerting = await openAlerting();
  const ofCeph = { startedAt: alerting.seconds(), facts: { system: 'ceph', subject: 'Ceph' } };
  const down = (disk: string, node: string) =>
    news({ ...ofCeph, node, parts: [disk], text: `Ceph: 1 of 9 disks DOWN\nDown: ${disk} on ${node}.` });
  await alerting.hears({ ...down('osd.4', 'ovh2'), phase: 'opens' });
  await alerting.passes(2);
  await alerting.hears(down('osd.7', 'ovh3'));
  expect(alerting.told().phone).toHaveLength(2);
});

test.each(['s-1', 's-3'])(
  'when the sync %s of a storm fails for a new reason, the message names that job',
  async (job) => {
    alerting = await openAlerting();
    const sync = (jobId: string, reason: string, more: Partial<News> = {}) =>
      news({
        kind: 'backup-sync-failed',
        severity: 'error',
        phase: 'opens',
        incident: `sync/${jobId}`,
        jobId,
        cause: 'unreachable',
        text: `Sync FAILED: datastore main to offsite\n${reason}`,
        facts: { datastore: 'main', reason },
        ...more,
      });
    await alerting.hears(...['s-1', 's-2', 's-3'].map((id) => sync(id, 'No route to host')));
    await alerting.passes(60);
    alerting.told();
    await alerting.hears(sync(job, 'Permission denied', { phase: 'goes-on', cause: 'denied', parts: ['denied'] }));
    expect(alerting.told().chat).toEqual([
      expect.stringContaining(`NEW: Sync FAILED: datastore main to offsite\nJob: ${job}\nPermission denied\n`),
    ]);
  },
);

test('an alert that an earlier release stored is not posted again when its advice gets an id', async () => {
  const withAdvice = (id: string) => news({ advice: { id, says: `${id} it.`, needs: [] } });
  alerting = await openAlerting();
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

test('an escalation offers to start only the guest that it names', async () => {
  alerting = await openAlerting();
  const down = (vmid: number) =>
    news({ kind: 'guest-down', phase: 'opens', incident: `guest/${vmid}`, offers: [startGuestOffer({ vmid })] });
  const incident = { ...openIncident([], down(100), 0), news: [down(100), down(222)] };
  const isStart = (command: string) => command.endsWith('start');
  const offers = incidentOffers(incident, { now: 0 }, isStart, undefined, { members: ['guest/222'] } as never);
  expect(offers.map(({ label }) => label)).toEqual(['Start 222']);
});
