import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import { strictLocks } from '../../../src/core/plans/locks.ts';
import { APPROVED_OPEN_STATES } from '../../../src/core/plans/request.ts';
import { GRANT_RECORDS, grantSchema, readRecords } from '../../../src/core/store/kept-records.ts';

/** A comparison reads this before and after it looks into a guest, since a run may change keys and records meanwhile. */

/** The runs are read first: one that ends in between has recorded its grants by then. */
export async function readGrantsAndLocks({ cluster, kept, requests }: ScheduleContext) {
  const locks = new Set((await requests(APPROVED_OPEN_STATES)).flatMap(({ plan }) => strictLocks(plan)));
  const all = await readRecords(kept, GRANT_RECORDS, grantSchema);
  return {
    isBusy: (vmid: number) => locks.has(guestLock(cluster, vmid)),
    grants: Map.groupBy(
      all.filter((grant) => grant.cluster === cluster),
      ({ vmid }) => vmid,
    ),
  };
}
