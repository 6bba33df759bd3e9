import { expect, test } from 'vitest';
import { HOUR } from '../../../../../src/core/basics/time-units.ts';
import { NOW } from '../../sample-resources.ts';
import { good } from '../../vzdump-lines.ts';
import { nightlyJob, ran } from './backup-runs.ts';

const LEFT_OUT =
  'INFO: temporary directory is on NFS, disabling xattr and acl support, consider configuring a local tmpdir via /etc/vzdump.conf';

function siteWithoutAcls() {
  const site = nightlyJob();
  const log = good(101).toSpliced(1, 0, LEFT_OUT, 'INFO: Total bytes written: 5000000000 (4.7GiB, 13MiB/s)');
  const run = ran(site.watch, NOW, 'OK', [
    'INFO: starting new backup job: vzdump 101 --storage nas',
    ...log,
    'TASK OK',
  ]);
  const notices = (hours: number) => {
    site.watch.waits(NOW + hours * HOUR);
    return site.watch.news.filter(({ incident }) => incident === 'backup-acls');
  };
  return { ...site, run, notices };
}

test('a backup without ACLs succeeds, and a notice names the remedy and its room', () => {
  const { run, notices } = siteWithoutAcls();
  expect(run.map(({ kind }) => kind)).toEqual(['backup-succeeded']);
  expect(notices(1)).toMatchObject([
    { severity: 'notice', text: expect.stringMatching(/101 proxy.*tmpdir with 5 GiB free/) },
  ]);
});

test.each([
  ['the next backup to that storage has them', 101, '--storage nas', ['opens', 'ends']],
  ['a backup to another storage has them, while the job still writes to the share', 101, '--storage pbs', ['opens']],
  ['another container is backed up', 102, '--storage nas', ['opens']],
])('when %s', (_, vmid, where, phases) => {
  const { backsUp, notices } = siteWithoutAcls();
  notices(1);
  backsUp(2, vmid, where);
  expect(notices(3).map(({ phase }) => phase)).toEqual(phases);
});
