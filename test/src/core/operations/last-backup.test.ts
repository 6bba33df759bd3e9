import { test } from 'vitest';
import type { BackupFile } from '../../../../src/core/backups/backups.ts';
import {
  api,
  CT,
  config,
  expectProbeAnswer,
  type Given,
  gaveUp,
  is,
  OK,
  OUR_MARK,
  type Row,
  task,
} from './probe-answers.ts';

const DISK = 'local-zfs:subvol-103-disk-0';
const kept = { kind: 'last-backup-kept', ...CT, storage: 'pbs', volids: [DISK] } as const;
const listed = (parts: object) =>
  api('/nodes/ovh1/storage/pbs/content', [{ volid: 'pbs:backup/vm/103/x', notes: OUR_MARK, protected: 1, ...parts }]);

/** The backup has `/srv/.pxarexclude` with this text, and so many other folders. */
const ofContainer =
  (time: string, text: string, folders = 0): Given =>
  (scenario) => {
    listed({ volid: `pbs:backup/ct/103/${time}` })(scenario);
    const top = ['srv', ...Array.from({ length: folders }, String)].map((name) => ({ name, type: 'directory' }));
    const tree = new Map<string, BackupFile[]>([
      ['/', top],
      ['/srv', [{ name: '.pxarexclude', type: 'file', size: text.length }]],
    ]);
    scenario.reader = {
      backupFiles: async (_node, _storage, _volid, path) => tree.get(path) ?? [],
      backupFile: async () => Buffer.from(text),
    };
  };

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once it is protected', kept, is('done'), listed({})],
  ['waits while it is not', kept, is('absent', 'not protected yet'), listed({ protected: 0 })],
  ['gives up after a failed verification', kept, is('absent', 'FAILED', gaveUp), listed({ verification: { state: 'failed' } })],
  ['waits for a verification that it needs', { ...kept, mustBeVerified: true }, is('absent', 'not verified yet'), listed({})],
  ['is done after that', { ...kept, mustBeVerified: true }, is('done'), listed({ verification: { state: 'ok' } })],
  ['is done for a container without patterns', kept, is('done'), ofContainer('a', '# none\n!/keep\n')],
  ['gives up for a pattern, and names its file', kept, is('absent', '/srv/.pxarexclude', gaveUp), ofContainer('b', '/photos\n')],
  ['waits while folders are left to search', kept, is('absent', '300 folders'), ofContainer('c', '', 400)],
  ['gives up if it is gone', kept, is('absent', 'no longer lists', gaveUp), listed({ notes: 'bascule:r-0' })],
  ['gives up after a start, whoever made it', kept, is('absent', 'was started', gaveUp), listed({}), task('vzstart', OK, { who: 'root@pam' })],
  ['counts no start from before the run', kept, is('done'), listed({}), task('vzstart', OK, { secondsAgo: 70 })],
  ['gives up for a new disk', kept, is('absent', 'disk-1', gaveUp), listed({}), config(103, { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv' })],
])('the probe last-backup-kept %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, config(103, { rootfs: DISK }), ...given),
);
