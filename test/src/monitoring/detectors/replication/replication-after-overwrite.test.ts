import { describe, expect, test } from 'vitest';
import { HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { lastSeenIn } from '../../../../../src/monitoring/last-seen.ts';
import { copiedAt, jobOf, NINE, Node } from './replicating-node.ts';

const COPIED = NINE - 300;
const NO_BASE = 'No common base snapshot on volume(s) local-zfs:vm-100-disk-0';
const failing = { fail_count: 3, last_try: NINE, next_sync: NINE + 900, error: NO_BASE };

function overwritten(replacedDisks: Record<number, number> = { 100: COPIED + 1 }) {
  const node = new Node();
  node.memory.world.replacedDisks = replacedDisks;
  return node;
}

const mail = JSON.stringify({
  timestamp: NINE,
  title: "Replication Job: '100-0' failed ",
  message: `Replication job '100-0' with target 'ovh3' failed!\n\nLast successful sync: 2027-01-13 08:55:00\nFailure count: 1\n\nError:\n${NO_BASE}\n`,
  fields: { type: 'replication', 'job-id': '100-0', hostname: 'ovh2' },
});

describe.each([
  ['polled', (node: Node) => node.looks([jobOf(100, failing)], NINE)],
  ['mailed', (node: Node) => node.sees('/hooks/pve/off', mail, NINE, { zone: 'UTC' })],
])('a %s failure of replication', (_, fail) => {
  const alertOf = (node: Node) => fail(node).find(({ kind }) => kind === 'replication-failed');

  test('says that a guest has no replica if it was overwritten after the last copy', () => {
    const alert = alertOf(overwritten());
    expect(alert).toMatchObject({ phase: 'opens', advice: { id: 'renew-replication' } });
    expect(JSON.stringify(alert)).toContain('If ovh2 fails, the guest has no replica.');
    expect(alert?.facts).not.toHaveProperty('lastSync');
  });

  test.each([
    ['before the last copy', { 100: COPIED - 1 }],
    ['of another guest', { 103: COPIED + 1 }],
  ])('dates the copy after an overwrite %s', (_, replacedDisks) => {
    expect(alertOf(overwritten(replacedDisks))?.facts).toMatchObject({ lastSync: COPIED });
  });
});

test('an open alert no longer dates the copy once its guest is overwritten, and ends with the first new copy', () => {
  const node = overwritten({});
  node.looks([jobOf(100, failing)], NINE);
  node.memory.world.replacedDisks = { 100: NINE + 30 };
  const [reworded] = node.looks([jobOf(100, failing)], NINE + MINUTE);
  expect(reworded).toMatchObject({ kind: 'replication-failed', phase: 'goes-on' });
  expect(reworded?.facts).not.toHaveProperty('lastSync');

  const ended = node.looks([jobOf(100, copiedAt(NINE + 2 * MINUTE))], NINE + 3 * MINUTE);
  expect(ended).toMatchObject([{ kind: 'replication-recovered', phase: 'ends' }]);
});

test('the replica of an overwritten guest has no tick until its next run, and calls nobody', () => {
  const node = overwritten();
  expect(node.minutesUntilAlerts([jobOf(100)], 4 * MINUTE)).toEqual({});
  expect(node.states(NINE + 4 * MINUTE)).toEqual(['excused']);
  expect(lastSeenIn(node.memory)).toMatchObject({ replicas: [], jobsOfReplacedDisks: ['100-0'] });

  node.looks([jobOf(100, copiedAt(NINE + 4 * MINUTE))], NINE + 5 * MINUTE);
  expect(node.states(NINE + 5 * MINUTE)).toEqual(['good']);
  expect(lastSeenIn(node.memory)).toMatchObject({ replicas: [{ vmid: 100 }], jobsOfReplacedDisks: [] });
});

test('a run that does not come after an overwrite is as late as any other', () => {
  const node = overwritten();
  const usual = new Node().minutesUntilAlerts([jobOf(100)], 15 * MINUTE);
  expect(node.minutesUntilAlerts([jobOf(100)], 15 * MINUTE)).toEqual(usual);
  expect(node.news.filter(({ phase }) => phase === 'opens')).toMatchObject([{ kind: 'replication-overdue' }]);
});

test('the run that sends all new disks may take hours while it moves, like a first copy', () => {
  const node = overwritten();
  node.sent = (seconds) => `${seconds}M`;
  const running = jobOf(100, { pid: 4711, last_try: NINE });
  expect(node.minutesUntilAlerts([running], 2 * HOUR, 2 * MINUTE)).toEqual({});
});
