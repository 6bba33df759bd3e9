import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { BACKUP_FAILED, MONITORING_STARTED, NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { detailsBehind } from '../../support/platforms/opened-details.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';
import { type Message, titleOf, woke } from './channel.ts';
import { playEvents } from './events.ts';
import { Month, ONCALL, OPS } from './month.ts';

/**
 * A month of ordinary life and some trouble, with the whole bot beside it. It takes minutes, so it happens once, and
 * every test reads what the channels got. CI plays only the four days in spring.
 */
const posted = (month: Month, channel: string): Message[] =>
  month.channels.messages.filter((one) => one.channel === channel && one.thread === undefined);
const isReport = (message: Message): boolean => titleOf(message).startsWith('Daily report');
/** With the node program, the bot says after each start of a node whether all on it runs again. */
const isAllBack = (message: Message): boolean =>
  /^All back after the |not all its guests are back/.test(titleOf(message));
const isShutdown = (message: Message): boolean => titleOf(message).startsWith('Shutdown started on ');
const alerts = (month: Month) =>
  posted(month, OPS).filter((one) => !isReport(one) && !isAllBack(one) && !isShutdown(one));
const KEEP_OFF =
  'Do not start or reconnect pve2. Failover from pve2: 104 mail and 108 monitor DOWN, 103 db starts on pve3';
/** Nobody has announced this shutdown, and it lasts an hour instead of 15 minutes. */
const OVERDUE = 'pve3 was shut down: 105 wiki and 106 builder DOWN, 202 erp runs on pve1';
/** The bot tries the addresses in turn, so it may reach any node first. */
const ANSWERS_AGAIN = expect.stringMatching(/^Resolved: Cluster off answers again, through pve[123]$/);
/** The month begins with a Backup Server whose prune job has yet to run for the first time. */
const PENDING = `${MONITORING_STARTED}: 1 check PENDING on cluster off`;
const STARTED = `${MONITORING_STARTED}: no problems on cluster off`;

describe.runIf(IS_FULL_RUN)('in a month', () => {
  let month: Month;
  beforeAll(async () => {
    month = await Month.begins('2026-10-01T08:00');
    await playEvents(month);
  }, 3_600_000);
  afterAll(() => month.ends());

  test('each trouble is one message, which ends as its all-clear; ordinary life is none', () => {
    expect(alerts(month).map((one) => [titleOf(one, 0), titleOf(one)])).toEqual([
      [PENDING, PENDING],
      ['pve3 was shut down: 202 erp starts on pve1', 'Resolved: pve3 is back after its shutdown'],
      [`WORSE: ${OVERDUE}`, 'Resolved: pve3 is back after its shutdown'],
      [`STILL OPEN after 15 min: ${OVERDUE}`, 'Resolved: pve3 is back after its shutdown'],
      [
        'Certificate expires on 2026-10-20: shop.example.org',
        'Resolved: A renewed certificate is served for shop.example.org',
      ],
      ['Site DOWN: wiki.example.org', 'Resolved: wiki.example.org answers again'],
      ['NOT monitored: cluster off', 'NOT monitored: cluster off'],
      ['Disk ERRORS on pve2: /dev/sdb, 1 unreadable sector', 'No longer seen: errors of disk /dev/sdb on pve2'],
      ['ZFS disk FAULTED: ata-ST4000-pve2-B in pool tank on pve2', 'Resolved: ZFS pool tank on pve2 is ONLINE again'],
      [`${BACKUP_FAILED}: 104 mail (1 of 4 on pve2)`, 'Resolved: 104 mail is backed up again'],
      ['Guest LOCKED: 104 mail on pve2 (snapshot)', 'Resolved: 104 mail is no longer locked'],
      ['Site DOWN: monitor.example.org', 'Resolved: monitor.example.org, 108 monitor'],
      ['Copies STALLED to pve2: 2 guests, for over 3 h', 'Resolved: Copies to pve2 arrive again'],
      [`${NODE_UNREACHABLE}: pve2`, 'Resolved: pve2 is back after its failover'],
      [`WORSE: ${NODE_UNREACHABLE}: pve2`, `WORSE: ${NODE_UNREACHABLE}: pve2`],
      [KEEP_OFF, 'Resolved: pve2 is back after its failover'],
      ['NO ANSWER from cluster off', ANSWERS_AGAIN],
      ['WORSE: NO ANSWER from cluster off', ANSWERS_AGAIN],
      [
        'Disk full in about 12 hours: 104 mail, 22 GiB of 40 GiB',
        'Resolved: Disk of 104 mail has space again: 40 % full, 16 GiB of 40 GiB',
      ],
    ]);
  });

  test('the certificate is told two weeks before its end, and the site that hangs within three minutes', () => {
    const minutesLate = (title: string, due: string) =>
      (alerts(month).find((one) => titleOf(one, 0).startsWith(title))!.at - Date.parse(due)) / 60_000;
    // While nothing happens, the bot of this month looks each half hour.
    expect(minutesLate('Certificate expires', '2026-10-06T18:00+02:00')).toBeLessThanOrEqual(30);
    expect(minutesLate('Site DOWN: wiki', '2026-10-07T14:00+02:00')).toBeLessThanOrEqual(3);
  });

  test('the copy that stalled after nine is told by lunch', () => {
    const told = alerts(month).find((one) => titleOf(one, 0).startsWith('Copies STALLED'))!;
    expect(told.at).toBeLessThanOrEqual(Date.parse('2026-10-19T13:00+02:00'));
  });

  test('people on call are woken by the overdue node, the node that died, the order to keep it off, and the silent cluster', () => {
    expect(
      posted(month, ONCALL)
        .filter(woke)
        .map((one) => titleOf(one, 0)),
    ).toEqual([
      OVERDUE,
      `STILL OPEN after 15 min: ${OVERDUE}`,
      `${NODE_UNREACHABLE}: pve2`,
      KEEP_OFF,
      'NO ANSWER from cluster off',
    ]);
  });

  test('every morning has its report, which tells of reboots, moves and updates that were no alarm', () => {
    const reports = posted(month, OPS).filter(isReport);
    expect(reports).toHaveLength(30);
    const said = reports
      .map(({ states }) => states[0]!.card)
      .flatMap(({ lines = [], actions = [] }) => [...lines, ...(detailsBehind(actions.at(-1)?.ref)?.lines ?? [])])
      .map(cardTextAsString);
    for (const line of [
      /^Resolved: pve1 has rebooted, in \d+ min/,
      /^202 erp moved back from pve1 to pve3/,
      /^1 update for pve2: pve-manager$/,
      /^Backups: 12 guests OK, 1 failed \(104 mail\)$/,
    ])
      expect(said).toContainEqual(expect.stringMatching(line));
    expect(said.filter((line) => /too old|without a backup/.test(line))).toEqual([]);
  });

  test('nothing of the bot broke', () => {
    expect(month.logged.filter((line) => /^BROKEN|"level":50/.test(line))).toEqual([]);
  });
});

describe('in the days around the change of clocks in spring', () => {
  let month: Month | undefined;
  afterEach(() => month?.ends());

  test('nothing is told of the nightly backup that Proxmox skips', async () => {
    month = await Month.begins('2027-03-26T08:00');
    await month.botStarts();
    await month.until('2027-03-30 10:00');
    expect(alerts(month).map((one) => titleOf(one))).toEqual([STARTED]);
    const made = month.simulator.effects.all.filter(({ kind, id }) => kind === 'backup' && id === '101');
    // The job of 02:30 did not run on the 28th.
    expect(made).toHaveLength(3);
  });
});
