import { describe, expect, test } from 'vitest';
import { findReplicationCause } from '../../../../../src/core/pve/replication-cause.ts';
import { saidOf } from '../../recorded-cases.ts';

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
  expect(findReplicationCause(lines, { source: 'Node-A', target: 'Node-B', error })).toMatchObject({
    says: cause ?? said,
    quote: said,
  });
});
