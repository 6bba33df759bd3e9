import { z } from 'zod';
import { knownChanges } from '../../../src/core/changes/known-changes.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { Json, PlannedStep, RecordWrite } from '../../../src/core/plans/plan.ts';
import {
  type Grant,
  grantKey,
  grantSchema,
  type KeptRecords,
  parseRecord,
  QUEUED_GRANT_RECORDS,
} from '../../../src/core/store/kept-records.ts';
import { kindAndVmid } from './granted-guest.ts';

/**
 * The queue holds what was approved for a container that did not run. Once it runs, the schedule
 * `Automation::queued-grants` asks for `ssh grant`, `ssh revoke` or, for keys that were removed, `ssh sync`, with the
 * person and the vmid. Their plan is then exactly what the entry holds.
 */

export const GRANT_QUEUE_SCHEDULE = 'queued-grants';

export const queuedAccessSchema = z.strictObject({
  kind: z.enum(['grant', 'revoke', 'keys']),
  /** The grant as it was approved. Its end counts from the approval, not from when the container runs. */
  grant: grantSchema,
  /**
   * What a revoke does with the account. `ours` removes it if the bot made it. Without a value, the default applies.
   */
  account: z.enum(['keep', 'remove', 'ours']).optional(),
});
export type QueuedAccess = z.infer<typeof queuedAccessSchema>;

type QueueKey = Pick<Grant, 'cluster' | 'vmid' | 'type' | 'user'>;

/** Reads what is queued for an account. Throws internal for a format that this version does not write. */
export async function readQueuedAccess(
  kept: KeptRecords,
  { cluster, vmid, user }: QueueKey,
): Promise<QueuedAccess | undefined> {
  const entry = await kept.entry(QUEUED_GRANT_RECORDS, grantKey(cluster, vmid, user));
  if (entry === undefined || entry.value === null) return undefined;
  return parseRecord(QUEUED_GRANT_RECORDS, queuedAccessSchema, entry);
}

/**
 * Finds an open removal that would end this access. A queued grant waits for it, even if it is set for a later time:
 * the removal's plan only drops the queue's entry, and would leave the keys that were installed meanwhile.
 */
export async function findOpenRemoval({ cluster, person, vmid }: Grant, kept: KeptRecords) {
  return (await kept.removalsOf?.(person))?.find(({ command, options, plan }) => {
    if (command === 'person remove') return true;
    if (plan.cluster !== cluster) return false;
    const namesGuest = knownChanges({ plan }).some((change) => change.kind === 'access' && change.vmid === vmid);
    return namesGuest || options['vmid'] === undefined;
  });
}

const queueWrite = ({ cluster, vmid, user }: QueueKey, value: Json): RecordWrite => ({
  shelf: QUEUED_GRANT_RECORDS,
  key: grantKey(cluster, vmid, user),
  value,
});

/** `value` may hold holes, which the run fills in. */
export function queueAccessStep(
  key: QueueKey,
  value: { readonly kind: QueuedAccess['kind']; readonly grant: Json; readonly account?: QueuedAccess['account'] },
  before: QueuedAccess | undefined,
  name: string,
): PlannedStep {
  return recordStep(queueWrite(key, value as unknown as Json), asJson(before), {
    name,
    says: `Saving the change until ${kindAndVmid(key)} runs`,
  });
}

export function dequeueAccessStep(key: QueueKey, before: QueuedAccess, name: string): PlannedStep {
  return recordStep(queueWrite(key, null), asJson(before), { name, says: 'Removing the pending change' });
}

const asJson = (queued: QueuedAccess | undefined): Json => (queued ?? null) as unknown as Json;
