import { z } from 'zod';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { OPEN_REQUEST_STATES } from '../../../src/core/plans/request.ts';
import { type Grant, grantKey } from '../../../src/core/store/kept-records.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';
import { isGrantActive } from '../github/key-changes.ts';
import { ACCESS_CHECK_SCHEDULE, intactGrantsSchema } from './perhaps-revoked.ts';

/** Reads what the schedules and open requests already know about SSH access. It asks neither GitHub nor a guest. */

const noticeSchema = z.strictObject({
  key: z.string(),
  /** A hash or text that stands for the change which the notice is about. */
  state: z.string(),
  at: z.number(),
  /** The granted keys that are no longer on GitHub. Versions before 0.10 did not store them. */
  withdrawn: z.array(z.string()).optional(),
  /** The removal that the bot asked for by itself: for which keys, when, and as which request or why it was refused. */
  asked: z
    .strictObject({ for: z.string(), at: z.number(), request: z.string().optional(), refused: z.string().optional() })
    .optional(),
});

/** Both are by person. `told` is the open notice, and `unsure` says since when GitHub has not confirmed their keys. */
export const keyDriftMemorySchema = z.strictObject({
  told: z.record(z.string(), noticeSchema),
  unsure: z.record(z.string(), z.number()),
});

export const accessCheckMemorySchema = z.strictObject({
  /** The ids of the findings that were reported and are still there. */
  known: z.array(z.string()),
  intact: intactGrantsSchema.optional(),
  /** When the check last ran, and the guests that it could read then. Versions before 0.10 did not store it. */
  last: z.strictObject({ at: z.number(), vmids: z.array(z.number()) }).optional(),
});

const afterStartSchema = z.record(z.string(), z.object({ card: z.object({ ids: z.array(z.string()) }).optional() }));

/** The checks keep only the id of a finding: see `accessFinding`. What follows the key may hold options, and is not shown. */
const FINDING_ID = /^([^/]+)\/(\w+)\/(?:\d+ (\S+): )?(?:.*?(SHA256:\S+)(?: [\w-]+ \(([^)]*)\))?)?/;

/** Lists what the checks found on disks and jump hosts, of all guests. `place` is a vmid, or a jump account. */
export async function readDiskFindings({ recall }: Pick<ReadContext, 'recall'>) {
  const nightly = await recall(accessCheckMemorySchema, ACCESS_CHECK_SCHEDULE);
  const starts = Object.values((await recall(afterStartSchema, 'access-after-start')) ?? {});
  const ids = new Set([...(nightly?.known ?? []), ...starts.flatMap(({ card }) => card?.ids ?? [])]);
  const findings = [...ids].flatMap((id) => {
    const [, place, kind = '', user, fingerprint, comment] = FINDING_ID.exec(id) ?? [];
    return place === undefined ? [] : [{ place, kind, user, fingerprint, key: comment || fingerprint }];
  });
  return { findings, last: nightly?.last };
}

/** Returns a function that says why somebody should look at a grant. */
export async function readGrantMarks({ recall, records, hasLeft, clock, zone }: ReadContext) {
  const github = await recall(keyDriftMemorySchema, 'key-drift');
  const open = await records.requests({ states: OPEN_REQUEST_STATES });
  const removals = open.filter(({ action }) => action === 'ssh.revoke' || action === 'person.remove');
  const when = (at: number) => formatDayNear(at, clock.now(), zone);
  return (grant: Grant): string[] => {
    if (!isGrantActive(grant, clock.now())) return [];
    const key = grantKey(grant.cluster, grant.vmid, grant.user);
    const marks = removals
      .filter(({ plan }) => plan.steps.some(({ call }) => 'shelf' in call && call.key === key))
      .map(({ id, state, plan }) => {
        const waits = state === 'waiting' ? 'waits for approval' : 'has not finished';
        return `removal ${plan.at && state === 'approved' ? `is set for ${when(plan.at.epochMs)}` : waits} (request ${id})`;
      });
    if (hasLeft(grant.person)) marks.push('no longer in the chat or the config');
    const [change, silentSince] = [github?.told[grant.person], github?.unsure[grant.person]];
    if (change?.state.startsWith('stranger '))
      marks.push(`GitHub account gone, renamed or somebody else’s since ${when(change.at)}`);
    else if (change && !change.withdrawn) marks.push(`keys changed on GitHub ${when(change.at)}, not applied`);
    else if (change?.withdrawn?.some((fingerprint) => grant.fingerprints.includes(fingerprint)))
      marks.push(`a key withdrawn on GitHub still works (seen ${when(change.at)})`);
    if (silentSince !== undefined) marks.push(`keys not compared with GitHub since ${when(silentSince)}`);
    return marks;
  };
}
