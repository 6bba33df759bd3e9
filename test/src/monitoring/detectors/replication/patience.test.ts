import { describe, expect, test } from 'vitest';
import { HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { PlainDetectorDriver } from '../../detector-driver.ts';
import { NOW } from '../../sample-resources.ts';
import { LIST, row, unreachable } from './replication-jobs.ts';

const NO_BASE = 'No common base snapshot on volume(s) local-zfs:vm-103-disk-0';
const TIMEOUT = "command 'zfs snapshot rpool/data/vm-103-disk-0@x' failed: got timeout";
const UNKNOWN = 'something nobody ever saw';
const EXIT_CODE = "command 'pvesm export x | ssh y' failed: exit code 1";

interface Failure {
  readonly error: string;
  /** A line that only the log has. */
  readonly log?: string;
  /** The age of the copy at the first failure, in minutes. */
  readonly age: number;
  /** `watch.replicationFailing`, in seconds. */
  readonly setting?: number;
  /** The cluster had no quorum so many minutes before the first failure. */
  readonly noQuorum?: number;
}

const quorum = (quorate: number) => [{ type: 'cluster', name: 'off', quorate }];

function driverWith({ setting, noQuorum }: Failure) {
  const watch = new PlainDetectorDriver();
  if (setting) watch.limits = { ...watch.limits, replicationSeconds: setting };
  if (noQuorum) {
    watch.sees('/cluster/status', quorum(0), NOW - noQuorum * MINUTE);
    watch.sees('/cluster/status', quorum(1), NOW - noQuorum * MINUTE + 10);
    watch.news.length = 0;
  }
  return watch;
}

const isOpen = ({ news }: PlainDetectorDriver) => news.some(({ phase }) => phase === 'opens');

function poll(watch: PlainDetectorDriver, { error, log, age }: Failure, minute: number, more: object) {
  const at = NOW + minute * MINUTE;
  watch.sees(LIST, [row({ last_sync: NOW - age * MINUTE, next_sync: at + MINUTE, error, ...more })], at);
  watch.sees(`${LIST}/103-0/log?limit=0`, log ? [{ n: 1, t: `2026-11-13 09:45:05 103-0: ${log}` }] : [], at);
}

/** Proxmox tries at these minutes, and fails each time. */
function minuteOfAlert(failure: Failure, tries = [0, 5, 15], duration = 4) {
  const watch = driverWith(failure);
  for (let minute = 0; minute <= 15; minute += 1) {
    const past = tries.filter((tried) => tried <= minute);
    const last_try = NOW + past.at(-1)! * MINUTE - duration;
    poll(watch, failure, minute, { fail_count: past.length, last_try, duration });
    if (isOpen(watch)) return minute;
  }
  return undefined;
}

describe('a polled replication that keeps failing', () => {
  test.each<[string, Failure, number]>([
    ['no common snapshot', { error: NO_BASE, age: 1 }, 0],
    ['a full target', { error: EXIT_CODE, log: 'cannot receive incremental stream: out of space', age: 1 }, 0],
    ['a volume that exists', { error: unreachable, log: "volume 'rpool/vm-103-disk-0' already exists", age: 1 }, 0],
    ['a refused host key', { error: unreachable, log: 'Host key verification failed.', age: 1 }, 0],
    ['a refused login', { error: unreachable, log: 'root@10.0.0.3: Permission denied (publickey).', age: 1 }, 0],
    ['a full target and a cut connection', { error: 'out of space: connection closed', age: 15 }, 0],
    ['a timeout', { error: TIMEOUT, age: 15 }, 5],
    ['a timeout, on a short schedule', { error: TIMEOUT, age: 1 }, 5],
    ['a cut connection that only its log names', { error: EXIT_CODE, log: 'Connection reset by peer', age: 15 }, 5],
    ['a refused connection', { error: unreachable, log: 'port 22: Connection refused', age: 15 }, 5],
    ['an unknown cause', { error: UNKNOWN, age: 15 }, 0],
    ['an unknown cause, on a short schedule', { error: UNKNOWN, age: 1 }, 14],
    ['an unknown cause on the target', { error: unreachable, log: `error: ${UNKNOWN}`, age: 1 }, 14],
    ['a lasting cause, just after quorum has returned', { error: NO_BASE, age: 1, noQuorum: 1 }, 9],
    ['a lasting cause and an old copy, just after that', { error: NO_BASE, age: 15, noQuorum: 1 }, 0],
    ['a second timeout, just after that', { error: TIMEOUT, age: 1, noQuorum: 1 }, 9],
    ['a lasting cause, with a longer setting', { error: NO_BASE, age: 1, setting: HOUR }, 15],
    ['a lasting cause, with a shorter setting', { error: NO_BASE, age: 1, setting: 4 * MINUTE }, 3],
    ['a timeout, with a shorter setting', { error: TIMEOUT, age: 15, setting: MINUTE }, 0],
  ])('for %s is posted in its time', (_, failure, minute) => {
    expect(minuteOfAlert(failure)).toBe(minute);
  });

  test('waits seven minutes for a retry that does not come', () => {
    expect(minuteOfAlert({ error: TIMEOUT, age: 15 }, [0])).toBe(7);
  });

  test('waits for the retry of a long run, which is due as soon as that has failed', () => {
    expect(minuteOfAlert({ error: TIMEOUT, age: 35 }, [0], 20 * MINUTE)).toBe(2);
  });
});

describe('the mail about a failing replication', () => {
  const mail = ({ error, age }: Failure, count: number) => ({
    timestamp: NOW,
    title: "Replication Job: '103-0' failed ",
    message: `Replication job '103-0' with target 'ovh3' failed!\n\nFailure count: ${count}\n\nError:\n${error}\n`,
    fields: { type: 'replication', 'job-id': '103-0', hostname: 'ovh2' },
    lastSync: NOW - age * MINUTE,
  });

  function opens(failure: Failure, count: number, heldUntil?: number) {
    const watch = driverWith(failure);
    const { lastSync, ...body } = mail(failure, count);
    watch.sees(LIST, [row({ last_sync: lastSync, last_try: lastSync })], lastSync + 10);
    const { jobs } = watch.memory.parts['replication'] as { jobs: Record<string, object> };
    Object.assign(jobs['103-0']!, { heldUntil });
    watch.sees('/hooks/pve/off', JSON.stringify(body), NOW);
    return isOpen(watch);
  }

  test.each<[string, Failure, number, boolean]>([
    ['a lasting cause', { error: NO_BASE, age: 1 }, 1, true],
    ['a lasting cause, just after quorum has returned', { error: NO_BASE, age: 1, noQuorum: 2 }, 1, false],
    ['a lasting cause, long after that', { error: NO_BASE, age: 1, noQuorum: 10 }, 1, true],
    ['a first timeout', { error: TIMEOUT, age: 15 }, 1, false],
    ['a second timeout', { error: TIMEOUT, age: 6 }, 2, true],
    ['the first exit code of ssh', { error: unreachable, age: 15 }, 1, false],
    ['the second exit code of ssh', { error: unreachable, age: 20 }, 2, true],
    ['an unknown cause and an old copy', { error: UNKNOWN, age: 15 }, 1, true],
    ['an unknown cause and a recent copy', { error: UNKNOWN, age: 14 }, 2, false],
    ['a lasting cause, with a longer setting', { error: NO_BASE, age: 15, setting: HOUR }, 1, false],
    ['a first timeout, with a shorter setting', { error: TIMEOUT, age: 15, setting: MINUTE }, 1, true],
  ])('decides like a poll for %s', (_, failure, count, isPosted) => {
    expect(opens(failure, count)).toBe(isPosted);
  });

  test('waits for a target that is just back, whatever the cause', () => {
    expect(opens({ error: NO_BASE, age: 1 }, 1, NOW + MINUTE)).toBe(false);
  });
});
