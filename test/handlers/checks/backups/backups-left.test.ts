import { test } from 'vitest';
import { whatIsLeftCheck } from '../../../../handlers/checks/what-is-left.ts';
import type { ChangedGuest } from '../../../../src/core/changes/change.ts';
import type { Backup } from '../../../../src/core/cluster/cluster.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { backup, type FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { disks, plan, unanswered, world } from '../../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from '../findings.ts';
import { deleteBackup, destroy, ROOT_DISK, removeDisk, replace, rollback } from '../sample-changes.ts';

/** CT 103 has three disks and several backups, a day apart and the newest first. Each row must judge the right one. */

const ROOT = { rootfs: ROOT_DISK };
const SRV = { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,backup=1' };
const DB = { mp1: 'local-zfs:subvol-103-disk-2,mp=/db,backup=1' };

const nth = (index: number, marks?: Partial<Backup>) => backup(103, 10 + 24 * index, marks);
const history = (...marks: Partial<Backup>[]) => world({ backups: marks.map((one, index) => nth(index, one)) });
type Archive = NonNullable<FakeWorld['archived']>[string];
const holding = (config: Record<string, string>): Archive => ({ setup: { volumes: parseGuestSetup(config).volumes } });
const archives = (...held: Archive[]) =>
  world({ archived: Object.fromEntries(held.map((one, index) => [nth(index).volid, one])) });
const overwritesFrom = (index: number) => replace({ vmid: 103, backup: nth(index).volid, does: ['deletes'] });
const deletes = (index: number) => deleteBackup({ backup: nth(index).volid });

const FAILED = { verified: 'failed' } as const;
const UNPROVEN = { isUnproven: true } as const;
const FOREIGN = { owner: 'another-cluster' } as const;
const skips = (...skipped: string[]) => ({ skipped });
const lacks = (words: RegExp) => risk('not-in-backup', null, words);
const LAST_BACKUP = risk('last-backup', null, /No other usable backup of this guest was found\.$/);

/** It lists mp0 without its data, and its mp1 is an earlier disk. */
const beforeRebuild = {
  ...holding({ ...ROOT, mp1: 'local-zfs:subvol-103-disk-7,mp=/old,backup=1' }),
  disks: ['rootfs', 'mp0', 'mp1'].map((key) => ({ key, storage: 'local-zfs', size: 1, held: key !== 'mp0', rest: '' })),
};

// biome-ignore format: this is a table
test.each<Row>([
  ['an overwrite from an incomplete backup between two sound ones', overwritesFrom(1), [risk('damaged-backup', null, 'mysql')], history({}, skips('mysql'), {})],
  ['an overwrite from a sound backup between two damaged ones', overwritesFrom(1), NOTHING, history(FAILED, {}, FAILED)],
  ['an overwrite from an unproven backup', overwritesFrom(1), [risk('damaged-backup', null, 'may be damaged')], history({}, UNPROVEN, FAILED)],
  ['an overwrite from a backup that is older than two disks', overwritesFrom(2), [lacks(/hold mp0 \/srv, mp1 \/db\.$/)], archives({}, holding({ ...ROOT, ...SRV }), holding(ROOT))],
  ['an overwrite from a backup that is older than one disk', overwritesFrom(1), [lacks(/hold mp1 \/db\.$/)], archives({}, holding({ ...ROOT, ...SRV }), holding(ROOT))],
  ['an overwrite where disks-in-backup names one of two lost disks', overwritesFrom(1), [lacks(/hold mp1 \/db\.$/)], archives({}, beforeRebuild)],

  ['deleting a backup between two others', deletes(1), NOTHING],
  ['deleting the newest that is usable', deletes(1), [risk('newest-backup', null)], history(FAILED, {}, {}, {})],
  ['deleting one where the other lacks the same file and more', deletes(1), [risk('damaged-backup', null, 'best remaining', 'tmp')], history(skips('mysql', 'tmp'), skips('mysql'))],
  ['deleting one where the other lacks the same disk and another', deletes(1), [lacks(/best remaining.*mp1 \/db/)], history({}, {}), archives(holding(ROOT), holding({ ...ROOT, ...DB }))],
  ['deleting the only usable one of four', deletes(2), [LAST_BACKUP], history(FOREIGN, UNPROVEN, {}, FAILED)],
  ['deleting the only one while the disks cannot be listed', deletes(0), [risk('last-backup', null, 'may be all that is left')], history({}), unanswered('disksOf')],

  ['a rollback where the newest own backup is damaged', rollback(), [risk('damaged-backup', null, 'No backup is usable', 'found this backup damaged'), fact()], history(FOREIGN, FAILED, UNPROVEN)],
  ['a destroy where only older backups hold every disk', destroy(), [lacks(/last backup does not hold mp1 \/db:/), fact('10 h')], archives(holding({ ...ROOT, ...SRV }))],
  ['a destroy where the recent backups are not usable', destroy(), [risk('no-recent-backup', null, 'last successful backup is 2 d'), fact()], history(FOREIGN, UNPROVEN, {})],
  ['a destroy beside a change of a guest without backups', [destroy(), removeDisk({ vmid: 110 })], [fact('10 h')]],
  ['a destroy in a plan that also makes a guest', destroy(), [risk('no-recent-backup', null, 'No backup was found')], history(), plan({ guests: [{ vmid: 103 }, { vmid: 900, isNew: true }] as ChangedGuest[] })],
])('what is left after %s', (_name, changes, finds, ...given) =>
  expectFindings(whatIsLeftCheck, changes, finds, disks(103, { ...ROOT, ...SRV, ...DB }), history({}, {}, {}), ...given),
);
