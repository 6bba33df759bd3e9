import { z } from 'zod';
import { hasOurLock, isShut } from '../../../src/core/node-program/guest-logins.ts';
import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { hasFullSudo, hasOurSudo } from '../accounts/sudo.ts';
import { isGrantActive, shortKeyType } from '../github/key-changes.ts';
import { findGrantOfKey, type GrantPeriod, isKeyOfGrant } from './history.ts';
import { containerKeyLines, expiryInKeyOptions } from './key-lines.ts';
import { grantMarker, toPlannedGrant } from './steps.ts';

/**
 * How the keys in a container or on a jump host differ from what was granted.
 * - `lost`: a granted key or account is missing.
 * - `wrong`: a line of the bot is not as it was granted.
 * - `unknown`: a line has the bot's marker, but is not recorded.
 * - `foreign`: a line is not the bot's.
 * - `ended`: the access has ended, and lines are left.
 * - `open`: the access has ended, and its account still lets somebody in.
 * - `gone`: the granted container is gone.
 * - `home`: the home of a former account is somebody else's, or may become so.
 * - `unseen`: it could not be checked.
 */
export type AccessFindingKind =
  | 'lost'
  | 'wrong'
  | 'unknown'
  | 'foreign'
  | 'ended'
  | 'open'
  | 'gone'
  | 'home'
  | 'unseen';

export interface AccessFinding {
  readonly kind: AccessFindingKind;
  /** A vmid, or the jump account it is about. */
  readonly place: number | string;
  /** The same finding has the same id in every round. */
  readonly id: string;
  readonly says: string;
  readonly grant?: Grant;
  /** Whose line it is, where no grant is recorded: a person, or the account if the records never had it. */
  readonly holder?: string;
  /** The account and the line that it is about. */
  readonly user?: string;
  readonly key?: Pick<CtKey, 'fingerprint' | 'comment' | 'options'>;
  /** The node refuses to lock the account, so only its removal closes it. */
  readonly isBeyondLock?: boolean;
}

/** What `ssh list` and the news need of a finding. `place` is a vmid, or a jump account. */
export const knownFindingSchema = z.object({
  id: z.string(),
  place: z.string(),
  kind: z.string(),
  user: z.string().optional(),
  fingerprint: z.string().optional(),
  /** The key's comment, or else its fingerprint. */
  key: z.string().optional(),
});
type KnownFinding = z.infer<typeof knownFindingSchema>;

export function toKnownFinding({ id, place, kind, grant, user = grant?.user, key }: AccessFinding): KnownFinding {
  const name = (kind === 'foreign' && key?.comment) || key?.fingerprint;
  return { id, place: String(place), kind, user, fingerprint: key?.fingerprint, key: name };
}

export function accessFinding(
  kind: AccessFindingKind,
  place: number | string,
  says: string,
  { grant, mark = says }: { readonly grant?: Grant; readonly mark?: string } = {},
): AccessFinding {
  return { kind, place, id: `${place}/${kind}/${mark}`, says, grant };
}

/** Compares the accounts of one container, as they were read just now, with the grants for it. */
export function compareAccountsWithGrants(
  vmid: number,
  users: readonly CtUser[],
  grants: readonly Grant[],
  now: number,
  history: readonly GrantPeriod[] = [],
): readonly AccessFinding[] {
  // No key opens a locked account, and all are set aside when it is reopened.
  const open = users.filter((user) => !isShut(user));
  const findings: AccessFinding[] = open.flatMap((user) =>
    user.keys.flatMap((key) =>
      checkKeyLine(vmid, user, key, grants, now, history).map((found) => ({ ...found, user: user.name, key })),
    ),
  );
  for (const grant of grants) {
    const user = users.find(({ name }) => name === grant.user);
    findings.push(...checkGrant(grant, user, now).map((found) => ({ ...found, user: grant.user })));
  }
  return findings;
}

function checkKeyLine(
  vmid: number,
  user: CtUser,
  key: CtKey,
  grants: readonly Grant[],
  now: number,
  history: readonly GrantPeriod[],
): readonly AccessFinding[] {
  const keyName = key.fingerprint ?? `"${key.unreadable ?? ''}"`;
  const type = key.type ? ` ${shortKeyType(key.type)}` : '';
  const line = `${vmid} ${user.name}: ${keyName}${type}`;
  if (!key.ours || !key.marker) {
    const comment = key.comment ? ` (${key.comment})` : '';
    return [
      accessFinding('foreign', vmid, `${line}${comment} was added by hand`, {
        mark: `${line}${comment} ${key.options ?? ''}`,
      }),
    ];
  }
  const grant = grants.find((candidate) => isKeyOfGrant(candidate, user, key));
  if (!grant) {
    const holder = findGrantOfKey(history, user, key)?.person;
    if (holder === undefined) {
      const says = `${line} has the mark ${key.marker}, which the bot does not know`;
      return [{ ...accessFinding('unknown', vmid, says), holder: user.name }];
    }
    const end = expiryInKeyOptions(key.options);
    const kind = end !== undefined && parseStamp(end) <= now ? 'ended' : 'unknown';
    return [{ ...accessFinding(kind, vmid, `${line} is from an earlier grant to ${holder} (${key.marker})`), holder }];
  }
  // Access that has ended is reported once for the whole grant, by checkGrant.
  if (!isGrantActive(grant, now)) return [];
  if (!grant.fingerprints.includes(key.fingerprint ?? ''))
    return [accessFinding('wrong', vmid, `${line} was not granted, but has the mark ${key.marker}`, { grant })];
  const granted = grantedOptions(grant);
  if ((key.options ?? '') === granted) return [];
  const lacksEnd = granted !== '' && !key.options?.includes('expiry-time=');
  const how = lacksEnd ? 'has no end' : `has ${key.options || 'no options'}`;
  return [accessFinding('wrong', vmid, `${line} ${how}, granted was ${granted || 'no end'}`, { grant })];
}

/** The options every line of this grant has inside its container. */
function grantedOptions(grant: Grant): string {
  const [key] = grant.lines;
  if (key === undefined) return '';
  const [line = ''] = containerKeyLines(toPlannedGrant(grant, ''));
  return line.slice(0, line.indexOf(key)).trim();
}

function checkGrant(grant: Grant, user: CtUser | undefined, now: number): readonly AccessFinding[] {
  const { vmid, person } = grant;
  const label = `${vmid} ${grant.user}`;
  const ours = user?.keys.filter(({ marker }) => marker === grantMarker(grant)) ?? [];
  if (!isGrantActive(grant, now)) {
    const left = ours.length > 0 ? `, ${countOf(ours.length, 'key')} still there` : '';
    const mark = `${label}: access of ${person} ended ${grant.until ?? 'earlier'}`;
    return [accessFinding('ended', vmid, `${mark}${left}`, { grant, mark })];
  }
  if (!user) return [accessFinding('lost', vmid, `${label}: the account of ${person} is missing`, { grant })];
  if (hasOurLock(user)) return [accessFinding('lost', vmid, `${label}: the account of ${person} is locked`, { grant })];
  const troubles = user.troubles.map((why) => accessFinding('unseen', vmid, `${label}: ${why}`, { grant }));
  // A file that sshd would refuse was read all the same. After any other trouble, lines may have gone unread.
  if (troubles.length > 0 && user.reason !== 'strict-modes') return troubles;
  const lost = grant.fingerprints
    .filter((fingerprint) => !ours.some((key) => key.fingerprint === fingerprint))
    .map((fingerprint) => accessFinding('lost', vmid, `${label}: ${fingerprint} of ${person} is missing`, { grant }));
  // An imported account has its sudo by other rules than the bot's.
  if (grant.sudo && !user.sudo && grant.adopted && user.sudoers?.allows === 'unknown')
    troubles.push(accessFinding('unseen', vmid, `${label}: sudo was not checked, as ${user.sudoers.why}`, { grant }));
  else if (grant.sudo && !hasFullSudo(user))
    lost.push(accessFinding('lost', vmid, `${label}: the sudo of ${person} is missing`, { grant }));
  if (grant.sudo || !hasOurSudo(user)) return [...troubles, ...lost];
  return [...troubles, ...lost, accessFinding('wrong', vmid, `${label}: has sudo, which was not granted`, { grant })];
}
