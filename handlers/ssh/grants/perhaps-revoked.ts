import { z } from 'zod';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { readGuestAccounts } from '../accounts/guest-accounts.ts';
import type { AccessFinding } from './compare.ts';
import { grantMarker } from './steps.ts';

/** A store that was restored or failed over may still list a grant that was revoked. Only the guest shows that. */

export const ACCESS_CHECK_SCHEDULE = ACCESS_SCHEDULES.nightly;

/** The grants that the access check has found in place after the gap that ended at `after`. */
export const intactGrantsSchema = z.strictObject({ after: z.number(), keys: z.array(z.string()) });
type IntactGrants = z.infer<typeof intactGrantsSchema>;

const keyOf = ({ vmid, user }: Grant): string => `${vmid}/${user}`;

/** Adds `found` to the grants that were seen in place since the last gap. Without a gap it resolves undefined. */
export async function intactGrants(
  context: ScheduleContext,
  found: readonly Grant[] = [],
): Promise<IntactGrants | undefined> {
  const after = context.storeDoubt?.until;
  if (after === undefined) return undefined;
  const memory = await context.recall(z.object({ intact: intactGrantsSchema.optional() }), ACCESS_CHECK_SCHEDULE);
  const earlier = memory?.intact?.after === after ? memory.intact.keys : [];
  return { after, keys: [...new Set([...earlier, ...found.map(keyOf)])] };
}

/** Picks the findings that a forgotten revocation, or a forgotten grant on other terms, would explain. */
export async function findPerhapsRevoked(
  findings: readonly AccessFinding[],
  context: ScheduleContext,
): Promise<readonly AccessFinding[]> {
  const intact = await intactGrants(context);
  if (!intact) return [];
  const isInDoubt = (grant: Grant) => parseStamp(grant.from) < intact.after && !intact.keys.includes(keyOf(grant));
  return findings.filter(({ kind, grant }) => (kind === 'lost' || kind === 'wrong') && grant && isInDoubt(grant));
}

export async function perhapsRevokedLines(
  findings: readonly AccessFinding[],
  context: ScheduleContext,
): Promise<string[]> {
  if ((await findPerhapsRevoked(findings, context)).length === 0) return [];
  return [
    'The bot may have lost records while it was away, so this access may have been revoked or changed on purpose.',
  ];
}

export const PERHAPS_REVOKED = 'Its keys are missing, and the bot may have lost the record of their removal';

/** Whether the grant is from before a gap, and the guest has none of its keys. Throws Failed if that cannot be read. */
export async function isPerhapsRevoked(
  grant: Grant,
  guest: Guest,
  { nodes, storeDoubt }: Pick<PlanContext, 'nodes' | 'storeDoubt'>,
): Promise<boolean> {
  if (!storeDoubt || parseStamp(grant.from) >= storeDoubt.until || grant.fingerprints.length === 0) return false;
  const user = (await readGuestAccounts(guest, nodes)).find(({ name }) => name === grant.user);
  // After a trouble, lines may have gone unread, and old keys among them must still be removed.
  if (user?.troubles.length) return false;
  return !user?.keys.some(({ marker }) => marker === grantMarker(grant));
}
