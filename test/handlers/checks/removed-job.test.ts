import { test } from 'vitest';
import { removedJobCheck } from '../../../handlers/checks/removed-job.ts';
import { backupJob } from '../../support/commands/fake-cluster-reader.ts';
import { guest, hidden, off } from '../../support/commands/scenario.ts';
import { forAll, jobs } from './backup-scenarios.ts';
import { action, expectFindings, fact, type Row, risk } from './findings.ts';
import { removeJob } from './sample-changes.ts';

const nightly = backupJob('nightly', [103, 117]);
const REMOVAL = [103, 117].map((vmid) => action('backup.remove', 'disruptive', vmid));
const jobless = (vmid: number, names: string) => risk('backups-end', vmid, `left for ${names}.`);
const NONE_LEFT = [...[103, 117].map((vmid) => jobless(vmid, '103 robotoff and 117 wiki')), ...REMOVAL];

// biome-ignore format: this is a table
test.each<Row>([
  ['names the guests that had no other job', removeJob(), NONE_LEFT],
  ['does not count a disabled job', removeJob(), NONE_LEFT, jobs(nightly, forAll('all', { enabled: false }))],
  ['does not count one whose storage is away', removeJob(), NONE_LEFT, jobs(nightly, forAll('all', { storage: 'gone' }))],
  ['does not trust one on a node that is off', removeJob(), [risk('backups-unknown', 117, 'up 117 wiki is'), fact('Still in job all'), ...REMOVAL], jobs(nightly, forAll('all')), off('ovh2')],
  ['does not name a hidden guest', removeJob(), [...[103, 117].map((vmid) => jobless(vmid, '103 robotoff and others that you may not see')), ...REMOVAL], hidden(117)],
  ['names a template', removeJob(), [jobless(190, '190 g190'), action('backup.remove', 'disruptive', 190)], guest(190, { template: true }), jobs(backupJob('nightly', [190]))],
  ['removes two jobs at once', [removeJob(), removeJob({ job: 'weekly' })], NONE_LEFT, jobs(backupJob('nightly', [103]), backupJob('weekly', [117]))],
  ['has no doubt about a guest without a job on a node that is off', removeJob(), NONE_LEFT, off('ovh2')],
])('the check removed-job %s', (_name, ...row) => expectFindings(removedJobCheck, ...row));

test('the check removed-job says which job keeps a guest', () =>
  expectFindings(
    removedJobCheck,
    removeJob(),
    [jobless(103, '103 robotoff'), fact('Still in job weekly: 117 wiki'), ...REMOVAL],
    jobs(nightly, backupJob('weekly', [117]), backupJob('other', [110])),
  ));
