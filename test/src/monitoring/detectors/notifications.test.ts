import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { DAY } from '../../../../src/core/basics/time-units.ts';
import { addToDailyNotes, emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { notificationsDetector } from '../../../../src/monitoring/detectors/notifications.ts';
import { type AlertState, alertStateAfter, worldWith } from '../alert-state.ts';
import { DetectorDriver, gistOf, recordings } from '../detector-driver.ts';
import { powerOff } from '../node-timelines.ts';
import { NOW } from '../sample-resources.ts';
import { deliver, diskFaultMail, forwardedMail, smartdMail } from '../systems/sample-mails.ts';
import { T0 } from '../timeline.ts';
import { body } from './webhook-bodies.ts';

const pve = (text: unknown, at = NOW) => new DetectorDriver().sees('/hooks/pve/off', text, at, { via: 'webhook' });

describe('a webhook', () => {
  test.each([
    ['real line feeds in its JSON', '{"title":"x","message":"one\ntwo","fields":{}}'],
    ['plain text', 'vzdump backup status (ovh1): backup failed', 'opens'],
    ['nothing at all', ''],
    ['a page of a proxy', '<html><body>502</body></html>'],
    ['JSON of something else', '{"text":"hello"}'],
    ['half of it', '{"v":1,"severity":"error","title":"Rep', 'opens'],
    ['no node for a backup', body({ type: 'vzdump' }, 'vzdump backup status')],
  ])('with %s is told as it came, once; as an alarm where it speaks of a failure', (_, text, phase = 'note') => {
    const watch = new DetectorDriver();
    const [told] = watch.sees('/hooks/pve/off', text, NOW);
    expect(told).toMatchObject({
      kind: 'unparseable-notification',
      severity: 'warning',
      phase,
      facts: { raw: text.trim() },
    });
    expect(watch.sees('/hooks/pve/off', text, NOW + 2)).toEqual([]);
    expect(watch.sees('/hooks/pve/off', `${text}!`, NOW + 3)).toHaveLength(1);
  });

  test('that is only a test of the webhook raises no alert', () => {
    expect(gistOf(pve(body({ type: 'test' }, 'Test notification', 'This is a test.')))).toEqual(['test info note']);
  });

  test('with forwarded mail is graver when disks or pools speak', () => {
    const mail = (title: string, severity = 'unknown') =>
      pve(body({ type: 'system-mail', hostname: 'ovh2' }, title, 'text', severity));
    expect(mail('SMART error (CurrentPendingSector) detected on host: ovh2')).toMatchObject([
      { kind: 'system-mail', severity: 'warning', node: 'ovh2' },
    ]);
    expect(mail('Cron <root@ovh2> /usr/local/bin/report')).toMatchObject([{ kind: 'system-mail', severity: 'notice' }]);
  });

  test('that alone tells of a fencing which nobody sees is taken back', () => {
    const watch = new DetectorDriver();
    const nodes = (at: number) =>
      watch.sees(
        '/cluster/status',
        [
          { type: 'cluster', name: 'off', quorate: 1, nodes: 1 },
          { type: 'node', name: 'ovh2', online: 1 },
        ],
        at,
      );
    nodes(NOW - 10);
    expect(
      gistOf(
        watch.sees(
          '/hooks/pve/off',
          body({ type: 'fencing', hostname: 'ovh2' }, "Trying to fence node 'ovh2'", '', 'error'),
          NOW,
        ),
      ),
    ).toEqual(['node-fencing-started critical opens']);
    expect(
      gistOf(
        watch.sees(
          '/hooks/pve/off',
          body({ type: 'fencing', hostname: 'ovh2' }, "Successfully fenced node 'ovh2'", '', 'error'),
          NOW + 60,
        ),
      ),
    ).toEqual(['node-fenced critical goes-on']);
    for (let at = NOW + 70; at < NOW + 590; at += 10) {
      nodes(at);
      watch.waits(at + 5);
    }
    expect(gistOf(watch.news.slice(2))).toEqual([]);
    nodes(NOW + 600);
    expect(gistOf(watch.waits(NOW + 605))).toEqual(['node-back info ends']);
  });

  test('that HA fences a node which somebody shut down calls nobody', () => {
    const watch = new DetectorDriver();
    for (const { endpoint, data, at, ...more } of powerOff().observations)
      if (at < T0 + 140) watch.sees(endpoint, data, at, more);
    const title = "Trying to fence node 'ovh2'";
    const [said] = watch.sees(
      '/hooks/pve/off',
      body({ type: 'fencing', hostname: 'ovh2' }, title, '', 'error'),
      T0 + 140,
    );
    expect(said).toMatchObject({ kind: 'node-fencing-started', severity: 'info', phase: 'note' });
    expect(said!.text).toMatch(/^HA takes over from ovh2, which was shut down cleanly/);
  });
});

test.each(recordings('notifications'))('recorded $name is told as it was meant', ({ expected, lines }) => {
  const { sentBy: _, ...event } = expected.event;
  expect(lines).toHaveLength(1);
  expect(lines[0]).toMatchObject(event);
  for (const wrong of expected.mustNotReport ?? []) if (wrong === 'an incident') expect(lines[0].phase).toBe('note');
});

describe('a forwarded mail', () => {
  test('of a power supply on battery, or a RAID that lost a spare, is an alarm', () => {
    for (const title of ['UPS rack1 is on battery', 'SparesMissing event on /dev/md/1:ovh2'])
      expect(gistOf(deliver(new DetectorDriver(), forwardedMail(title, 'x')))).toEqual(['system-mail warning opens']);
  });

  test('of one disk takes the place of no other mail of that node', () => {
    const watch = new DetectorDriver();
    deliver(watch, smartdMail('ErrorCount', 'ATA error count increased from 0 to 3'));
    deliver(watch, forwardedMail('DegradedArray event on /dev/md0:ovh2', 'A DegradedArray event had been detected'));
    deliver(watch, forwardedMail('Cron <root@ovh2> /usr/local/bin/report', 'done'));
    expect(watch.news.map(({ phase }) => phase)).toEqual(['opens', 'opens', 'note']);
    expect(new Set(watch.news.map(({ incident }) => incident)).size).toBe(3);
  });
});

describe('of two different mails of one node', () => {
  const mails: Readonly<Record<string, string>> = {
    smart: smartdMail('CurrentPendingSector', '8 Currently unreadable (pending) sectors'),
    zed: diskFaultMail('tank', 'ata-ST4000'),
    renewal: forwardedMail('Could not renew certificate', 'validating challenge failed', 'ovh2', 'acme'),
    cron: forwardedMail('Cron <root@ovh2> /usr/local/bin/rotate', 'rotate: error: disk quota exceeded'),
    raid: forwardedMail('DegradedArray event on /dev/md0:ovh2', 'A DegradedArray event had been detected'),
    unreadable: '{"title":"SMART error on ovh2: "/dev/sdx" failing"}',
  };
  const pairs = Object.keys(mails).flatMap((a) => Object.keys(mails).flatMap((b) => (a === b ? [] : [[a, b]])));

  test.each(pairs)('%s and then %s, neither takes the place of the other', (a, b) => {
    const watch = new DetectorDriver();
    let all: readonly Incident[] = [];
    let notes = emptyDailyNotes(0);
    for (const [n, one] of [a!, b!].entries()) {
      const told = watch.sees('/hooks/pve/off', mails[one], NOW + n * 20);
      expect(told).toHaveLength(1);
      const folded = groupNews(all, told, (NOW + n * 20) * 1000);
      all = [...new Map([...all, ...folded.changed].map((incident) => [incident.id, incident])).values()];
      notes = addToDailyNotes(notes, folded.notes);
    }
    expect(all.length + Object.keys(notes.lines).length).toBe(2);
    expect(all.every(({ news }) => news.length === 1)).toBe(true);
  });
});

describe('after a mail', () => {
  const online = { nodes: { ovh2: { online: true } } };
  const fenced = (ago: number) => ({ fenced: { ovh2: NOW - ago } });
  const disk = (ago: number) => ({ disks: { sda: { node: 'ovh2', disk: 'sda', at: NOW - ago } } });

  test.each<[string, object, object, AlertState]>([
    ['a fenced node is online ten minutes later', fenced(600), online, 'resolved'],
    ['it is online sooner', fenced(599), online, 'stays open'],
    ['it is offline', fenced(600), { nodes: { ovh2: { online: false } } }, 'stays open'],
    ['it is not known', fenced(600), {}, 'stays open'],
    ['it has an outage of its own', fenced(600), { ...online, trouble: { ovh2: NOW } }, 'stays open'],
    ['a disk is not named for two days', disk(2 * DAY), {}, 'no longer seen'],
    ['it is not named for less', disk(2 * DAY - 1), {}, 'stays open'],
  ])('%s', (_, open, world, alertState) => {
    const memory = { ...structuredClone(notificationsDetector.initialMemory), ...open };
    const passTime = () => notificationsDetector.passTime?.(memory, NOW, worldWith(world));
    expect([alertStateAfter(passTime()), passTime()]).toEqual([alertState, []]);
  });

  test('each end is that of its node or its disk', () => {
    const memory = { ...structuredClone(notificationsDetector.initialMemory), ...fenced(600), ...disk(2 * DAY) };
    expect(notificationsDetector.passTime?.(memory, NOW, worldWith(online))).toMatchObject([
      { kind: 'node-back', incident: 'node/ovh2', node: 'ovh2', startedAt: NOW - 600 },
      { kind: 'system-mail', incident: 'sda', facts: { disk: 'sda' }, text: expect.stringContaining('does not prove') },
    ]);
  });
});
