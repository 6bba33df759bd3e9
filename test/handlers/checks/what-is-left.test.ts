import { test } from 'vitest';
import { whatIsLeftCheck } from '../../../handlers/checks/what-is-left.ts';
import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import type { Backup, ReplicationJob, ReplicationState } from '../../../src/core/cluster/cluster.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { backup, type FakeWorld, job, prunable } from '../../support/commands/fake-cluster-reader.ts';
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
  world,
} from '../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from './findings.ts';
import {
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
  ['counts a current replica', removeJob, NOTHING, secondJob({})],
  ['does not count one without a copy', removeJob, lastReplica('no copy on ovh2'), secondJob({ lastSync: 0 })],
  ['does not count a failing one', removeJob, lastReplica('failing'), secondJob({ failCount: 3 })],
  ['does not count an overdue one', removeJob, lastReplica('overdue'), secondJob({ lastSync: nth(0).at })],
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
