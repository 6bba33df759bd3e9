import { describe, expect, test } from 'vitest';
import { thinPoolAdvice } from '../../../../adapters/simulator/cluster/thin-pools.ts';
import { findReplicationCause, replicationAdvice } from '../../../../src/core/pve/replication-cause.ts';
import { endReceiveLine } from '../../../../src/core/pve/unfinished-receive.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { saidOf } from '../../monitoring/recorded-cases.ts';

const LVM_ADVICE = thinPoolAdvice({ type: 'lvmthin' }, 'vm-110-disk-0');

/** Every log must have the same cause with LVM's harmless advice in it. */
const causeOf: typeof findReplicationCause = (log, run) => {
  const cause = findReplicationCause(log, run);
  const advice = LVM_ADVICE.map((line) => `2026-11-13 09:45:05 103-0: ${line}`);
  expect(findReplicationCause([...advice, ...log, ...advice], run)).toEqual(cause);
  return cause;
};

test.each([
  ['cannot receive incremental stream: out of space', 'out of space on ovh3'],
  ["cannot create snapshot 'rpool/x@__replicate__': out of space", 'out of space on ovh2'],
  [
    'No common base snapshot on volume(s) local-zfs:subvol-103-disk-0',
    'no common snapshot with ovh3: the job must be created again',
  ],
  ['ssh: connect to host 10.0.0.3 port 22: No route to host', 'no connection to ovh3'],
  ["volume 'rpool/data/vm-103-disk-0' already exists", 'volume rpool/data/vm-103-disk-0 already exists on ovh3'],
  ['Host key verification failed.', 'Host key verification failed.'],
  ['something nobody ever saw', 'something nobody ever saw'],
])('of "%s" the cause is %s', (line, cause) => {
  expect(causeOf([`2026-11-13 09:45:05 103-0: ${line}`], { source: 'ovh2', target: 'ovh3' })?.says).toBe(cause);
});

test('a slow pool is no lock that was taken', () => {
  const error = "command 'zfs list -o name -Hp rpool/data' failed: got timeout";
  expect(causeOf([], { source: 'ovh2', target: 'ovh3', error })?.says).toBe('ZFS on ovh2 did not answer in time');
});

test.each([
  ['out of space on ovh3', 'free space on ovh3, then run it again.'],
  ['No route to host', 'check power and network of ovh3.'],
  ["volume 'x' already exists", 'if nothing uses x on ovh3, rename or delete it there, then run it again.'],
  [undefined, 'read its log in Proxmox, under Replication.'],
])('with the error "%s" the advice is "%s", and needs its node', (error, says) => {
  const advice = replicationAdvice(causeOf([], { target: 'ovh3', error }), 'ovh3', 'ovh2');
  expect(advice.says).toBe(says);
  expect(advice.needs).toContain(error ? 'ovh3' : 'ovh2');
});

describe('of a recorded replication that fails the channel says', () => {
  test('which old volume is in its way, and not that the other node cannot be reached', () => {
    const said = saidOf('05');
    expect(said.join('\n')).toContain("volume 'rpool/data/vm-140-disk-0' already exists");
    expect(said.join('\n')).toContain('rpool/data/vm-140-disk-0 on pve2');
    expect(said.join('\n')).not.toMatch(/reach|ssh|connection|I\/O/i);
  });

  test('that ZFS was too slow, and not that a lock was taken', () => {
    const said = saidOf('06');
    expect(said.join('\n')).toContain('ZFS on pve1 did not answer in time');
    expect(said.join('\n')).not.toMatch(/lock/i);
  });
});

test.each([
  [
    'volume rpool/data/vm-9-disk-0 already exists on Node-B',
    "cannot receive new filesystem stream: destination 'rpool/data/vm-9-disk-0' exists",
  ],
  [undefined, 'cannot receive incremental stream: destination rpool/data/vm-9-disk-0 has been modified'],
  [
    'no common snapshot with Node-B: the job must be created again',
    'cannot receive incremental stream: most recent snapshot of rpool/x does not match incremental source',
  ],
  [undefined, 'cannot receive: pool I/O is currently suspended, I/O error'],
  [undefined, 'client_loop: send disconnect: Connection reset'],
])('of a replication that ends in a broken pipe the known cause is %s, and the quote “%s”', (cause, said) => {
  const log = ['start replication job', "warning: cannot send 'rpool/x@a': Broken pipe", said];
  const lines = log.map((line) => `2026-12-10 14:05:00 9-0: ${line}`);
  const error = "command 'set -o pipefail && pvesm export x | ssh root@b -- pvesm import x' failed: exit code 255";
  expect(causeOf(lines, { source: 'Node-A', target: 'Node-B', error })).toMatchObject({
    says: cause ?? said,
    quote: said,
  });
});

test.each([
  [
    'cannot send tank/vm-205-disk-0@x: encrypted dataset tank/vm-205-disk-0 may not be sent with properties without the raw flag',
    'move tank/vm-205-disk-0 to unencrypted storage',
  ],
  [
    "zfs error: cannot open 'rpool/data/vm-105-state-before-update': dataset does not exist",
    'snapshot delete vmid:105 snapshot:before-update',
  ],
  [
    'volume vm-105-state-before-update does not exist on storage tank',
    'snapshot delete vmid:105 snapshot:before-update',
  ],
])('after "%s" the advice has "%s"', (error, words) => {
  const { says } = replicationAdvice(causeOf([], { target: 'ovh3', error }));
  expect(cardTextAsString(says)).toContain(words);
});

test('a job that an unfinished receive blocks gets the line that ends it', () => {
  const log = [
    "(remote_prepare_local_job) cannot destroy 'rpool/data/vm-101-disk-0@__replicate_101-0_1__': snapshot has dependent clones",
    "(remote_prepare_local_job) use '-R' to destroy the following datasets:",
    '(remote_prepare_local_job) zfs error: rpool/data/vm-101-disk-0/%recv',
    'cannot receive incremental stream: dataset is busy',
  ];
  const { says } = replicationAdvice(causeOf(log, { target: 'pve1' }), 'pve1');
  expect(cardTextAsString(says)).toContain(`on pve1: ${endReceiveLine([101])}`);
});

test('a missing disk is recognised in the words of an updated node', () => {
  const error = 'volume subvol-103-disk-1 does not exist on storage local-zfs';
  expect(causeOf([], { target: 'ovh3', error })).toMatchObject({ code: 'missing' });
});
