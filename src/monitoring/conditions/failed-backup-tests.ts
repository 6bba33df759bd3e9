import { worded } from '../../core/alerts/advice.ts';
import { type DetectorWorld, endsAs } from '../../core/alerts/news.ts';
import type { Outcome } from '../../core/alerts/outcome.ts';
import { isRecordOf, type TestRecord } from '../../core/backups/restore-tests/records.ts';
import { failedTestOutcome } from '../../core/backups/restore-tests/summary.ts';
import { backupTestOffer } from '../../core/backups/usable-backups.ts';
import { HOUR, toSeconds } from '../../core/basics/time-units.ts';
import { cardText } from '../../core/text/card-text.ts';
import { guestPart, timePart } from '../../core/text/parts.ts';
import { truncate } from '../../core/text/untrusted.ts';
import { defineCondition } from '../detection/condition.ts';
import { configQuery, GUEST_CONFIG_PATH, readGuestConfig } from '../detection/guest-configs.ts';
import type { SystemQuery } from '../detection/system-query.ts';
import type { Trouble } from '../detection/tracking.ts';
import type { BackupCoverageMemory } from './backup-coverage.ts';

/** Keeps an alert open for each guest whose backup has failed its test. A test runs at night, so it mentions nobody. */

/** The bot answers this itself, with the records of all tests. */
export const TEST_RECORDS_ENDPOINT = 'bascule:backup-tests';

const MAX_ERROR_LENGTH = 300;

interface Memory {
  failed: TestRecord[];
  /** By vmid of a tested guest, its MAC address when its config was last read since that test. */
  macs: Record<number, { mac: string | undefined; at: number }>;
  tested: number[];
}

type Told = { readonly vmid: number; readonly why: string };

export const failedBackupTestsDetector = defineCondition<Memory, Told>({
  name: 'failed backup tests',
  kinds: { bad: 'backup-test-failed', ok: 'backup-test-passed' },
  postsAgainOn: ['why'],
  hasNoDuration: true,
  initialMemory: { failed: [], macs: {}, tested: [] },
  readsEndpoint: (endpoint) => endpoint === TEST_RECORDS_ENDPOINT || GUEST_CONFIG_PATH.test(endpoint),
  readAnswer(memory, answer, { world }) {
    if (answer.endpoint !== TEST_RECORDS_ENDPOINT) {
      const { vmid, setup } = readGuestConfig(answer);
      if (setup && memory.tested.includes(vmid)) memory.macs[vmid] = { mac: setup.mac, at: answer.at };
      return undefined;
    }
    const records = answer.data as readonly TestRecord[];
    memory.tested = records.map(({ vmid }) => vmid);
    memory.failed = structuredClone(records.filter(({ failure }) => failure));
    for (const vmid of Object.keys(memory.macs).map(Number))
      if (!memory.tested.includes(vmid)) delete memory.macs[vmid];
    return {
      troubles: memory.failed.flatMap((record) => troubleOf(record, world)),
      endOf({ vmid }) {
        const guest = { vmid, name: world.guests[vmid]?.name };
        const hasPassed = memory.tested.includes(vmid) && vmid in world.guests;
        const title = cardText`the backup of ${guestPart(guest)} ${hasPassed ? 'has passed a' : 'that failed its'} test`;
        return { ...endsAs(hasPassed), guest, ...worded(title, hasPassed ? [] : ['The guest is gone.']) };
      },
    };
  },
  queries: failedTestQueries,
  outcomes: failedTestOutcomes,
});

function troubleOf({ vmid, failure }: TestRecord, world: DetectorWorld): Trouble<Told>[] {
  const listed = world.guests[vmid];
  if (!failure || !listed) return [];
  const guest = { vmid, type: listed.type, name: listed.name };
  const { causes: parts, error, why } = failure;
  const lines = [cardText`In the test of ${timePart(Math.floor(toSeconds(failure.at)), world.limits.zone)}, ${why}.`];
  if (error) lines.push(cardText`${truncate(error, MAX_ERROR_LENGTH)}`);
  const says = 'fix the cause and test it again. The alert ends when a test passes.';
  const words = worded(cardText`Backup test FAILED: ${guestPart(guest)}`, lines, { id: 'test-again', says, needs: [] });
  const key = failedTestOutcome(guest, failure).alertKey;
  const offers = [backupTestOffer(vmid)];
  return [{ key, told: { vmid, why }, severity: 'warning', isQuiet: true, parts, guest, offers, ...words }];
}

function failedTestOutcomes({ failed }: Memory, { guests }: DetectorWorld): Outcome[] {
  return failed.flatMap(({ vmid, failure }) => {
    const guest = guests[vmid];
    return guest && failure ? failedTestOutcome({ vmid, type: guest.type, name: guest.name }, failure) : [];
  });
}

/** A guest may have been rebuilt while the bot was not running. */
function failedTestQueries({ failed }: Memory, { guests }: DetectorWorld): SystemQuery[] {
  return failed.flatMap(({ vmid }) => (guests[vmid] ? configQuery(guests[vmid], HOUR) : []));
}

/** Whether another guest has got the number since the test. */
export function isTestOfEarlierGuest(record: TestRecord, { macs }: Memory, { since }: BackupCoverageMemory): boolean {
  const at = toSeconds(Math.max(record.testedAt ?? 0, record.unfinished?.at ?? 0));
  const seen = macs[record.vmid];
  const hasOtherMac = record.mac !== '' && seen !== undefined && seen.at > at && !isRecordOf(record, seen);
  return hasOtherMac || (since[record.vmid] ?? 0) > at;
}
