import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { News } from '../../../src/core/alerts/news.ts';
import { BACKUP_FAILED, MONITORING_STARTED, NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import {
  at,
  back,
  cards,
  close,
  failover,
  firstOpenAlert,
  HOUR,
  lost,
  MINUTE,
  news,
  open,
  openNewsWorld,
  take,
  tick,
  world,
} from './news-world.ts';

/** Incidents as people live through them: news in, one thread out, over Slack's own wire. */

afterEach(close);

describe('one incident is one message', () => {
  beforeEach(() => open());

  test('the first look is one card, and nothing on it is told again', async () => {
    await world.oscar.reads(`${MONITORING_STARTED}: state UNKNOWN on cluster off`, 'only changes are posted');
    expect(cards()).toEqual([]);
  });

  test('the first message of the bot says what it sees and what to try, and is edited once it knows', async () => {
    await world.close();
    await openNewsWorld();
    await world.bot.poller.poll('off');
    await tick();
    const { simulator, oscar } = world;
    const guests = simulator.world.state.guests.size;
    await oscar.reads(
      MONITORING_STARTED,
      `The bot sees ${simulator.nodes.length} nodes and ${guests} guests.`,
      'Try: /pve quorum, /pve backup list, /pve help',
    );
    expect(oscar.sees().filter((text) => text.includes(MONITORING_STARTED))).toHaveLength(1);
  });

  test('what was found there stays quiet until one more guest is in it', async () => {
    await world.close();
    await openNewsWorld();
    const old = (phase: News['phase'], ...vmids: number[]) =>
      news({
        kind: 'backup-too-old',
        severity: 'warning',
        incident: 'backup-age',
        phase,
        guests: vmids.map((vmid) => ({ vmid })),
        text: `Backup TOO OLD: ${vmids.join()}`,
      });
    await take(old('opens', 115, 120));
    await world.oscar.reads(`${MONITORING_STARTED}: 1 existing problem`, 'Backup TOO OLD: 115,120');
    world.clock.passes(HOUR);
    await take(old('goes-on', 115));
    expect(cards()).toEqual([]);
    await take(old('goes-on', 115, 103));
    await world.oscar.reads('Backup TOO OLD: 115,103', 'warning');
    expect(cards()).toHaveLength(1);
  });

  test('what breaks after everything was looked at once is no existing problem, though monitoring has just started', async () => {
    await world.close();
    await openNewsWorld();
    const full = (storage: string) => {
      const at = Math.floor(world.clock.now() / 1000);
      const text = `Storage 96 % full: ${storage}`;
      return news({ kind: 'storage-full', severity: 'warning', incident: `storage/${storage}`, at, text });
    };
    await take(full('backups'));
    await take();
    world.clock.passes(MINUTE);
    await take(full('tank'));
    await world.oscar.reads('Storage 96 % full: tank', 'warning');
    const at = Math.floor(world.clock.now() / 1000);
    const expired = { kind: 'certificate-expiring', severity: 'critical', incident: 'certificate/ovh4' } as const;
    await take(news({ ...expired, at, text: 'Certificate EXPIRED: pve-ssl.pem of ovh4' }));
    await world.oscar.reads('Certificate EXPIRED: pve-ssl.pem of ovh4', 'critical');
    const down = { kind: 'guest-down', severity: 'warning', incident: 'guest/103', text: 'Guest DOWN: 103' } as const;
    await take(news({ ...down, guest: { vmid: 103 }, startedAt: Math.floor((world.clock.now() - HOUR) / 1000) }));
    await world.oscar.reads('Guest DOWN: 103', 'warning');
    expect(cards()).toHaveLength(3);
  });

  test('a backup that fails during the first look is posted, whatever failed hours before it', async () => {
    await world.close();
    await openNewsWorld();
    const failed = (name: string, hoursAgo: number, phase: News['phase'] = 'opens') =>
      news({
        phase,
        text: `${BACKUP_FAILED}: ${name}`,
        endedAt: Math.floor((world.clock.now() - hoursAgo * HOUR) / 1000) + 5,
      });
    await take(failed('117 wiki', 5), failed('120 staging', 0, 'goes-on'));
    await world.oscar.seesAlert('backup-failed', '120 staging', 'error');
    expect(cards()).toHaveLength(1);
  });

  test('it is edited as it goes on, and over in place', async () => {
    await take(lost());
    await world.oscar.seesAlert('node-lost', 'ovh2', 'critical');
    await take(lost({ phase: 'goes-on', kind: 'node-fenced', text: 'Node FENCED: ovh2' }));
    await world.oscar.reads('Node FENCED: ovh2');
    await take(back());
    await world.oscar.reads('Resolved: ovh2 is back');
    expect(world.slack.messages(OPS).filter(({ threadTs }) => threadTs === undefined)).toHaveLength(2);
    expect((await world.store.incidents({}))[0]).toMatchObject({ state: 'resolved', severity: 'critical' });
  });

  test('the same news again say nothing, neither at once nor after a restart', async () => {
    const one = lost();
    await take(one, one);
    await take(one);
    const before = JSON.stringify(world.slack.messages(OPS));
    await world.restart();
    await take(one);
    await tick();
    expect(JSON.stringify(world.slack.messages(OPS))).toBe(before);
  });

  test('fifty failed backups are one card with a table', async () => {
    await take(
      ...Array.from({ length: 50 }, (_, n) =>
        news({
          incident: `backup/${100 + n}`,
          guest: { vmid: 100 + n },
          text: `${BACKUP_FAILED}: ${100 + n}`,
          facts: { error: 'No space left on device' },
        }),
      ),
    );
    await world.oscar.seesAlert('backup-failed', '100, 101 and 48 more', 'No space left on device', '… 10 more');
    expect(cards()).toHaveLength(1);
  });

  test('what is fine stays out of the channel', async () => {
    await take(
      news({ kind: 'backup-succeeded', severity: 'info', phase: 'note', text: 'Backup OK: 11 guests on ovh1' }),
      news({
        kind: 'planned-migration',
        severity: 'info',
        phase: 'note',
        incident: 'ha/ct:103',
        text: '103 robotoff moved from ovh2 to ovh3',
      }),
      news({ kind: 'node-maintenance', severity: 'notice', incident: 'node/ovh1', text: 'Node in maintenance: ovh1' }),
    );
    expect(cards()).toEqual([]);
  });
});

describe('the failover thread', () => {
  test('unfolds in one card, notifies when it is worse and of the order, and ends with who moved where and how much was lost', async () => {
    await open();
    const down = [{ vmid: 117, name: 'wiki' }];
    await take(lost({ severity: 'warning', text: `${NODE_UNREACHABLE}: ovh2, for 45 s` }));
    await world.oscar.seesAlert('node-lost', 'ovh2, for 45 s');
    await take(lost({ phase: 'goes-on', text: `${NODE_UNREACHABLE}: ovh2, for 2 min`, facts: { stillDown: down } }));
    await take(failover(103, 'robotoff'), failover(110, 'metabase'));
    await world.oscar.reads(
      'Failover from ovh2: 117 wiki DOWN, 103 robotoff and 110 metabase start on ovh3',
      '117 wiki is down',
    );
    const endedAt = at() + 123;
    await take(
      failover(103, 'robotoff', { endedAt, text: 'Failover: 103 robotoff runs on ovh3' }),
      failover(110, 'metabase', { endedAt, text: 'Failover: 110 metabase runs on ovh3' }),
    );
    await world.oscar.reads(
      'Failover from ovh2: 117 wiki DOWN, 103 robotoff and 110 metabase run on ovh3',
      '103 robotoff lost up to 3 min 46 s of changes',
      '110 metabase lost up to 3 min 46 s of changes',
      'Next: do not start or reconnect ovh2',
      '103 robotoff was down at most 2 min 3 s',
      'Started from replica: 103 as of',
      'fenced',
    );
    const top = world.slack.messages(OPS).filter(({ threadTs }) => threadTs === undefined);
    expect(top.slice(2).map((one) => world.slack.visibleText(one))).toEqual([
      expect.stringContaining(`WORSE: ${NODE_UNREACHABLE}: ovh2, for 2 min`),
      expect.stringContaining('Do not start or reconnect ovh2. Failover from ovh2'),
    ]);
    const below = world.slack.messages(OPS).filter(({ threadTs }) => threadTs === top[1]!.ts);
    expect(below.map((one) => world.slack.visibleText(one)).join('\n')).toContain('110 metabase runs on ovh3');

    await take(back());
    const over = await world.oscar.reads(
      'Resolved: ovh2 is back after its failover',
      'It is unknown whether ovh2 still has the lost changes of 103, 110',
    );
    expect(over).not.toContain('do not start or reconnect ovh2');
    expect(over).not.toContain('[Keep');
  });
});

describe('acknowledge, snooze, silence', () => {
  beforeEach(() => open());

  test('one click acknowledges; reminders stop, and who did it stands on the card', async () => {
    await take(lost());
    world.clock.passes(16 * MINUTE);
    await tick();
    await world.oscar.reads('STILL OPEN after 16 min', 'Nobody has acknowledged it', 'Details: alert ');
    const posted = world.slack.messages(OPS).map(({ blocks, ts }) => ({ text: JSON.stringify(blocks), ts }));
    const reminder = posted.find(({ text }) => text.includes('STILL OPEN'))!;
    const alert = posted.find(({ text }) => text.includes(NODE_UNREACHABLE) && text !== reminder.text)!;
    expect(reminder.text).toMatch(
      new RegExp(`"type":"link","url":"[^"]*/archives/${OPS}/p${alert.ts.replace('.', '')}"`),
    );
    await world.vera.clicks('Acknowledge', 'STILL OPEN');
    await world.vera.seesRefusalOf('alert ack');
    await world.oscar.clicks('Acknowledge', 'STILL OPEN');
    await world.oscar.reads('Acknowledged: you take care of');
    await world.nina.seesAlert('node-lost', 'ovh2', 'Acknowledged by oscar');
    world.clock.passes(5 * HOUR);
    await tick();
    expect((await firstOpenAlert()).reminders).toBe(1);
    expect(world.nina.sees().join()).not.toContain('you take care of');
    const { id } = await firstOpenAlert();
    expect((await world.store.auditOf(id)).map(({ kind, who }) => `${kind} ${who}`)).toEqual([
      'refused vera',
      'control oscar',
    ]);
    await world.nina.says(`alert ack ${id}`);
    await world.nina.reads('Alert not acknowledged', 'oscar did so already');
  });

  test('three reminders and no more, for criticals only', async () => {
    await take(lost(), news({}));
    for (let n = 0; n < 8; n += 1) {
      world.clock.passes(3 * HOUR);
      await tick();
    }
    expect((await world.store.incidents({ states: ['open'] })).map(({ reminders }) => reminders).sort()).toEqual([
      0, 3,
    ]);
    expect(cards().filter((text) => text.includes('STILL OPEN'))).toHaveLength(3);
  });

  test('a snooze holds reminders back until it is over', async () => {
    await take(lost());
    const { id } = await firstOpenAlert();
    await world.oscar.says(`alert snooze ${id} for:2h reason:"disk ordered"`);
    await world.oscar.reads('Snoozed by oscar until', 'disk ordered');
    world.clock.passes(HOUR);
    await tick();
    expect((await firstOpenAlert()).reminders).toBe(0);
    world.clock.passes(90 * MINUTE);
    await tick();
    expect((await firstOpenAlert()).reminders).toBe(1);
  });

  test('its buttons ask why, and the answer stands on the card, in alert show and in the audit', async () => {
    await take(lost());
    const { id } = await firstOpenAlert();
    await world.oscar.types('Snooze until morning…', ' disk ordered ', 'reason');
    await world.oscar.reads('Snoozed until', '08:00');
    await world.nina.seesAlert('node-lost', 'ovh2', 'Snoozed by oscar until', ': disk ordered');
    await world.vera.says(`alert show ${id}`);
    await world.vera.reads('Snoozed by oscar until', 'disk ordered', 'Kind: node-lost');
    expect((await world.store.auditOf(id)).at(-1)).toMatchObject({
      who: 'oscar',
      body: { command: 'alert snooze', options: { for: 'morning', reason: 'disk ordered' } },
    });
    world.clock.passes(24 * HOUR);
    await tick();
    // Whoever has no words at night leaves it empty.
    await world.nina.types('Snooze 1 h…', '', 'reason');
    await world.oscar.seesAlert('node-lost', 'ovh2', 'Snoozed by nina until');
  });

  test('a silence is confirmed, holds for its time, and what is still open then is told', async () => {
    await world.oscar.says('alert silence node:ovh2 for:2h reason:"new RAM"');
    await world.oscar.runsIt();
    await world.becomes('done', 'alert silence');
    await take(lost());
    await tick();
    expect(cards().join()).not.toContain(`${NODE_UNREACHABLE}: ovh2`);
    await world.oscar.says('alert list');
    const list = await world.oscar.reads('1 open problem', 'silenced: node ovh2', 'new RAM');
    // On a phone the first words are seen: what it is, and how bad.
    expect(list).toContain(`\n${NODE_UNREACHABLE}: ovh2: critical, silenced: node ovh2`);
    world.clock.passes(2 * HOUR + MINUTE);
    await tick();
    await world.oscar.seesAlert('node-lost', 'ovh2', 'critical ·');
  });

  test('with no end it needs a reason, stays in the daily report, and can be ended', async () => {
    await world.oscar.says('alert silence kind:backup-not-covered');
    await world.oscar.reads('Nothing was silenced', 'Without an end, a reason is needed');
    await world.oscar.says('alert silence kind:backup-not-covered reason:scratch');
    await world.oscar.runsIt();
    await world.becomes('done', 'alert silence');
    await tick();
    world.clock.passes(25 * HOUR);
    await tick();
    const digest = await world.oscar.reads(
      'Daily report, cluster off',
      'Silenced with no end: backup-not-covered by oscar: scratch',
    );
    const id = /\((s[a-z0-9]+)\)/.exec(digest)![1]!;
    await world.oscar.says(`alert unsilence ${id}`);
    await world.oscar.runsIt('end the silence');
    await world.becomes('done', 'alert unsilence');
    expect(await world.bot.incidents.silences('off')).toEqual([]);
  });

  test('the card of a storage that is switched off on purpose silences that storage alone, with the reason', async () => {
    const text = 'Storage NOT AVAILABLE: backups on every node';
    await take(news({ kind: 'storage-offline', incident: 'storage/backups', facts: { storage: 'backups' }, text }));
    await world.oscar.types('This is expected…', 'only on at night', 'reason');
    await world.oscar.runsIt();
    await world.becomes('done', 'alert silence');
    expect(await world.bot.incidents.silences('off')).toMatchObject([
      { storage: 'backups', reason: 'only on at night' },
    ]);
  });
});

test('every line of a thread bears the name of what began the alert', async () => {
  await open();
  await take(lost());
  const queued = vi.spyOn(world.store, 'queueMessage');
  await take(back());
  const replies = queued.mock.calls.flatMap(([{ place, card }]) => (place.thread ? [card] : []));
  expect(replies).toMatchObject([
    { title: expect.stringContaining('ovh2 is back'), threadName: `${NODE_UNREACHABLE}: ovh2` },
  ]);
});
