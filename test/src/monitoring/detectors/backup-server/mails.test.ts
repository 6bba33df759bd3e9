import { expect, test } from 'vitest';
import { gistOf } from '../../detector-driver.ts';
import { body, newsOfPbsHook, pbsFields } from '../webhook-bodies.ts';

test.each([
  [
    body(pbsFields('gc'), "Garbage Collect Datastore 'zpool' successful", 'Datastore:  zpool\n'),
    'datastore-gc-finished info note',
  ],
  [
    body(pbsFields('gc'), "Garbage Collect Datastore 'zpool' successful", 'Datastore:  zpool\nStill bad chunks:  3\n'),
    'datastore-gc-finished warning note',
  ],
  [
    body(pbsFields('gc'), "Garbage Collect Datastore 'zpool' failed", 'Garbage collection failed: EIO\n', 'error'),
    'datastore-gc-failed error opens',
  ],
  [body(pbsFields('verify'), "Verify Datastore 'zpool' successful"), 'backup-verify-finished info note'],
  [body(pbsFields('prune'), "Pruning datastore 'failed-disks' successful"), 'datastore-prune-finished info note'],
  [
    body(pbsFields('prune'), "Pruning datastore 'zpool' failed", 'Pruning failed: EIO\n', 'error'),
    'datastore-prune-failed error opens',
  ],
  [
    body(
      { ...pbsFields('tape-backup'), 'media-pool': 'weekly' },
      "Tape Backup 'zpool' failed",
      'Tape Backup failed: no tape\n',
      'error',
    ),
    'backup-failed error opens',
  ],
  [
    body({ type: 'tape-load', hostname: 'pbs' }, "Load Media 'T1' request for drive 'd0'", '', 'notice'),
    'system-mail notice note',
  ],
])('a backup server says what it did (%#)', (text, gist) => {
  expect(gistOf(newsOfPbsHook(text))).toEqual([gist]);
});

// Rendered by other handlebars than Proxmox's own, they may stand in one line.
test.each(['\n  ', '  '])('a backup server names the snapshots that did not verify, parted by %j', (between) => {
  const failed = ['ct/103/2026-11-12T01:00:01Z', 'vm/201/2026-11-12T02:00:00Z'].join(between);
  const message = `Job ID: v-1\nDatastore: zpool\n\nVerification failed on these snapshots/groups:\n\n  ${failed}\n\n\nPlease visit the web interface`;
  expect(newsOfPbsHook(body(pbsFields('verify'), "Verify Datastore 'zpool' failed", message, 'error'))).toMatchObject([
    {
      kind: 'backup-verify-failed',
      severity: 'error',
      jobId: 'v-1',
      facts: {
        datastore: 'zpool',
        reason: expect.stringMatching(/^2 backups damaged: /),
        snapshots: ['ct/103/2026-11-12T01:00:01Z', 'vm/201/2026-11-12T02:00:00Z'],
      },
    },
  ]);
});
