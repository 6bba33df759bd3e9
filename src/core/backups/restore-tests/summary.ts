import type { Outcome } from '../../alerts/outcome.ts';
import { formatDayNear, listAtMost } from '../../text/format.ts';
import { vmidAndName } from '../../text/parts.ts';
import { type BackupTests, hasBootedLately, isRecordOf, PROVEN_FOR_DAYS, type TestRecord } from './records.ts';

/** Says which guests have booted from a backup, and why the others have not. */

export interface TestedGuest {
  readonly vmid: number;
  readonly name?: string;
  readonly mac?: string | undefined;
}

interface Scene {
  /** In epoch milliseconds. */
  readonly now: number;
  readonly zone: string;
}

export interface TestStanding {
  readonly guest: TestedGuest;
  readonly record: TestRecord | undefined;
  /** Why it could not be tested since its last test. */
  readonly obstacle: string | undefined;
}

export function testStandings(guests: readonly TestedGuest[], { records, refusals }: BackupTests): TestStanding[] {
  const recordOf = new Map(records.map((record) => [record.vmid, record]));
  const refusalOf = new Map(refusals.map((refusal) => [refusal.vmid, refusal]));
  return guests.map((guest) => {
    const stored = recordOf.get(guest.vmid);
    const record = stored && isRecordOf(stored, guest) ? stored : undefined;
    const refusal = refusalOf.get(guest.vmid);
    const obstacles = [refusal?.name === guest.name ? refusal : undefined, record?.unfinished];
    const [latest] = obstacles.filter((one) => one !== undefined).sort((a, b) => b.at - a.at);
    return { guest, record, obstacle: latest && latest.at > (record?.testedAt ?? 0) ? latest.why : undefined };
  });
}

export function failedTestOutcome(guest: NonNullable<Outcome['guest']>, failure: NonNullable<TestRecord['failure']>) {
  const { causes: reasons, why } = failure;
  const alertKey = `guest/${guest.vmid}/backup-test`;
  return { question: 'backup-test', guest, state: 'bad', why, reasons, alertKey } as const;
}

/** Says in a phrase how the guest stands, such as `booted Tue 04:52`. */
export function describeStanding({ record, obstacle }: TestStanding, { now, zone }: Scene): string {
  const when = (at: number) => formatDayNear(at, now, zone);
  const { bootedAt, failure, passed } = record ?? {};
  if (failure) return `test FAILED ${when(failure.at)}, ${failure.why}`;
  if (bootedAt !== undefined && hasBootedLately(record, now)) return `booted ${when(bootedAt)}`;
  const lastBoot = bootedAt === undefined ? '' : `; last booted ${when(bootedAt)}`;
  if (obstacle !== undefined) return `not tested: ${obstacle}${lastBoot}`;
  if (passed?.proof === 'started') return `restored and started ${when(passed.at)}, boot not checked${lastBoot}`;
  const why = passed?.notStarted === undefined ? '' : `: ${passed.notStarted}`;
  if (passed?.proof === 'unpacked') return `unpacked ${when(passed.at)}, no start tried${why}${lastBoot}`;
  return bootedAt === undefined ? 'not tested yet' : `last booted ${when(bootedAt)}`;
}

export const NO_SCHEDULED_TESTS = 'No restore tests are scheduled (automations.backup-tests).';

export const describeBootCount = (standings: readonly TestStanding[], now: number): string => {
  const booted = standings.filter(({ record }) => hasBootedLately(record, now));
  return `Booted from a backup within ${PROVEN_FOR_DAYS} days: ${booted.length} of ${standings.length}`;
};

const MAX_NAMED = 12;

/** Guests that stand alike share a line. Failures come first, and those that only wait for their turn last. */
export function unprovenLines(standings: readonly TestStanding[], scene: Scene): string[] {
  const rank = ({ record, obstacle }: TestStanding) => [record?.failure, obstacle, record, true].findIndex(Boolean);
  const unproven = standings.filter(({ record }) => !hasBootedLately(record, scene.now));
  unproven.sort((a, b) => rank(a) - rank(b));
  return [...Map.groupBy(unproven, (standing) => describeStanding(standing, scene))].map(([says, some]) => {
    const names = some.map(({ guest }) => vmidAndName(guest));
    return `${listAtMost(names, MAX_NAMED)}: ${says}`;
  });
}

/** Names the guests that the count of `describeBootCount` stands for. There is no line without any. */
export function bootedGuestLines(standings: readonly TestStanding[], now: number): string[] {
  const names = standings.filter(({ record }) => hasBootedLately(record, now)).map(({ guest }) => vmidAndName(guest));
  return names.length > 0 ? [`Booted from a backup: ${listAtMost(names, MAX_FOLDED)}`] : [];
}

const MAX_SHOWN = 6;
const MAX_FOLDED = 40;

/** The lines of `backup list` and of the weekly report, at a site with scheduled tests. */
export function bootSummary(standings: readonly TestStanding[], scene: Scene) {
  const reasons = unprovenLines(standings, scene);
  const folded = reasons.slice(MAX_SHOWN, MAX_SHOWN + MAX_FOLDED);
  const rest = reasons.length - MAX_SHOWN - folded.length;
  return {
    lines: [describeBootCount(standings, scene.now), ...reasons.slice(0, MAX_SHOWN)],
    details: rest > 0 ? [...folded, `and ${rest} more lines like these`] : folded,
  };
}
