import { z } from 'zod';
import { type Effect, isRecordWrite, type RecordWrite } from '../plans/effects.ts';
import { GRANT_RECORDS, QUEUED_GRANT_RECORDS } from '../store/kept-records.ts';

/**
 * Tells whether a step gives SSH access or ends it. The same calls do both, since each writes what is to be there
 * afterwards. So a call is compared with its undo call, which holds what was there before. Without an undo call,
 * whatever is written counts as given.
 */

type Direction = 'give' | 'end';

/** The fields of a recorded grant that let somebody in. Its times may still be placeholders, and a new grant has another `from`. */
const grantSchema = z.object({
  fingerprints: z.array(z.string()),
  sudo: z.boolean(),
  from: z.string().optional(),
  until: z.string().optional(),
  jump: z.unknown().optional(),
});
const queuedSchema = z.object({ kind: z.string() });

const isQueuedGrant = (record: unknown): boolean => queuedSchema.safeParse(record).data?.kind === 'grant';

const namesPerson = z.object({ person: z.string() });
const namesGrant = z.object({ grant: namesPerson });

/** The person of a link or a grant, also of a queued one. */
export const personOfRecord = ({ value }: RecordWrite): string | undefined =>
  (namesPerson.safeParse(value).data ?? namesGrant.safeParse(value).data?.grant)?.person;

/** The result is undefined if the record changes nobody's access. */
export function accessChangeByRecord(
  { shelf, value }: RecordWrite,
  undoCall: Effect | undefined,
): Direction | undefined {
  const oldValue = undoCall && isRecordWrite(undoCall) ? undoCall.value : null;
  if (shelf === QUEUED_GRANT_RECORDS) return accessByQueueEntry(value, oldValue);
  if (shelf === GRANT_RECORDS) return accessByGrant(value, oldValue);
  return undefined;
}

/**
 * What is queued for a stopped container is done later without another approval. So it counts when it enters the queue,
 * and not when it leaves.
 */
function accessByQueueEntry(value: unknown, oldValue: unknown): Direction | undefined {
  if (value !== null) return isQueuedGrant(value) ? 'give' : 'end';
  return isQueuedGrant(oldValue) ? 'end' : undefined;
}

function accessByGrant(value: unknown, oldValue: unknown): Direction {
  if (value === null) return 'end';
  const after = grantSchema.safeParse(value).data;
  const before = grantSchema.safeParse(oldValue).data;
  if (!after || !before) return 'give';
  const givesMore =
    after.fingerprints.some((fingerprint) => !before.fingerprints.includes(fingerprint)) ||
    after.from !== before.from ||
    after.until !== before.until ||
    (after.sudo && !before.sudo) ||
    (after.jump !== undefined && before.jump === undefined);
  return givesMore ? 'give' : 'end';
}
