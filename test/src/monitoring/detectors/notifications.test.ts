import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { addToDailyNotes, emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { readNotification } from '../../../../src/monitoring/detectors/notification-text.ts';
import { DetectorDriver, gistOf, recordings } from '../detector-driver.ts';
import { powerOff } from '../node-timelines.ts';
import { deliver, diskFaultMail, forwardedMail, smartdMail } from '../systems/sample-mails.ts';
import { T0 } from '../timeline.ts';

const NOW = 1_795_000_000;
const body = (fields: object, title: string, message = '', severity = 'info', at = NOW) =>
  JSON.stringify({ v: 1, cluster: 'off', severity, timestamp: at, title: `${title} `, message, fields });
const pve = (text: unknown, at = NOW) => new DetectorDriver().sees('/hooks/pve/off', text, at, { via: 'webhook' });
const pbs = (text: unknown, at = NOW) => new DetectorDriver().sees('/hooks/pbs/main', text, at, { via: 'webhook' });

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

  test('without fields is known by its title', () => {
    expect(readNotification({ title: "Trying to fence node 'ovh2'", message: 'x' })?.type).toBe('fencing');
    expect(readNotification({ title: 'Hello', message: 'x' })).toBeUndefined();
  });

  test('that the test button sends is no incident', () => {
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

  test('about a certificate that could not be renewed is a warning, though it says info', () => {
    expect(gistOf(pbs(body({ type: 'acme', hostname: 'pbs' }, 'Could not renew certificate')))).toEqual([
      'certificate-expiring warning opens',
    ]);
  });

  test('about updates is told once a week and when their number is another, with the nodes’ own list or without', () => {
    const watch = new DetectorDriver();
    const updates = (at: number) =>
      body(
        { type: 'package-updates', hostname: 'ovh1' },
        'New software packages available (ovh1)',
        'The following updates are available:\n\nPackage    Installed    Available    \npve-manager    9.1    9.2    \nzsh    1    2    \n\n',
        'info',
        at,
      );
    expect(watch.sees('/hooks/pve/off', updates(NOW), NOW)).toMatchObject([
      { kind: 'updates-available', facts: { count: 2, packages: ['pve-manager', 'zsh'] } },
    ]);
    watch.sees('/hooks/pve/off', updates(NOW + 86_400), NOW + 86_400);
    watch.sees('/nodes/ovh1/apt/update', [{ Package: 'pve-manager' }, { Package: 'zsh' }], NOW + 3 * 86_400);
    expect(watch.news).toHaveLength(1);
    expect(watch.sees('/nodes/ovh1/apt/update', [{ Package: 'a' }, { Package: 'b' }], NOW + 7 * 86_400)).toMatchObject([
      { facts: { count: 2 } },
    ]);
    expect(watch.sees('/nodes/ovh1/apt/update', [], NOW + 8 * 86_400)).toMatchObject([{ facts: { count: 0 } }]);
    expect(watch.sees('/nodes/ovh1/apt/update', [], NOW + 16 * 86_400)).toEqual([]);
    expect(watch.sees('/nodes/ovh2/apt/update', [], NOW)).toEqual([]);
  });

  test('about updates of a backup server names them too', () => {
    const message =
      'Proxmox Backup Server has the following updates available:\n\nzsh: 1 -> 2\nproxmox-backup: 4.0 -> 4.1\n';
    expect(
      pbs(body({ type: 'package-updates', hostname: 'pbs' }, 'New software packages available (pbs)', message)),
    ).toMatchObject([{ kind: 'updates-available', facts: { count: 2, packages: ['zsh', 'proxmox-backup'] } }]);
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
    expect(said!.text).toMatch(/^HA takes over from ovh2, which was shut down in order/);
  });
});

describe('a backup server', () => {
  const fields = (type: string) => ({ 'job-id': 'v-1', datastore: 'zpool', hostname: 'pbs', type });
  test.each([
    [
      body(fields('gc'), "Garbage Collect Datastore 'zpool' successful", 'Datastore:  zpool\n'),
      'datastore-gc-finished info note',
    ],
    [
      body(fields('gc'), "Garbage Collect Datastore 'zpool' successful", 'Datastore:  zpool\nStill bad chunks:  3\n'),
      'datastore-gc-finished warning note',
    ],
    [
      body(fields('gc'), "Garbage Collect Datastore 'zpool' failed", 'Garbage collection failed: EIO\n', 'error'),
      'datastore-gc-failed error opens',
    ],
    [body(fields('verify'), "Verify Datastore 'zpool' successful"), 'backup-verify-finished info note'],
    [body(fields('prune'), "Pruning datastore 'failed-disks' successful"), 'datastore-prune-finished info note'],
    [
      body(fields('prune'), "Pruning datastore 'zpool' failed", 'Pruning failed: EIO\n', 'error'),
      'datastore-prune-failed error opens',
    ],
    [
      body(
        { ...fields('tape-backup'), 'media-pool': 'weekly' },
        "Tape Backup 'zpool' failed",
        'Tape Backup failed: no tape\n',
        'error',
      ),
      'backup-failed error opens',
    ],
    [
      body({ type: 'tape-load', hostname: 'pbs' }, "Load Media 'T1' request for drive 'd0'", '', 'notice'),
      'system-mail notice note',
    ],
  ])('says what it did (%#)', (text, gist) => {
    expect(gistOf(pbs(text))).toEqual([gist]);
  });

  // Rendered by other handlebars than Proxmox's own, they may stand in one line.
  test.each(['\n  ', '  '])('names the snapshots that did not verify, parted by %j', (between) => {
    const failed = ['ct/103/2026-11-12T01:00:01Z', 'vm/201/2026-11-12T02:00:00Z'].join(between);
    const message = `Job ID: v-1\nDatastore: zpool\n\nVerification failed on these snapshots/groups:\n\n  ${failed}\n\n\nPlease visit the web interface`;
    expect(pbs(body(fields('verify'), "Verify Datastore 'zpool' failed", message, 'error'))).toMatchObject([
      {
        kind: 'backup-verify-failed',
        severity: 'error',
        jobId: 'v-1',
        facts: {
          datastore: 'zpool',
          reason: expect.stringMatching(/^2 backups damaged: /),
          snapshots: ['ct/103/2026-11-12T01:00:01Z', 'vm/201/2026-11-12T02:00:00Z'],
        },
      },
    ]);
  });

  const task = (type: string, id: string, status: string, start = NOW) => ({
    upid: `UPID:pbs:000003A1:0000B2F4:0000011D:${start.toString(16).toUpperCase()}:${type}:${id.replaceAll(':', '\\x3a')}:root@pam:`,
    node: 'pbs',
    worker_type: type,
    worker_id: id,
    user: 'root@pam',
    starttime: start,
    endtime: start + 60,
    status,
  });
  const list = '/nodes/localhost/tasks?limit=50';
  const via = { via: 'pbs:main' };

  test('is asked for its tasks: each once, over restarts, and the mail of the same run adds nothing', () => {
    const watch = new DetectorDriver();
    const rows = [
      task('verificationjob', 'zpool:v-1', 'verification failed - please check the log for details'),
      task('garbage_collection', 'zpool', 'OK'),
      task('backup', 'zpool:ct/103', 'OK'),
    ];
    expect(gistOf(watch.sees(list, rows, NOW + 100, via))).toEqual([
      'backup-verify-failed error opens',
      'datastore-gc-finished info note',
    ]);
    watch.sees(list, rows, NOW + 160, via);
    watch.sees(
      '/hooks/pbs/main',
      body(fields('verify'), "Verify Datastore 'zpool' failed", '', 'error', NOW + 61),
      NOW + 170,
    );
    expect(watch.news).toHaveLength(2);
  });

  test('that synced with warnings did not sync all', () => {
    const watch = new DetectorDriver();
    const rows = [
      task('syncjob', 'offsite:mirror:zpool::s-8d21', 'WARNINGS: 2'),
      task('prunejob', 'zpool:p-1', 'WARNINGS: 1'),
      task('verify', 'zpool', 'OK', NOW - 9 * 86_400),
    ];
    // The warning of a prune waits for its log, which does not come.
    expect([...watch.sees(list, rows, NOW + 100, via), ...watch.waits(NOW + 280)]).toMatchObject([
      {
        kind: 'backup-sync-failed',
        severity: 'warning',
        jobId: 's-8d21',
        facts: { datastore: 'zpool', remote: 'offsite' },
      },
      { kind: 'datastore-prune-failed', severity: 'warning' },
    ]);
  });
});

describe('recorded', () => {
  test.each(recordings('notifications'))('$name is told as it was meant', ({ expected, lines }) => {
    const { sentBy: _, ...event } = expected.event;
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatchObject(event);
    for (const wrong of expected.mustNotReport ?? []) if (wrong === 'an incident') expect(lines[0].phase).toBe('note');
  });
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

  test('of a failed renewal is an alarm until none has failed for two days', () => {
    const watch = new DetectorDriver();
    const text = (day: number) =>
      forwardedMail('Could not renew certificate', `day ${day}\nvalidating challenge failed`, 'ovh2', 'acme');
    expect(gistOf(deliver(watch, text(0)))).toEqual(['certificate-expiring warning opens']);
    expect(watch.news[0]!.text).toContain('Certificate renewal FAILED on ovh2\nvalidating challenge failed');
    expect(gistOf(deliver(watch, text(1), NOW + 86_400))).toEqual(['certificate-expiring warning goes-on']);
    expect(watch.waits(NOW + 2 * 86_400)).toEqual([]);
    expect(gistOf(watch.waits(NOW + 3 * 86_400))).toEqual(['certificate-ok info ends']);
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
