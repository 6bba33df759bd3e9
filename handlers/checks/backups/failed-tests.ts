import { isAccepted } from '../../../src/core/alerts/accepted.ts';
import { isRecordOf, type TestRecord } from '../../../src/core/backups/restore-tests/records.ts';
import { failedTestOutcome } from '../../../src/core/backups/restore-tests/summary.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Backup, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';

/** No deletion counts on a backup that has failed its test. One that unpacks is not damaged, so only the tests know. */

export type FailedTests = Pick<TestRecord, 'failure' | 'olderFailures' | 'passed'>;

/** A failure that somebody has accepted is left out, as that of a VM which always waits for a passphrase. */
export async function readFailedTests(guest: GuestDetail, { monitored, reader }: CheckContext): Promise<FailedTests> {
  if (!monitored) return {};
  const { records } = await monitored.alerts.backupTests(reader.name);
  const record = records.find((one) => one.vmid === guest.vmid && isRecordOf(one, guest));
  if (!record?.failure) return record ?? {};
  const { name, type, vmid } = guest;
  const outcome = failedTestOutcome({ name, type, vmid }, record.failure);
  const isExpected = isAccepted(await monitored.alerts.exceptions(reader.name), outcome);
  return isExpected ? { ...record, failure: undefined } : record;
}

const failureOf = ({ failure, olderFailures = [] }: FailedTests, at: number) =>
  [failure, ...olderFailures].find((one) => one?.backupAt === at);

export const withFailedTests = (backups: readonly Backup[], tests: FailedTests): Backup[] =>
  backups.map((backup) => (failureOf(tests, backup.at) ? { ...backup, hasFailedTest: true } : backup));

/**
 * The danger of relying on `backup`, which `subject` names. A backup that was made after a failure, or between two, most
 * likely has the same fault. `all` are the guest's backups.
 */
export function failedTestDangers(
  { backup, subject }: { readonly backup: Pick<Backup, 'at'> | undefined; readonly subject: string },
  all: readonly Backup[],
  tests: FailedTests,
  { clock, zone }: Pick<CheckContext, 'clock' | 'zone'>,
): PlanDanger[] {
  if (!backup) return [];
  const { failure, passed } = tests;
  const day = (at: number) => formatDayNear(toMs(at), clock.now(), zone);
  const own = failureOf(tests, backup.at);
  const lastGoodAt = passed?.backupAt !== undefined && !failureOf(tests, passed.backupAt) ? passed.backupAt : undefined;
  const isInDoubt =
    failure && backup.at !== lastGoodAt && backup.at > (failure.count > 1 ? (lastGoodAt ?? 0) : failure.backupAt);
  let says: string;
  if (own) says = `${subject}, of ${day(backup.at)}, has FAILED its test: ${own.why}.`;
  else if (isInDoubt)
    says = `${subject} has passed no test, and that of ${day(failure.backupAt)} has FAILED one: ${failure.why}.`;
  else return [];

  let lastGood = 'No other backup is known to have passed.';
  if (lastGoodAt !== undefined) {
    const listed = all.find(({ at }) => at === lastGoodAt);
    lastGood = `The last backup that passed is that of ${day(lastGoodAt)}${listed ? `: ${listed.volid}` : ', which was not found now.'}`;
  }
  return [{ code: 'backup-failed-test', says: `${says} ${lastGood}` }];
}
