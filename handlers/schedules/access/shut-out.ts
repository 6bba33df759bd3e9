import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { fullDateText } from '../../cards/full-date.ts';
import type { AccessFinding } from '../../ssh/grants/compare.ts';
import { expiryInKeyOptions } from '../../ssh/grants/key-lines.ts';
import { findPerhapsRevoked } from '../../ssh/grants/perhaps-revoked.ts';

/** Old disks lack what was granted later. Holders may not read the channel of the alerts, so they are told themselves. */

export interface LostAccess {
  readonly grant: Grant;
  /** All is there, but the keys end at this earlier time, in epoch milliseconds. */
  readonly endsAt?: number;
}

export function findLostAccess(findings: readonly AccessFinding[]): readonly LostAccess[] {
  const lost = new Map<Grant, LostAccess>();
  for (const { kind, grant, key } of findings) {
    if (!grant) continue;
    if (kind === 'lost') lost.set(grant, { grant });
    const end = expiryInKeyOptions(key?.options);
    if (end === undefined || lost.has(grant)) continue;
    if (grant.until === undefined || end < grant.until) lost.set(grant, { grant, endsAt: parseStamp(end) });
  }
  return [...lost.values()];
}

/** `since` stands for the guest's alert, so that each holder is told once while that lasts. */
export async function tellShutOut(
  guest: Guest,
  findings: readonly AccessFinding[],
  since: number,
  context: ScheduleContext,
) {
  // Access that may have been revoked on purpose is no loss to tell of.
  const doubtful = await findPerhapsRevoked(findings, context);
  for (const { grant, endsAt } of findLostAccess(findings.filter((found) => !doubtful.includes(found)))) {
    const what =
      endsAt === undefined
        ? 'Your account, a key or your sudo is missing there.'
        : `Your keys there end ${fullDateText(endsAt, context.zone)}, earlier than granted.`;
    await context.tellPerson(grant.person, {
      key: `access-lost/${context.cluster}/${guest.vmid}/${grant.user}/${since}`,
      below: grant.id,
      card: {
        title: `Your SSH access is NOT as granted: ${guestLabel(guest)}`,
        tone: 'warning',
        lines: [
          `${what} The guest may have been restored or rolled back.`,
          'Next: ask for the access again. An operator can also do that from the alert about this guest.',
        ],
      },
    });
  }
}
