import { expect, test } from 'vitest';
import { whatIsLeftCheck } from '../../../handlers/checks/what-is-left.ts';
import { backupClaim } from '../../../src/core/backups/usable-backups.ts';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import type { Backup, ReplicationJob, ReplicationState } from '../../../src/core/cluster/cluster.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { dangersNotApproved, isAsApproved } from '../../../src/requests/changed-plans/as-approved.ts';
import { planOf } from '../../support/commands/call-command.ts';
import {
  backup,
  backupJob,
  type FakeWorld,
  fourNodes,
  job,
  prunable,
} from '../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import {
  aboutCluster,
  all,
  around,
  disks,
  type Given,
  hidden,
  inContext,
  itsJob,
  plan,
  planWith,
  storage,
  world,
} from '../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from './findings.ts';
import {
  backUp,
  deleteBackup,
  destroy,
  ROOT_DISK,
  removeDisk,
  replace,
  replication,
  rollback,
  UNUSED_DISK,
} from './sample-changes.ts';

/** The backups of 103 are a day apart, and the newest comes first. */
const nth = (index: number, marks?: Partial<Backup>) => backup(103, 10 + 24 * index, marks);
const backups = (...marks: Partial<Backup>[]) => world({ backups: marks.map((one, index) => nth(index, one)) });
const holds = (index: number, parts: NonNullable<FakeWorld['archived']>[string]) =>
  world({ archived: { [nth(index).volid]: parts } });
const deletes = (index: number) => deleteBackup({ backup: nth(index).volid });
const overwrite = replace({ vmid: 103, backup: nth(0).volid, does: ['deletes'] });
const removeJob = replication({ how: 'remove', does: ['deletes'] });

const SKIPPED = { skipped: ['mysql'] };
const FAILED = { verified: 'failed' } as const;
const EARLIER = { name: 'tools', mac: 'BC:24:11:99:99:99' };
const ROOT = { rootfs: ROOT_DISK };
const lacksDisk = (index: number) =>
  all(
    disks(103, { ...ROOT, mp0: `${UNUSED_DISK},mp=/srv,backup=1` }),
    holds(index, { setup: { volumes: parseGuestSetup(ROOT).volumes } }),
  );
const unusedDisk = disks(103, { ...ROOT, unused0: UNUSED_DISK });
const newCard = holds(0, { mac: EARLIER.mac });
const damagedOn = (node: string) => around({ damagedPools: { [node]: ['tank'] } });
const secondJob =
  (state?: Partial<ReplicationState>, parts: Partial<ReplicationJob> = {}): Given =>
  ({ world }) => {
    world.jobs.push(job('103-1', 'ovh1', 'ovh2', parts));
    if (state)
      world.states.push({ ...world.states.find(({ id }) => id === '103-0')!, id: '103-1', target: 'ovh2', ...state });
  };

const overwritten: Given = ({ world }) => {
  world.states = world.states.map((state) => ({ ...state, replicaAt: 0 }));
};

const OF_VM = [10, 34, 58].map((hours) => prunable(200, hours, 'qemu'));
const SYSTEM_DISK = 'local-zfs:vm-200-disk-0';
const deletesOldestOfVm = deleteBackup({ vmid: 200, backup: OF_VM[2]!.volid });
const newestLackSystemDisk = (count: number) => {
  const setup = parseGuestSetup({ scsi0: `${SYSTEM_DISK},backup=0` });
  const archived = Object.fromEntries(OF_VM.slice(0, count).map(({ volid }) => [volid, { setup }]));
  return all(disks(200, { scsi0: SYSTEM_DISK }), world({ backups: OF_VM, archived }));
};

const LAST = fact('Last successful backup: 10 h');
const INCOMPLETE = risk('damaged-backup', null, 'mysql');
const NO_DISK = risk('not-in-backup', null, 'does not hold mp0 /srv');
const NOT_ITS_OWN = [risk('no-recent-backup', null), fact('earlier guest')];
const NEWEST = risk('newest-backup', null);
const lastReplica = (words: string) => [risk('last-replica', null, words)];

// biome-ignore format: this is a table
test.each<Row>([
  ['only names a sound backup before a destroy', destroy(), [LAST]],
  ['warns where there is none', destroy(), [risk('no-recent-backup', null, 'No backup')], backups()],
  ['warns where the sound one is old', destroy(), [risk('no-recent-backup', null, 'old'), fact()], backups(FAILED, {})],
  ['warns where none can be listed', destroy(), [risk('no-recent-backup', null, 'unknown'), fact()], world({ broken: { backups: 'timeout' } })],
  ['warns of skipped files', destroy(), [INCOMPLETE, fact('incomplete')], backups(SKIPPED)],
  ['warns of a disk that is newer than the backup', destroy(), [NO_DISK, LAST], lacksDisk(0)],
  ['warns of an unused disk', destroy(), [risk('not-in-backup', null, 'leave out unused0'), LAST], unusedDisk],
  ['warns of a backup that cannot be opened', destroy(), [risk('cannot-open-backup', null, 'missing key'), LAST], world({ broken: { backupGuest: 'missing key' } })],
  ['counts no backup of an earlier guest', destroy(), NOT_ITS_OWN, holds(0, EARLIER)],
  ['counts none from before a rebuild under the same name', destroy(), NOT_ITS_OWN, newCard, world({ madeAt: { 103: nth(0).at + 60 } })],
  ['counts one from before a new network card', destroy(), [LAST], newCard],
  ['counts one from before a new name', destroy(), [LAST], holds(0, { name: 'old' })],

  ['knows that a rollback keeps unused disks', rollback(), [LAST], unusedDisk],
  ['only states before a rollback that there is no backup', rollback(), [fact('none found')], backups()],
  ['warns before a rollback of skipped files', rollback(), [INCOMPLETE, LAST], backups(SKIPPED)],
  ['warns before a rollback of a missing disk', rollback(), [NO_DISK, LAST], lacksDisk(0)],
  ['warns before a rollback that all are damaged', rollback(), [risk('damaged-backup', null), fact('damaged')], backups(FAILED)],
  ['warns before a rollback of an earlier guest', rollback(), [risk('backup-owner', null), fact('earlier')], holds(0, EARLIER)],

  ['says nothing of the sound source of an overwrite', overwrite, NOTHING],
  ['warns of an incomplete source', overwrite, [INCOMPLETE], backups(SKIPPED)],
  ['warns of a source without a newer disk', overwrite, [NO_DISK], lacksDisk(0)],

  ['lets an old backup go', deletes(1), NOTHING],
  ['warns of deleting the newest', deletes(0), [NEWEST]],
  ['warns of deleting the last undamaged one', deletes(1), [risk('last-backup', null)], backups(FAILED, {})],
  ['warns of deleting the last of this guest', deletes(0), [risk('last-backup', null)], holds(1, EARLIER)],
  ['warns of deleting the last complete one', deletes(1), [INCOMPLETE], backups(SKIPPED, {})],
  ['warns of deleting the last with every disk', deletes(0), [NO_DISK, NEWEST], lacksDisk(1)],
  ['finds a complete one behind the newest', deletes(2), NOTHING, backups(SKIPPED, {}, {})],
  ['finds one with every disk behind the newest', deletes(2), NOTHING, backups({}, {}, {}), lacksDisk(0)],
  ['lets one go that lacks the same files', deletes(1), NOTHING, backups(SKIPPED, SKIPPED)],
  ['warns of deleting one that lacks other files', deletes(1), [INCOMPLETE], backups(SKIPPED, { skipped: ['tmp'] })],
  ['finds one with the system disk behind the newest', deletesOldestOfVm, NOTHING, newestLackSystemDisk(1)],
  ['warns of deleting the last with the system disk', deletesOldestOfVm, [risk('last-backup', null)], newestLackSystemDisk(2)],
  ['lets a damaged one go', deletes(1), NOTHING, backups(SKIPPED, FAILED)],

  ['warns of deleting the only replica', removeJob, lastReplica('only replica')],
  ['does not mind deleting a copy from before an overwrite', removeJob, NOTHING, overwritten],
  ['counts a current replica', removeJob, NOTHING, secondJob({})],
  ['does not count one without a copy', removeJob, lastReplica('no copy on ovh2'), secondJob({ ...copiedAt(0) })],
  ['does not count a failing one', removeJob, lastReplica('failing'), secondJob({ failCount: 3 })],
  ['does not count an overdue one', removeJob, lastReplica('overdue'), secondJob({ ...copiedAt(nth(0).at) })],
  ['does not count a disabled one', removeJob, lastReplica('disabled'), secondJob({}, { disabled: true })],
  ['does not count one whose state is unknown', removeJob, lastReplica('unknown'), secondJob()],
  ['does not count one that is being removed', removeJob, lastReplica('only replica'), secondJob({}, { removing: true })],
  ['does not count that of another guest', removeJob, lastReplica('only replica'), secondJob({}, { guest: 110 })],
  ['says nothing of a target that has left', removeJob, NOTHING, itsJob({ target: 'ovh9' })],
  ['says nothing of the replica of a destroyed guest', [removeJob, destroy()], [LAST]],

  ['names a damaged pool', removeDisk(), [risk('damaged-pool', null, 'tank on ovh1')], damagedOn('ovh1')],
  ['names none of another node', removeDisk(), NOTHING, damagedOn('ovh2')],
  ['names the guest in a plan about more', removeDisk(), [risk('damaged-pool', 103, 'CT 103')], damagedOn('ovh1'), aboutCluster],
  ['says nothing of a hidden guest', destroy(), NOTHING, hidden(103)],
  ['does not stop a schedule', removeDisk(), NOTHING, damagedOn('ovh1'), inContext(({ asker }) => ({ asker: { ...asker, schedule: 'snapshots' } }))],
  ['lets a run remove its own copy', destroy(), NOTHING, backups(), plan({ guests: [{ vmid: 103, isNew: true } as ChangedGuest] })],
])('the check what-is-left %s', (_name, changes, finds, ...given) =>
  expectFindings(whatIsLeftCheck, changes, finds, backups({}, {}), ...given),
);

const approvedWith = (named: Backup) =>
  inContext(() => ({ previous: planWith({ observations: [{ label: '', value: '', claims: [backupClaim(named)] }] }) }));
const only = (...left: Backup[]) => world({ backups: left });
const storageIsOff = storage('backups', { active: false });
const elsewhere = { storage: 'usb', volid: 'usb:backup/older' };
const gone = (index: number, words = 'is gone') => risk('named-backup-gone', null, words, `[${nth(index).at}]`);
const NOT_RECENT = risk('no-recent-backup', null);

// biome-ignore format: this is a table
test.each<Row>([
  ['holds while that backup is there', destroy(), [LAST], approvedWith(nth(0))],
  ['holds with a newer one', destroy(), [LAST], approvedWith(nth(1))],
  ['holds with a newer one that has pruned it', destroy(), [LAST], approvedWith(nth(1)), only(nth(0))],
  ['meets the danger of a newer one', destroy(), [INCOMPLETE, LAST], approvedWith(nth(1)), backups(SKIPPED, {})],
  ['holds if a newer one is damaged', rollback(), [fact('a newer one is damaged')], approvedWith(nth(1)), backups(FAILED, {})],
  ['ends with the only backup, however old', destroy(), [gone(3), NOT_RECENT], approvedWith(nth(3)), only()],
  ['ends where only an older one is left', destroy(), [gone(0), fact('11 h')], approvedWith(nth(0)), only(backup(103, 11))],
  ['ends if that backup has failed its test', rollback(), [gone(0), fact()], approvedWith(nth(0)), backups({ failedToUnpack: true }, {})],
  ['ends for a rollback too', rollback(), [gone(0), fact('none found')], approvedWith(nth(0)), only()],
  ['ends for a destroy if its storage is off', destroy(), [gone(3, 'could not be read'), NOT_RECENT, fact()], approvedWith(nth(3)), only(), storageIsOff],
  ['holds for a rollback if its storage is off', rollback(), [fact('could not be read')], approvedWith(nth(0)), only(), storageIsOff],
  ['holds then whatever an older one lacks', rollback(), [fact('incomplete')], approvedWith(nth(0)), only(nth(1, { ...elsewhere, ...SKIPPED })), storageIsOff],
  ['holds for a rollback if nothing can be listed', rollback(), [fact('timeout')], approvedWith(nth(0)), world({ broken: { backups: 'timeout' } })],
  ['ends for a rollback if only another storage is off', rollback(), [gone(0), fact()], approvedWith(nth(0, elsewhere)), only(), storageIsOff],
  ['does not depend on that of another guest', rollback(), [LAST], approvedWith(backup(110, 1))],
])('an approval that named a backup %s', (_name, changes, finds, ...given) =>
  expectFindings(whatIsLeftCheck, changes, finds, backups({}, {}), ...given),
);

const excluding = (paths: string, vmids = [103], storage = 'backups') =>
  backupJob(paths, vmids, { storage, settings: { 'exclude-path': paths } });
const byJob = world({
  backupJobs: [
    excluding('/srv/media,/var/cache'),
    excluding('/of-another', [110]),
    excluding('/elsewhere', [103], 'usb'),
  ],
});
const byNode = world({ excludedPaths: { ovh1: ['/var/cache'], ovh2: ['/not-here'] } });
const OF_JOB = fact('Left out of backups: /srv/media, /var/cache (exclude-path of its backup job)');
const OF_NODE = fact('Left out of backups: /var/cache (exclude-path of ovh1)');
const ONLY_OF_JOB = fact('Left out of backups: /srv/media (');

// biome-ignore format: this is a table
test.each<Row>([
  ['of the job that made the backup is named before a destroy', destroy(), [LAST, OF_JOB], byJob],
  ['of the node is named before a rollback', rollback(), [LAST, OF_NODE], byNode],
  ['of both is named once', destroy(), [LAST, OF_NODE, ONLY_OF_JOB], byJob, byNode],
  ['is named for the backups that a deletion leaves', deletes(1), [OF_JOB], byJob],
  ['of both is named before an overwrite', [backUp(), overwrite], [OF_NODE, ONLY_OF_JOB], byJob, byNode],
  ['is also named where there was nothing to back up first', overwrite, [OF_NODE], byNode],
  ['is not named without a backup', rollback(), [fact('none found')], byJob, byNode, backups()],
  ['is not named for a VM', rollback({ vmid: 200 }), [fact('Last successful')], world({ backups: OF_VM, backupJobs: [excluding('/srv', [200])] })],
  ['is unknown if the node refuses', destroy(), [LAST, OF_JOB, fact('unknown: refused')], byJob, world({ broken: { excludedPaths: 'refused' } })],
  ['is unknown if the jobs are hidden', destroy(), [LAST, OF_NODE, fact('unknown: refused')], byNode, world({ broken: { backupJobs: 'refused' } })],
])('the exclude-path %s', (_name, changes, finds, ...given) =>
  expectFindings(whatIsLeftCheck, changes, finds, backups({}, {}), ...given),
);

test('the approval of a destroy outlasts the first backup of its guest, but not a last one without the system disk', async () => {
  const cluster = fourNodes();
  Object.assign(cluster.guests.find(({ vmid }) => vmid === 200)!, { status: 'stopped' });
  const planned = (previous?: Plan) => planOf('vm destroy', { vmid: '200' }, cluster, { previous });
  const withoutBackup = await planned();
  cluster.backups = [OF_VM[0]!];
  expect(isAsApproved(await planned(withoutBackup), withoutBackup)).toBe(true);

  cluster.archived = { [OF_VM[0]!.volid]: { setup: parseGuestSetup({ scsi0: `${SYSTEM_DISK},backup=0` }) } };
  const withDataOnly = await planned();
  cluster.backups = [];
  expect(dangersNotApproved(await planned(withDataOnly), withDataOnly)).toMatchObject([{ code: 'named-backup-gone' }]);
});
