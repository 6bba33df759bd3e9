import { expect, test } from 'vitest';
import { type Case, PolledCluster } from '../alert-state.ts';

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
])('a lock was left behind, and %s', (_, happens, alertState) => {
  const cluster = new PolledCluster().lists([locked]).sees('/cluster/tasks', []);
  cluster.waits(600).sees('/cluster/tasks', []).lists([locked]);
  happens(cluster);
  expect(cluster.alertState('guest/201/locked')).toBe(alertState);
  expect(cluster.last('guest/201/locked').guest?.vmid).toBe(201);
});

test.each([
  ['stopped', 'migrate', 'keep this copy off'],
  ['running', 'migrate', 'vm unlock'],
  ['stopped', 'snapshot', 'vm unlock'],
])('the advice for a %s guest with the lock %s is: %s', (status, lock, advice) => {
  const cluster = new PolledCluster().lists([{ status, lock }]).sees('/cluster/tasks', []);
  cluster.waits(600).sees('/cluster/tasks', []).lists([{ status, lock }]);
  expect(cluster.last('guest/201/locked').text).toContain(advice);
});
