import { describe, expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

const NOW = 1_795_000_000;
const LOCKED = 'guest-locked warning opens';
const DOWN = 'guest-down warning opens';
const HOURS = 60;

const task = (type: string, id: string, node = 'pve', age = 3600) => ({
  upid: `UPID:${node}:00001A2B:04D2C3E1:${(NOW - age).toString(16)}:${type}:${id}:root@pam:`,
});

/** `polls` lets minutes pass with guest 502 and the list of tasks in that state. */
function cluster(withAgent: string[] = []) {
  const watch = new DetectorDriver();
  watch.limits = { ...watch.limits, withAgent };
  let at = NOW;
  function polls(minutes: number, state: object, tasks: Partial<Observation> = {}): string[] {
    const before = watch.news.length;
    const guest = { type: 'qemu', vmid: 502, name: 'archive', node: 'pve', status: 'running', ...state };
    for (const end = at + minutes * 60; at < end; at += 60) {
      watch.sees('/cluster/tasks', [], at, tasks);
      watch.sees('/cluster/resources', [guest], at);
      watch.sees('/nodes/pve/qemu/502/config', { onboot: 1 }, at);
    }
    return gistOf(watch.news.slice(before).filter(({ guest }) => guest?.vmid === 502));
  }
  return { polls, all: () => watch.news, last: () => watch.news.at(-1)! };
}

describe('a lock that no running task explains', () => {
  test('is posted once after ten minutes, hides no crash, and is resolved only when it is seen to be gone', () => {
    const { polls, last } = cluster();
    const lock = 'snapshot-delete';
    expect(polls(10, { lock })).toEqual([]);
    expect(polls(20, { lock })).toEqual([LOCKED]);
    expect(last().text).toContain('Guest LOCKED: 502 archive on pve (snapshot-delete)');
    expect(last().offers).toEqual([{ label: 'Unlock 502', command: 'vm unlock', options: { vmid: '502' } }]);
    expect(polls(3, { lock }, { data: [task('qmsnapshot', '502')] })).toEqual([]);
    expect(polls(3, { status: 'unknown' })).toEqual([]);
    expect(polls(20, { lock, status: 'stopped' })).toEqual([DOWN]);
    expect(last().offers).toMatchObject([{ label: 'Start 502', command: 'vm start', options: { vmid: '502' } }]);
    expect(polls(1, { status: 'stopped' })).toEqual(['guest-up info ends']);
    expect([last().incident, last().unseen]).toEqual(['guest/502/locked', undefined]);
  });

  test('hides no crash either if a backup left it before monitoring began', () => {
    const { polls } = cluster();
    expect(polls(15, { lock: 'backup' })).toEqual([LOCKED]);
    expect(polls(3, { lock: 'backup', status: 'stopped' })).toEqual([DOWN]);
  });

  test('is no longer seen when its guest is removed', () => {
    const { polls, last } = cluster();
    polls(15, { lock: 'clone' });
    polls(2, { vmid: 404 });
    expect(last()).toMatchObject({ incident: 'guest/502/locked', unseen: true });
  });

  test('gets an hour if somebody mounted the container, and no button, since unlock refuses that', () => {
    const { polls, last } = cluster();
    const mounted = { type: 'lxc', lock: 'mounted' };
    expect([polls(60, mounted), polls(2, mounted)]).toEqual([[], [LOCKED]]);
    expect(last().text).toContain('pct unmount 502');
    expect(last().offers).toBeUndefined();
  });
});

describe('a task that does not end', () => {
  test.each([
    ['snapshot', 'qmsnapshot', 2],
    ['migrate', 'qmigrate', 12],
  ])('is posted when it has held the lock %s for too long, and then hides no crash', (lock, type, limit) => {
    const { polls, last, all } = cluster(['pve']);
    const hanging = task(type, '502');
    const tasks = { data: [hanging] };
    expect(polls((limit - 1) * HOURS - 5, { lock }, tasks)).toEqual([]);
    expect(polls(4, { lock }, tasks)).toEqual([]);
    expect(polls(2, { lock }, tasks)).toEqual([LOCKED]);
    expect(last().text).toContain(`The guest’s task (${type}) has been running since`);
    expect(last().offers).toEqual([
      { label: 'Stop the task of 502', command: 'task stop', options: { id: hanging.upid } },
    ]);
    expect(polls(30, { lock, status: 'stopped' }, tasks)).toEqual([DOWN]);
    expect(polls(3, { lock, status: 'stopped' }, { status: 500 })).toEqual([]);
    expect(polls(1, { lock, status: 'stopped' })).toEqual([
      'guest-locked warning goes-on',
      'guest-down warning goes-on',
    ]);
    expect(all().at(-2)?.offers).toMatchObject([{ command: 'vm unlock' }]);
  });

  test('hides no crash either if it is a move that began just before the guest went down', () => {
    const { polls } = cluster();
    const tasks = { data: [task('qmigrate', '502', 'pve', 0)] };
    const down = { lock: 'migrate', status: 'stopped' };
    polls(2, { lock: 'migrate' }, tasks);
    expect([polls(20, down, tasks), polls(1, down, tasks)]).toEqual([[], [DOWN]]);
    expect(polls(13 * HOURS, down, tasks)).toEqual([]);
  });

  test.each([
    ['without the node program', [], task('qmmove', '502')],
    ['of two guests', ['pve'], task('qmmove', '404-scsi0>502-scsi1')],
  ])('gets no button %s, since task stop would be refused', (_, withAgent, row) => {
    const { polls, last } = cluster(withAgent);
    expect(polls(12 * HOURS, { lock: 'disk' }, { data: [row] })).toEqual([LOCKED]);
    expect(last().text).toContain('stop it in Proxmox');
    expect(last().offers).toBeUndefined();
  });

  test('is not posted as a lock if it is a backup, which has an alert of its own', () => {
    const { polls, all } = cluster();
    const tasks = { data: [task('vzdump', '')] };
    polls(1, {});
    expect(polls(24 * HOURS + 30, { lock: 'backup', status: 'stopped' }, tasks)).toEqual([DOWN]);
    expect(all().filter(({ kind }) => kind === 'backup-hangs')).toHaveLength(1);
  });

  test('hides the crash of a guest that the backup has not locked for 20 minutes at most', () => {
    const { polls } = cluster();
    const tasks = { data: [task('vzdump', '', 'pve', 0)] };
    polls(1, {});
    expect(polls(20, { status: 'stopped' }, tasks)).toEqual([]);
    expect(polls(10, { status: 'stopped' }, tasks)).toEqual([DOWN]);
  });

  test('hides no crash of a guest that was first seen running during a backup', () => {
    const { polls } = cluster();
    const tasks = { data: [task('vzdump', '')] };
    polls(30, {}, tasks);
    expect(polls(21, { status: 'stopped' }, tasks)).toEqual([DOWN]);
  });
});

test('a VM that a long backup starts only to copy it is not down afterwards, although the list lags', () => {
  const { polls } = cluster();
  const tasks = { data: [task('vzdump', '', 'pve', 7200)] };
  polls(1, { status: 'stopped' }, tasks);
  polls(30, { lock: 'backup' }, tasks);
  polls(1, {}, tasks);
  expect(polls(30, { status: 'stopped' }, tasks)).toEqual([]);
});

test.each([
  ['its console', 'snapshot', task('vncproxy', '502')],
  ['a task that has ended', 'snapshot', { ...task('qmsnapshot', '502'), status: 'got timeout' }],
  ['a task of another guest', 'snapshot', task('qmsnapshot', '5020')],
  ['a backup', 'snapshot', task('vzdump', '')],
  ['a backup of another guest', 'backup', task('vzdump', '404')],
  ['a backup on another node', 'backup', task('vzdump', '', 'backup')],
])('%s does not explain the lock %s', (_, lock, row) => {
  expect(cluster().polls(15, { lock }, { data: [row] })).toEqual([LOCKED]);
});

test.each([
  ['backup', [task('vzdump', '')]],
  ['rollback', [{ ...task('qmrollback', '502'), status: 'RUNNING' }]],
  ['migrate', [task('qmigrate', '502', 'proxmox')]],
  ['clone', [task('qmclone', '404', 'proxmox')]],
  ['create', [task('vzclone', '404')]],
  ['disk', [task('move_volume', '404-mp0>502-mp1')]],
  ['suspended', []],
])('a guest that stands still with the lock %s and its task, if that has one, is no news', (lock, data) => {
  const { polls } = cluster();
  polls(1, {});
  expect(polls(15, { lock, status: 'stopped' }, { data })).toEqual([]);
});

test.each([{ status: 500 }, { data: '<html>' }, { data: [{ upid: 'cut off' }] }, { data: [null] }])(
  'a list of tasks that is %j neither proves that a lock was left, nor lets it excuse a crash for long',
  (answer) => {
    const { polls } = cluster();
    polls(3, { lock: 'snapshot' }, { data: [task('qmsnapshot', '502')] });
    expect(polls(21, { lock: 'snapshot', status: 'stopped' }, answer)).toEqual([DOWN]);
    expect(polls(5, { lock: 'snapshot', status: 'stopped' })).not.toContain(LOCKED);
  },
);
