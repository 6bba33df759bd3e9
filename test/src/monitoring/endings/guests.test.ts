import { describe, expect, test } from 'vitest';
import type { DetectorWorld } from '../../../../src/core/alerts/news.ts';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import {
  checkFrozenGuests,
  endAlertsOfStoppedFrozenGuests,
  type FrozenGuests,
} from '../../../../src/monitoring/detectors/backups/frozen-guests.ts';
import { alertStateOf, type Case, NOW, PolledCluster } from '../alert-state.ts';

/** An alert about a guest is resolved only by an answer that shows this very guest well. */

describe('201 and 202 run twice, on ovh1 and ovh2', () => {
  const job = { id: '201-0', guest: 201, source: 'ovh1', target: 'ovh2' };
  const cards = (cluster: PolledCluster, node: string, ...vmids: number[]) =>
    cluster.waits(10).sees(
      `/nodes/${node}/netstat`,
      vmids.map((vmid) => ({ vmid: String(vmid), dev: 'net0', in: '1', out: '2' })),
    );
  function opened(): PolledCluster {
    const cluster = new PolledCluster().sees('/cluster/replication', [job]);
    for (let look = 0; look < 2; look += 1) cards(cluster.lists([{}, { vmid: 202 }]), 'ovh2', 201, 202);
    return cluster;
  }
  const onOvh2 = { node: 'ovh2' };

  test.each<Case>([
    ['ovh2 runs neither any more', (c) => cards(c, 'ovh2'), 'resolved'],
    [
      'ovh2 runs only a guest of its own',
      (c) => cards(c.lists([{}, { vmid: 300, ...onOvh2 }]), 'ovh2', 300),
      'resolved',
    ],
    ['one copy stops', (c) => cards(c, 'ovh2', 202), 'stays open'],
    ['another node runs neither', (c) => cards(c, 'ovh3'), 'stays open'],
    ['ovh2 answers with an error', (c) => c.sees('/nodes/ovh2/netstat', [], 500), 'stays open'],
    ['ovh2 answers with no list', (c) => c.sees('/nodes/ovh2/netstat', null), 'stays open'],
    ['one stops and the other migrates', (c) => cards(c.lists([{ lock: 'migrate' }]), 'ovh2', 201), 'stays open'],
    [
      'one migrates and the other is listed on ovh2',
      (c) => cards(c.lists([{ lock: 'migrate' }, { vmid: 202, ...onOvh2 }]), 'ovh2', 201, 202),
      'stays open',
    ],
    ['one stops and the other is listed on ovh2', (c) => cards(c.lists([onOvh2]), 'ovh2', 201), 'no longer seen'],
    ['both still run, and are listed nowhere', (c) => cards(c.lists([], 2), 'ovh2', 201, 202), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = opened();
    happens(cluster);
    expect(cluster.alertState('twice/ovh2')).toBe(alertState);
  });

  test('an end without proof names only the guest that still runs', () => {
    const { guests, text } = cards(opened().lists([onOvh2]), 'ovh2', 201).last('twice/ovh2');
    expect(text).toContain('still runs on ovh2');
    expect(guests).toMatchObject([{ vmid: 201 }]);
  });

  const another = { ...job, id: '100-0', guest: 100 };
  test.each([
    ['is enabled', [job, another], undefined],
    ['was disabled', [{ ...job, disable: 1 }, another], { id: 'enable-replication', needs: [] }],
  ])('their end advises on a replication that %s', (_, jobs, advice) => {
    const end = cards(opened().sees('/cluster/replication', jobs), 'ovh2').last('twice/ovh2');
    expect(end.advice && { id: end.advice.id, needs: end.advice.needs }).toEqual(advice);
    expect(end.lines ?? []).toEqual([]);
  });
});

describe('a guest is down', () => {
  const opened = () =>
    new PolledCluster()
      .lists([{}])
      .lists([{ status: 'stopped' }])
      .sees('/nodes/ovh1/qemu/201/config', { onboot: 1 })
      .lists([{ status: 'stopped' }], 3);

  test.each<Case>([
    ['it runs', (c) => c.lists([{}]), 'resolved'],
    ['it runs on another node', (c) => c.lists([{ node: 'ovh2' }]), 'resolved'],
    ['it is paused', (c) => c.lists([{ status: 'paused' }], 4), 'stays open'],
    ['its state is unknown', (c) => c.lists([{ status: 'unknown' }], 4), 'stays open'],
    ['it runs only for its backup', (c) => c.lists([{ lock: 'backup' }]), 'stays open'],
    ['two lists lack it', (c) => c.lists([], 2), 'stays open'],
    ['three lists lack it', (c) => c.lists([], 3), 'no longer seen'],
    ['it is a template', (c) => c.lists([{ status: 'stopped', template: 1 }], 3), 'no longer seen'],
    ['it is a template that is said to run', (c) => c.lists([{ template: 1 }], 3), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = opened();
    happens(cluster);
    expect(cluster.alertState('guest/201')).toBe(alertState);
  });

  test('the end says where it runs, or that it was removed', () => {
    const [running, removed] = [opened().lists([{ node: 'ovh2' }]), opened().lists([], 3)];
    expect(running.last('guest/201')).toMatchObject({ guest: { vmid: 201, name: 'erp' }, node: 'ovh2' });
    expect(removed.last('guest/201')).toMatchObject({ guest: { vmid: 201 }, node: 'ovh1', facts: { removed: true } });
  });
});

describe('a VM is halted', () => {
  test.each<Case>([
    ['it runs', (c) => c.lists([{}]), 'resolved'],
    ['it is paused', (c) => c.lists([{ status: 'paused' }]), 'stays open'],
    ['it was reset, and has not begun', (c) => c.lists([{ status: 'prelaunch' }]), 'stays open'],
    ['its state is unknown', (c) => c.lists([{ status: 'unknown' }]), 'stays open'],
    ['one list lacks it', (c) => c.lists([]), 'stays open'],
    ['two lists lack it', (c) => c.lists([], 2), 'no longer seen'],
    ['it is stopped', (c) => c.lists([{ status: 'stopped' }]), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster().lists([{ status: 'io-error' }], 2);
    happens(cluster);
    expect(cluster.alertState('guest/201/halted')).toBe(alertState);
    expect(cluster.last('guest/201/halted').guest?.vmid).toBe(201);
  });

  test('its end has no duration, and says whether it runs', () => {
    const endAfter = (rows: object[]) =>
      new PolledCluster()
        .lists([{ status: 'io-error' }], 2)
        .lists(rows, 2)
        .last('guest/201/halted');
    expect(endAfter([{}]).text).toMatch(/runs again on ovh1/);
    expect(endAfter([{ status: 'stopped' }]).text).toMatch(/is stopped now/);
    expect(endAfter([]).startedAt).toBeUndefined();
  });
});

describe('a lock was left behind', () => {
  const locked = { lock: 'snapshot' };
  const task = (at: number) => ({ upid: `UPID:ovh1:00001A2B:04D2C3E1:${at.toString(16)}:qmsnapshot:201:root@pam:` });

  test.each<Case>([
    ['it is lifted', (c) => c.lists([{}]), 'resolved'],
    ['another lock takes its place', (c) => c.lists([{ lock: 'backup' }]), 'stays open'],
    ['a later task seems to explain it', (c) => c.sees('/cluster/tasks', [task(c.at)]).lists([locked]), 'stays open'],
    ['the state of the guest is unknown', (c) => c.lists([{ status: 'unknown' }]), 'stays open'],
    ['one list lacks the guest', (c) => c.lists([]), 'stays open'],
    ['two lists lack the guest', (c) => c.lists([], 2), 'no longer seen'],
    ['the guest is hibernated', (c) => c.lists([{ status: 'stopped', lock: 'suspended' }]), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster().lists([locked]).sees('/cluster/tasks', []);
    cluster.waits(600).sees('/cluster/tasks', []).lists([locked]);
    happens(cluster);
    expect(cluster.alertState('guest/201/locked')).toBe(alertState);
    expect(cluster.last('guest/201/locked').guest?.vmid).toBe(201);
  });
});

describe('a backup has left a guest frozen', () => {
  type Backup = Parameters<typeof checkFrozenGuests>[1][number];

  test.each<[string, Partial<Backup>, number | true, number | undefined, string | undefined]>([
    ['a later one freezes and thaws it', { thawed: true }, NOW, NOW + DAY, 'resolved'],
    ['one that ended in the same second does', { thawed: true }, NOW, NOW, 'resolved'],
    ['one of unknown time does', { thawed: true }, NOW, undefined, 'resolved'],
    ['one does after a freeze of unknown time', { thawed: true }, true, 0, 'resolved'],
    ['a later one does without freezing', {}, NOW, NOW + DAY, 'no longer seen'],
    ['a later one cannot thaw it either', { notThawed: 'got timeout' }, NOW, NOW + DAY, 'stays open'],
    ['its freeze times out too', { notFrozen: 'got Timeout', notThawed: 'no' }, NOW, NOW + DAY, 'stays open'],
    ['an earlier one had thawed it', { thawed: true }, NOW, NOW - DAY, undefined],
    ['a later one fails', { thawed: true, result: 'failed' }, NOW, NOW + DAY, undefined],
    ['a later one cannot freeze it', { notFrozen: 'no agent', notThawed: 'no agent' }, NOW, NOW + DAY, undefined],
  ])('%s', (_, backup, since, at, alertState) => {
    const frozen: FrozenGuests = { 201: since };
    const backups = [{ vmid: 201, type: 'qemu', result: 'ok', ...backup } as Backup];
    const [news] = checkFrozenGuests(frozen, backups, { node: 'ovh1', at }, { guests: {} });
    expect(news && alertStateOf(news)).toBe(alertState);
    expect(201 in frozen).toBe(news?.phase !== 'ends');
  });

  test.each<[FrozenGuests, string | undefined, string, string]>([
    [{}, undefined, 'opens', 'erp'],
    [{ 201: NOW - DAY }, 'shop', 'goes-on', 'shop'],
  ])('with %j frozen before, the alert names it and says how to thaw it', (frozen, name, phase, shown) => {
    const backups = [{ vmid: 201, name, type: 'qemu', result: 'ok', notThawed: 'got timeout' } as Backup];
    const guests = { 201: { vmid: 201, name: 'erp', node: 'ovh1', status: 'running', tags: [] } };
    const news = checkFrozenGuests(frozen, backups, { node: 'ovh1', at: undefined }, { guests });
    const alert = { kind: 'guest-locked', severity: 'critical', phase, incident: 'guest/201/frozen', node: 'ovh1' };
    expect(news).toMatchObject([
      { ...alert, guest: { vmid: 201, name: shown }, advice: { id: 'thaw', needs: ['ovh1'] } },
    ]);
    expect([frozen, news[0]?.text]).toEqual([{ 201: true }, expect.stringContaining('Got timeout')]);
  });

  test('a good backup of another guest says nothing, and one without a freeze says why it proves nothing', () => {
    const backups = [202, 201].map((vmid) => ({ vmid, result: 'ok' }) as Backup);
    const news = checkFrozenGuests({ 201: NOW }, backups, { node: 'ovh1', at: NOW }, { guests: {} });
    expect(news).toMatchObject([{ incident: 'guest/201/frozen', text: expect.stringContaining('did not freeze') }]);
  });

  test.each([
    ['running', []],
    ['unknown', []],
    ['stopped', ['no longer seen']],
    [undefined, ['no longer seen']],
  ])('and its state is %s', (status, alertStates) => {
    const frozen: FrozenGuests = { 201: NOW };
    const guests: DetectorWorld['guests'] = status ? { 201: { vmid: 201, node: 'ovh1', status, tags: [] } } : {};
    const news = endAlertsOfStoppedFrozenGuests(frozen, NOW, { guests });
    expect(news.map(alertStateOf)).toEqual(alertStates);
    for (const { incident } of news) expect(incident).toBe('guest/201/frozen');
    expect(news.map(({ guest }) => guest?.vmid)).toEqual(201 in frozen ? [] : [201]);
  });
});

const nightly = (vmid: string, enabled = 1) => ({ id: 'nightly', storage: 'nas', vmid, enabled, schedule: '02:00' });

describe('201 and 202 have no backup job', () => {
  const both = [{}, { vmid: 202 }];
  const jobs = (cluster: PolledCluster, job: object, ...inNone: number[]) =>
    cluster
      .waits(1)
      .sees('/cluster/backup', [job])
      .sees(
        '/cluster/backup-info/not-backed-up',
        inNone.map((vmid) => ({ vmid })),
      );

  test.each<Case>([
    ['both join one', (c) => jobs(c, nightly('100,201,202')), 'resolved'],
    [
      'both join one, and a new guest has none',
      (c) => jobs(c.lists([...both, { vmid: 203 }]), nightly('100,201,202'), 203),
      'resolved',
    ],
    [
      'they join one of two',
      (c) => jobs(c, nightly('100')).sees('/cluster/backup', [{ ...nightly('100'), id: 'weekly' }, nightly('201,202')]),
      'resolved',
    ],
    [
      'both lists of the same second agree',
      (c) => c.lists(both).sees('/cluster/backup-info/not-backed-up', []),
      'resolved',
    ],
    ['one joins', (c) => jobs(c, nightly('100,201'), 202).lists(both), 'stays open'],
    ['they join a disabled job', (c) => jobs(c, nightly('100,201,202', 0)).lists(both), 'stays open'],
    ['one joins, and the other is no longer called uncovered', (c) => jobs(c, nightly('100,201')), 'stays open'],
    ['a newer list of guests confirms that', (c) => jobs(c, nightly('100,201')).lists(both), 'resolved'],
    ['one joins, and the other is destroyed', (c) => jobs(c.lists([{}], 2), nightly('100,201')), 'no longer seen'],
    [
      'one joins, and the other becomes a template',
      (c) => jobs(c.lists([{}, { vmid: 202, template: 1 }]), nightly('100,201')),
      'no longer seen',
    ],
  ])('%s', (_, happens, alertState) => {
    const cluster = jobs(new PolledCluster().lists(both), nightly('100'), 201, 202).waits(60);
    happens(cluster);
    expect(cluster.waits(60).alertState('backup-coverage')).toBe(alertState);
    if (alertState === 'no longer seen') expect(cluster.last('backup-coverage').text).toMatch(/^202.*Removed/s);
  });
});

describe('the backups of 201 and 202 are too old', () => {
  const archives = (cluster: PolledCluster, ...fresh: number[]) =>
    cluster.sees(
      '/nodes/ovh1/storage/nas/content?content=backup',
      [100, 201, 202].map((vmid) => {
        const ctime = vmid === 100 || fresh.includes(vmid) ? NOW - HOUR : NOW - 9 * DAY;
        return { volid: `nas:backup/${vmid}/${ctime}`, vmid, ctime };
      }),
    );

  test.each<Case>([
    ['both are backed up', (c) => archives(c, 201, 202), 'resolved'],
    ['one is backed up', (c) => archives(c, 201), 'stays open'],
    ['one is backed up, and the other destroyed', (c) => archives(c, 201).lists([{}], 2), 'no longer seen'],
    [
      'one is backed up, and the other leaves its job',
      (c) => archives(c, 201).sees('/cluster/backup', [nightly('100,201')]),
      'no longer seen',
    ],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster().lists([{}, { vmid: 202 }]).sees('/cluster/backup', [nightly('100,201,202')]);
    archives(cluster).waits(60);
    happens(cluster);
    expect(cluster.waits(60).alertState('backup-age')).toBe(alertState);
    if (alertState !== 'stays open') expect(cluster.last('backup-age').kind).toBe('backup-recent');
    if (alertState === 'no longer seen') expect(cluster.last('backup-age').text).toMatch(/of 202.*no new backup/s);
  });
});
