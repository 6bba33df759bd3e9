import { test } from 'vitest';
import { whatIsLeftCheck } from '../../../../handlers/checks/what-is-left.ts';
import type { TestRecord } from '../../../../src/core/backups/restore-tests/records.ts';
import { noAlerts } from '../../../support/commands/call-command.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { disks, type Given, inContext, plan, world } from '../../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from '../findings.ts';
import { deleteBackup, destroy, ROOT_DISK, replace } from '../sample-changes.ts';

/** CT 103 has three backups, a day apart and the newest first. */

const nth = (index: number) => backup(103, 10 + 24 * index);
const overwritesFrom = (index: number) => replace({ vmid: 103, backup: nth(index).volid, does: ['deletes'] });
const deletes = (index: number) => deleteBackup({ backup: nth(index).volid });

const WHY = 'the copy did not start';
const failed = (index: number, count = 1) =>
  ({ at: 1, lacks: 'started', why: WHY, count, backupAt: nth(index).at }) as const;
const passed = (index: number) => ({ at: 1, proof: 'booted', backupAt: nth(index).at }) as const;

function tested(record: Partial<TestRecord>, exceptions: readonly object[] = []): Given {
  const records = [{ vmid: 103, name: 'robotoff', mac: '', ...record }];
  const backupTests = async () => ({ isScheduled: true, records, refusals: [] });
  const alerts = { ...noAlerts, backupTests, exceptions: async () => exceptions };
  return inContext(() => ({ monitored: { alerts } as never }));
}

const warns = (words: RegExp) => risk('backup-failed-test', null, words);
const NEWEST_FAILED = tested({ failure: failed(0), passed: passed(1) });
const NAMES_BOTH = new RegExp(`has FAILED its test: ${WHY}\\. The last backup that passed is .*${nth(1).volid}`);
const BACKS_UP_FIRST = plan({ steps: [{ probe: { kind: 'backup-made', staysProtected: true } } as never] });

// biome-ignore format: this is a table
test.each<Row>([
  ['an overwrite from the backup that has failed', overwritesFrom(0), [warns(NAMES_BOTH)], NEWEST_FAILED],
  ['an overwrite from the one that has passed', overwritesFrom(1), NOTHING, NEWEST_FAILED],
  ['an overwrite from one that was made after the failure', overwritesFrom(0), [warns(/has passed no test.*No other backup is known to have passed/)], tested({ failure: failed(1) })],
  ['an overwrite from one between two failures', overwritesFrom(1), [warns(/has passed no test/)], tested({ failure: failed(0, 2), passed: passed(2) })],
  ['an overwrite from an older one that has failed', overwritesFrom(2), [warns(/has FAILED its test/)], tested({ olderFailures: [failed(2)] })],
  ['an overwrite from the newest beside that', overwritesFrom(0), NOTHING, tested({ olderFailures: [failed(2)] })],
  ['an overwrite from one whose failure is accepted', overwritesFrom(0), NOTHING, tested({ failure: failed(0) }, [{ source: 'config', ignored: 'guest/103/backup-test', reason: 'passphrase' }])],
  ['an overwrite beside the failure of an earlier guest', overwritesFrom(0), NOTHING, tested({ name: 'other', failure: failed(0) })],
  ['a destroy, which then counts on yesterday’s backup', destroy(), [warns(NAMES_BOTH), risk('no-recent-backup', null, /34 h|1 d/), fact(/34 h|1 d/)], NEWEST_FAILED],
  ['a destroy with a last backup, which may fail alike', destroy(), [warns(new RegExp(`new backup has passed no test.*FAILED.*${nth(1).volid}`))], NEWEST_FAILED, BACKS_UP_FIRST],
  ['a destroy with a last backup, where only an older one has failed', destroy(), NOTHING, tested({ olderFailures: [failed(2)] }), BACKS_UP_FIRST],
  ['the deletion of the one that has passed', deletes(1), [warns(/newest backup that is left.*has FAILED/), risk('newest-backup', null, /that has not failed a test/)], NEWEST_FAILED],
  ['the same where the newest has failed to unpack', deletes(1), [warns(/newest backup that is left.*has FAILED/), risk('newest-backup', null, /newest/)], NEWEST_FAILED, world({ backups: [{ ...nth(0), failedToUnpack: true }, nth(1), nth(2)] })],
  ['the deletion of the only other one', deletes(1), [risk('last-backup', null, /No other usable/), warns(/has FAILED/)], NEWEST_FAILED, world({ backups: [nth(0), nth(1)] })],
  ['the deletion of the one that has failed', deletes(0), [risk('newest-backup', null, /newest/)], NEWEST_FAILED],
])('%s', (_, change, expected, ...given) =>
  expectFindings(whatIsLeftCheck, change, expected, disks(103, { rootfs: ROOT_DISK }), world({ backups: [0, 1, 2].map(nth) }), ...given));
