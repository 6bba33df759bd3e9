import { describe, expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { powerLoss, three } from '../../node-timelines.ts';
import { NOW } from '../../sample-resources.ts';
import { T0 } from '../../timeline.ts';
import { LIST, row, unreachable } from './replication-jobs.ts';

describe('a replication job', () => {
  test('of a webhook waits like a polled one, and its incident ends with the poll', () => {
    const watch = new DetectorDriver();
    const mail = (count: number, at: number) =>
      JSON.stringify({
        severity: 'error',
        timestamp: at,
        title: "Replication Job: '103-0' failed ",
        message:
          "Replication job '103-0' with target 'ovh3' and schedule '*/5' failed!\n\n" +
          `Last successful sync: 2026-11-13 09:30:04\nNext sync try: ERROR\nFailure count: ${count}\n\nError:\n` +
          `command 'x -base __replicate_103-0_${NOW - 100}__ | /usr/bin/ssh root@10.0.0.3 -- pvesm import' failed: exit code 255\n`,
        fields: { type: 'replication', 'job-id': '103-0', hostname: 'ovh2' },
      });
    const hook = '/hooks/pve/off';
    expect(gistOf(watch.sees(hook, mail(1, NOW), NOW))).toEqual(['replication-failed error note']);
    expect(watch.sees(hook, mail(3, NOW + 700), NOW + 700)).toMatchObject([
      {
        phase: 'opens',
        facts: {
          failCount: 3,
          lastSync: NOW - 100,
          exposureSeconds: 800,
          rootCause: 'command over SSH to ovh3 failed',
        },
      },
    ]);
    watch.sees(hook, mail(3, NOW + 700), NOW + 701);
    expect(
      watch.sees(LIST, [row({ last_sync: NOW + 800, last_try: NOW + 800, next_sync: NOW + 1100 })], NOW + 810),
    ).toMatchObject([{ kind: 'replication-recovered', phase: 'ends' }]);
    expect(watch.news).toHaveLength(3);
  });

  test.each([
    ['Europe/Paris', '2026-11-18 12:00:00', NOW - 400],
    ['America/New_York', '2026-11-18 06:00:00', NOW - 400],
    ['Europe/Paris', '2026-10-25 02:50:00', 1_792_893_000],
    [undefined, '2026-11-18 12:00:00', undefined],
  ])('whose mail names a time in %s (%s) was last good then', (zone, time, lastSync) => {
    const at = (lastSync ?? NOW) + 480;
    const mail = {
      timestamp: at,
      title: "Replication Job: '103-0' failed ",
      message: `Replication job '103-0' with target 'ovh3' failed!\n\nLast successful sync: ${time}\nFailure count: 3\n\nError:\ngot timeout\n`,
      fields: { type: 'replication', 'job-id': '103-0', hostname: 'ovh2' },
    };
    const [failed] = new DetectorDriver().sees('/hooks/pve/off', JSON.stringify(mail), at, zone ? { zone } : {});
    expect(failed!.facts?.lastSync).toBe(lastSync);
  });

  const neverSynced = (target: string, hostname: string, error: string) =>
    JSON.stringify({
      severity: 'error',
      timestamp: T0 + 250,
      title: "Replication Job: '103-0' failed ",
      message:
        `Replication job '103-0' with target '${target}' and schedule '*/5' failed!\n\n` +
        `Last successful sync: 1970-01-01 01:00:00\nNext sync try: ERROR\nFailure count: 1\n\nError:\n${error}\n\n`,
      fields: { type: 'replication', 'job-id': '103-0', hostname },
    });

  test('whose new target is the dead node is part of that node’s thread, also in the mail that says 1970', () => {
    const watch = new DetectorDriver();
    const { observations } = powerLoss(three());
    for (const { endpoint, data, at, ...more } of observations.filter(({ at }) => at < T0 + 250))
      watch.sees(endpoint, data, at, more);
    expect(watch.sees('/hooks/pve/off', neverSynced('ovh2', 'ovh3', unreachable), T0 + 250)).toMatchObject([
      { kind: 'replication-followup-of-failover', severity: 'info', phase: 'goes-on', incident: 'node/ovh2' },
    ]);
    expect(JSON.stringify(watch.news)).not.toMatch(/1970|56 years|-failed/);
  });

  test.each([
    ['when its mail comes after the node is back', [row()]],
    ['when that mail is all there is', undefined],
  ])('that a failover turned round is no new one %s', (_, rows) => {
    const watch = new DetectorDriver();
    if (rows) watch.sees(LIST, rows, NOW);
    expect(watch.sees('/hooks/pve/off', neverSynced('ovh2', 'ovh3', unreachable), NOW + 900)).toMatchObject([
      { kind: 'replication-followup-of-failover', severity: 'info', phase: 'note' },
    ]);
  });

  test.each([
    [
      "storage 'local-zfs' is not available on node 'ovh3'",
      'opens',
      'Next: read its log in Proxmox, under Replication.',
    ],
    ["unable to replicate mountpoint type 'bind'", 'opens', 'Next: read its log in Proxmox, under Replication.'],
    [unreachable, 'note', 'Proxmox will try again by itself.'],
  ])('whose first run fails with "%s" follows no failover, and says why', (error, phase, next) => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row({ last_sync: 0, last_try: 0, next_sync: 300 })], NOW);
    expect(watch.sees('/hooks/pve/off', neverSynced('ovh3', 'ovh2', error), NOW + 60)).toMatchObject([
      {
        kind: 'replication-failed',
        severity: 'error',
        phase,
        text: ['Replication FAILED: 103 to ovh3', error, 'The job has never run successfully.', next].join('\n'),
      },
    ]);
  });
});
