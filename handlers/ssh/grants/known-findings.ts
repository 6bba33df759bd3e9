import { z } from 'zod';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { OPEN_REQUEST_STATES } from '../../../src/core/plans/request.ts';
import { type Grant, grantKey } from '../../../src/core/store/kept-records.ts';
import { formatDayNear, listFirstNames } from '../../../src/core/text/format.ts';
import { isGrantActive } from '../github/key-changes.ts';
import { knownFindingSchema } from './compare.ts';
import { accessMemorySchema } from './memories.ts';
import { ACCESS_CHECK_SCHEDULE, intactGrantsSchema } from './perhaps-revoked.ts';

/** Reads what the schedules and open requests already know about SSH access. It asks neither GitHub nor a guest. */

const noticeSchema = z.strictObject({
  key: z.string(),
  /** A hash or text that stands for the change which the notice is about. */
  state: z.string(),
  at: z.number(),
  /** The granted keys that are no longer on GitHub, also after they were removed. Versions before 0.10 did not store them. */
  withdrawn: z.array(z.string()).optional(),
  hasNewKeys: z.boolean().optional(),
  /** Most people's keys were gone at once, so a person decides. */
  isDoubtful: z.boolean().optional(),
  /** The holder has been told that they have no key. */
  isTold: z.boolean().optional(),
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
  /** The findings that were reported and are still there. */
  known: z.array(knownFindingSchema),
  intact: intactGrantsSchema.optional(),
  /** When the check last ran, and the guests that it could read then. Versions before 0.10 did not store it. */
  last: z.strictObject({ at: z.number(), vmids: z.array(z.number()) }).optional(),
});

/** Lists what the checks found on disks and jump hosts, of all guests. */
export async function readDiskFindings({ recall }: Pick<ReadContext, 'recall'>) {
  const nightly = await recall(accessCheckMemorySchema, ACCESS_CHECK_SCHEDULE);
  const checks = Object.values((await recall(accessMemorySchema, ACCESS_SCHEDULES.ended))?.guests ?? {});
  const all = [...(nightly?.known ?? []), ...checks.flatMap(({ problem }) => problem?.findings ?? [])];
  return { findings: [...new Map(all.map((found) => [found.id, found])).values()], last: nightly?.last };
}

const MAX_PLACES = 5;

/** Says where else the nightly check has seen these keys, such as in root's file. The bot does not remove them there. */
export async function otherPlacesOfKeys(fingerprints: readonly string[], context: Pick<ReadContext, 'recall'>) {
  const { findings } = await readDiskFindings(context);
  const places = findings
    .filter(({ kind, fingerprint = '' }) => kind === 'foreign' && fingerprints.includes(fingerprint))
    .map(({ place, user }) => (user === undefined ? `the jump host’s ${place}` : `${user} in ${place}`));
  return places.length > 0 ? listFirstNames([...new Set(places)], MAX_PLACES) : undefined;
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
    if (grant.fingerprints.length === 0) marks.push('has no key, so nobody can log in');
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
