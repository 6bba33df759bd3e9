import { test } from 'vitest';
import { api, CT, config, expectProbeAnswer, gaveUp, is, OK, OUR_MARK, type Row, task } from './probe-answers.ts';

const DISK = 'local-zfs:subvol-103-disk-0';
const kept = { kind: 'last-backup-kept', ...CT, storage: 'pbs', volids: [DISK] } as const;
const listed = (parts: object) =>
  api('/nodes/ovh1/storage/pbs/content', [{ volid: 'pbs:backup/ct/103/x', notes: OUR_MARK, protected: 1, ...parts }]);

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once it is protected', kept, is('done'), listed({})],
  ['waits while it is not', kept, is('absent', 'not protected yet'), listed({ protected: 0 })],
  ['gives up after a failed verification', kept, is('absent', 'FAILED', gaveUp), listed({ verification: { state: 'failed' } })],
  ['gives up if it is gone', kept, is('absent', 'no longer lists', gaveUp), listed({ notes: 'bascule:r-0' })],
  ['gives up after a start, whoever made it', kept, is('absent', 'was started', gaveUp), listed({}), task('vzstart', OK, { who: 'root@pam' })],
  ['counts no start from before the run', kept, is('done'), listed({}), task('vzstart', OK, { secondsAgo: 70 })],
  ['gives up for a new disk', kept, is('absent', 'disk-1', gaveUp), listed({}), config(103, { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv' })],
])('the probe last-backup-kept %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, config(103, { rootfs: DISK }), ...given),
);
