import { afterEach, expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { incidentOffers } from '../../../../src/incidents/cards/buttons.ts';
import { openIncident } from '../../../../src/incidents/grouping/grouping.ts';
import { startGuestOffer } from '../../../../src/monitoring/detectors/start-offer.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { type Night, openNight } from '../alerts-without-chat.ts';

/** When a change of an open alert notifies again. test/integration/alerts/every-kind.slow.test.ts holds the rules against all kinds. */

let night: Night;
afterEach(() => night.close());

const news = (more: Partial<News>): News =>
  withWording({
    kind: 'ceph-health',
    severity: 'critical',
    cluster: 'off',
    incident: 'ceph',
    phase: 'goes-on',
    at: night.seconds(),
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
  night = await openNight();
  await night.hears(full('ovh1', 'local'));
  await night.passes(1);
  await night.hears(full('ovh2', 'local'));
  expect(night.told().phone).toEqual([expect.stringContaining('ovh1'), expect.stringContaining('ovh2')]);
  expect(await night.open()).toHaveLength(2);
});

test('forty troubles without a known cause are three cards, and each of them is told', async () => {
  night = await openNight();
  for (let n = 1; n <= 40; n += 1) {
    await night.hears({ ...full(`node${n}`, 'local'), severity: 'warning' });
    await night.passes(0.5);
  }
  await night.passes(60);
  const open = await night.open();
  expect(open).toHaveLength(3);
  expect(night.told().chat.length).toBeLessThanOrEqual(12);
  const told = open.flatMap(({ key, escalations = [] }) => [key, ...escalations.flatMap(({ members }) => members)]);
  expect(new Set(told).size).toBe(40);
});

test('a snooze covers only what was on the card, and the reminders begin anew', async () => {
  night = await openNight();
  await night.hears(disks(1));
  for (const minutes of [15, 45, 180]) await night.passes(minutes);
  const [{ id, reminders } = { id: '', reminders: 0 }] = await night.open();
  expect(reminders).toBe(3);
  await night.incidents.snooze(id, 'oscar', (night.seconds() + 8 * 3600) * 1000, '');
  await night.passes(1);
  night.told();
  await night.hears(disks(2));
  expect(night.told().phone).toEqual([`NEW: Ceph: 2 disks DOWN\nDetails: alert ${id}`]);
  await night.passes(15);
  expect(await night.incidents.get(id)).toMatchObject({ reminders: 4 });
});

test('a warning beside a critical trouble that somebody has taken up is posted, and wakes nobody', async () => {
  night = await openNight();
  await night.hears(disks(1));
  await night.acknowledges();
  await night.passes(1);
  night.told();
  await night.hears(news({ kind: 'storage-full', severity: 'warning', text: 'And it is almost full' }));
  expect(night.told()).toEqual({ chat: [expect.stringContaining('almost full')], phone: [] });
  expect((await night.open())[0]?.acknowledged).toBeDefined();
});

test('a part that comes and goes is told once', async () => {
  night = await openNight();
  await night.hears(disks(1));
  night.told();
  for (const down of [2, 1, 2, 1, 2]) {
    await night.passes(2);
    await night.hears(disks(down));
  }
  expect(night.told().chat).toHaveLength(1);
});

test('what is new in quiet hours is told at their end, unless it is over by then', async () => {
  night = await openNight({ alerts: [{ web: 'alerts', quiet: { from: '02:00', to: '07:00' } }] });
  const warning = { severity: 'warning' } as const;
  await night.hears(disks(1, warning), disks(1, { ...warning, incident: 'ceph/other' }));
  await night.passes(90);
  night.told();
  await night.hears(disks(2, warning), disks(3, { ...warning, incident: 'ceph/other' }));
  await night.hears(news({ phase: 'ends', incident: 'ceph/other', text: 'Ceph is OK again' }));
  expect(night.told().chat).toEqual([]);
  await night.passes(300);
  expect(night.told().chat).toEqual([expect.stringContaining('NEW: Ceph: 2 disks DOWN')]);
});

test('PagerDuty gets a new incident for a change, since it wakes nobody twice for one, and none is left open', async () => {
  night = await openNight({ fields: { routing_key: 'k' } });
  await night.hears(disks(1));
  await night.acknowledges();
  await night.passes(1);
  await night.hears(disks(2));
  await night.hears(news({ phase: 'ends', text: 'Ceph is OK again' }));
  expect(
    night.pages.map(
      (page) => `${page['event_action']} ${String(page['dedup_key']).replace(/^\w+\/\w+\/\w+/, 'alert')}`,
    ),
  ).toEqual(['trigger alert', 'acknowledge alert', 'trigger alert/1', 'resolve alert', 'resolve alert/1']);
});

test('what only happened is closed after a day, and is not called resolved', async () => {
  night = await openNight();
  await night.hears(news({ kind: 'system-mail', phase: 'opens', incident: 'mail/1', text: 'Mail from ovh1' }));
  const [open] = await night.open();
  await night.passes(24 * 60);
  const card = await night.incidents.card(await night.incidents.get(open!.id));
  expect(card).toMatchObject({ title: 'Closed after a day: Mail from ovh1', tone: 'plain' });
});

test('reminders count from when it became critical, and stop when it no longer is', async () => {
  night = await openNight();
  const disk = (percent: number, severity: News['severity']) =>
    news({ kind: 'disk-full', severity, parts: percent > 95 ? ['95 %'] : [], text: `Disk ${percent} % full` });
  await night.hears(disk(91, 'warning'));
  await night.passes(3 * 24 * 60);
  await night.hears(disk(100, 'critical'));
  await night.passes(15);
  const [{ id } = { id: '' }] = await night.open();
  const reminder = await night.store.message(`incident/${id}/web:alerts/reminder/1`);
  expect(reminder?.card.title).toBe('STILL OPEN after 15 min: Disk 100 % full');
  await night.hears(disk(91, 'warning'));
  await night.passes(45);
  expect(await night.incidents.get(id)).toMatchObject({ state: 'open', reminders: 1 });
});

test('a disk that dies on another node just as the first returns is told', async () => {
  night = await openNight();
  const ofCeph = { startedAt: night.seconds(), facts: { system: 'ceph', subject: 'Ceph' } };
  const down = (disk: string, node: string) =>
    news({ ...ofCeph, node, parts: [disk], text: `Ceph: 1 of 9 disks DOWN\nDown: ${disk} on ${node}.` });
  await night.hears({ ...down('osd.4', 'ovh2'), phase: 'opens' });
  await night.passes(2);
  await night.hears(down('osd.7', 'ovh3'));
  expect(night.told().phone).toHaveLength(2);
});

test.each(['s-1', 's-3'])(
  'when the sync %s of a storm fails for a new reason, the message names that job',
  async (job) => {
    night = await openNight();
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
    await night.hears(...['s-1', 's-2', 's-3'].map((id) => sync(id, 'No route to host')));
    await night.passes(60);
    night.told();
    await night.hears(sync(job, 'Permission denied', { phase: 'goes-on', cause: 'denied', parts: ['denied'] }));
    expect(night.told().chat).toEqual([
      expect.stringContaining(`NEW: Sync FAILED: datastore main to offsite\nJob: ${job}\nPermission denied\n`),
    ]);
  },
);

test('an alert that an earlier release stored is not posted again when its advice gets an id', async () => {
  const withAdvice = (id: string) => news({ advice: { id, says: `${id} it.`, needs: [] } });
  night = await openNight();
  await night.hears({ ...withAdvice('check'), phase: 'opens' });
  const [alert] = await night.open();
  const onlyText = alert!.news.map(({ title: _, lines: __, advice: ___, ...stored }) => stored as News);
  await night.store.saveIncident({ ...alert!, news: onlyText });
  await night.passes(1);
  night.told();
  await night.hears(withAdvice('inspect'));
  expect(night.told().chat).toEqual([]);
  await night.hears(withAdvice('replace'));
  expect(night.told().chat).toEqual([expect.stringContaining('replace it.')]);
});

test('an escalation offers to start only the guest that it names', async () => {
  night = await openNight();
  const down = (vmid: number) =>
    news({ kind: 'guest-down', phase: 'opens', incident: `guest/${vmid}`, offers: [startGuestOffer({ vmid })] });
  const incident = { ...openIncident([], down(100), 0), news: [down(100), down(222)] };
  const isStart = (command: string) => command.endsWith('start');
  const offers = incidentOffers(incident, { now: 0 }, isStart, undefined, { members: ['guest/222'] } as never);
  expect(offers.map(({ label }) => label)).toEqual(['Start 222']);
});
