import type { CtKey, CtUser } from '../../../src/core/nodes.ts';
import type { Grant } from '../../../src/core/records-kept.ts';
import { count } from '../../../src/core/text/format.ts';
import { holds, shortType } from './key-changes.ts';
import { ctLines } from './key-lines.ts';
import { accessOf, markerOf } from './steps.ts';

/**
 * What is in the containers against what was granted.
 * lost: ours and missing. wrong: ours and not as granted. unknown: our mark, but not recorded. foreign: not ours,
 * reported and never changed. ended: access has ended and lines are left. gone: the granted container is gone.
 * unseen: it could not be checked.
 */
export type FindingKind = 'lost' | 'wrong' | 'unknown' | 'foreign' | 'ended' | 'gone' | 'unseen';

export interface Finding {
  readonly kind: FindingKind;
  /** A vmid, or the jump account it is about. */
  readonly place: number | string;
  /** The same for the same finding in every round. */
  readonly id: string;
  readonly says: string;
  readonly grant?: Grant;
}

export function finding(
  kind: FindingKind,
  place: number | string,
  says: string,
  { grant, mark = says }: { readonly grant?: Grant; readonly mark?: string } = {},
): Finding {
  return { kind, place, id: `${place}/${kind}/${mark}`, says, ...(grant ? { grant } : {}) };
}

/** Of one container that could be checked. */
export function insideOf(
  vmid: number,
  users: readonly CtUser[],
  grants: readonly Grant[],
  now: number,
): readonly Finding[] {
  return [
    ...users.flatMap((user) => user.keys.flatMap((key) => ofLine(vmid, user, key, grants, now))),
    ...grants.flatMap((grant) =>
      ofGrant(
        grant,
        users.find(({ name }) => name === grant.user),
        now,
      ),
    ),
  ];
}

function ofLine(vmid: number, user: CtUser, key: CtKey, grants: readonly Grant[], now: number): readonly Finding[] {
  const line = `${vmid} ${user.name}: ${key.fingerprint ?? `"${key.unreadable ?? ''}"`}${key.type ? ` ${shortType(key.type)}` : ''}`;
  if (!key.ours || !key.marker) {
    const comment = key.comment ? ` (${key.comment})` : '';
    return [
      finding('foreign', vmid, `${line}${comment} was added by hand`, {
        mark: `${line}${comment} ${key.options ?? ''}`,
      }),
    ];
  }
  const grant = grants.find((one) => one.user === user.name && markerOf(one) === key.marker);
  if (!grant) return [finding('unknown', vmid, `${line} has the mark ${key.marker}, which the bot does not know`)];
  // Reported once, for the whole grant.
  if (!holds(grant, now)) return [];
  if (!grant.fingerprints.includes(key.fingerprint ?? ''))
    return [finding('wrong', vmid, `${line} was not granted, but has the mark ${key.marker}`, { grant })];
  const wanted = optionsOf(grant);
  if ((key.options ?? '') === wanted) return [];
  const how =
    key.options?.includes('expiry-time=') || wanted === '' ? `has ${key.options || 'no options'}` : 'has no end';
  return [finding('wrong', vmid, `${line} ${how}, granted was ${wanted || 'no end'}`, { grant })];
}

/** The options every line of this grant has inside its container. */
function optionsOf(grant: Grant): string {
  const [first = ''] = ctLines(accessOf(grant, ''));
  return grant.lines[0] === undefined ? '' : first.slice(0, first.indexOf(grant.lines[0])).trim();
}

function ofGrant(grant: Grant, user: CtUser | undefined, now: number): readonly Finding[] {
  const { vmid, person } = grant;
  const label = `${vmid} ${grant.user}`;
  const ours = user?.keys.filter(({ marker }) => marker === markerOf(grant)) ?? [];
  if (!holds(grant, now)) {
    const left = ours.length > 0 ? `, ${count(ours.length, 'key')} still there` : '';
    return [
      finding('ended', vmid, `${label}: access of ${person} ended ${grant.until ?? 'earlier'}${left}`, { grant }),
    ];
  }
  if (!user) return [finding('lost', vmid, `${label}: the account of ${person} is missing`, { grant })];
  const troubles = user.troubles.map((why) => finding('unseen', vmid, `${label}: ${why}`, { grant }));
  // What sshd would refuse was read all the same; any other trouble means that lines may have gone unseen.
  if (user.troubles.some((why) => !why.endsWith('so sshd takes no key'))) return troubles;
  const lost = grant.fingerprints
    .filter((fingerprint) => !ours.some((key) => key.fingerprint === fingerprint))
    .map((fingerprint) => finding('lost', vmid, `${label}: ${fingerprint} of ${person} is missing`, { grant }));
  return [...troubles, ...lost];
}
