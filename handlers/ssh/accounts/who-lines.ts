import { hasOurLock } from '../../../src/core/node-program/guest-logins.ts';
import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { fullDateOfStamp, fullDateText } from '../../cards/full-date.ts';
import { shortKeyType } from '../github/key-changes.ts';
import { containerOrVm } from '../grants/granted-guest.ts';
import type { QueuedAccess } from '../grants/queue.ts';
import { expiryInKeyOptions, grantMarker } from '../grants/steps.ts';
import { describeTimeLimit } from '../grants/time-limit.ts';
import type { OwnerKeys } from './owner-keys.ts';
import { describeSudo } from './sudo.ts';

/** `ssh who` describes each account of a container like this. A line that somebody should check begins with `!`. */

export interface AccountFacts {
  readonly user: CtUser | undefined;
  /** Whether the container itself was checked. Otherwise only the bot's records are known. */
  readonly wasChecked: boolean;
  readonly grant: Grant | undefined;
  /** The name of the person it was granted to. */
  readonly person: string | undefined;
  /** The grant was for another guest of that number. */
  readonly isForEarlierGuest: boolean;
  readonly hasOtherUid?: boolean;
  /** The addresses of the container, if all are known. */
  readonly addresses?: readonly string[] | undefined;
  readonly ownerKeys?: OwnerKeys | undefined;
  /** What the schedules and open requests know about the grant. */
  readonly marks?: readonly string[] | undefined;
  readonly queuedKind: QueuedAccess['kind'] | undefined;
}

export interface AccountDescription {
  readonly text: string;
  readonly mayLogIn: boolean;
  /** How many of its lines somebody should check. */
  readonly warnings: number;
}

type Line = string | { readonly toCheck: string };

/** Returns undefined when nobody can log in with the account, and nobody was granted it. */
export function describeAccount(
  name: string,
  facts: AccountFacts,
  now: number,
  zone: string,
): AccountDescription | undefined {
  const { user, grant } = facts;
  const allowsLogin = user !== undefined && (user.keys.length > 0 || hasPassword(user));
  if (!grant && !allowsLogin) return undefined;
  const lines: Line[] = [headline(name, facts)];
  if (grant) lines.push(...grantLines(grant, facts, now, zone));
  const isLocked = user !== undefined && hasOurLock(user);
  if (isLocked) lines.push('  locked, since its access has ended: no key works');
  else if (user) lines.push(...userLines(user, facts, now, zone));
  else if (grant) lines.push(...recordedKeyLines(grant));
  const text = lines.map((line) => (typeof line === 'string' ? line : `! ${line.toCheck}`)).join('\n');
  const mayLogIn = facts.wasChecked ? allowsLogin && !user.expired && !isLocked : !facts.isForEarlierGuest;
  return { text, mayLogIn, warnings: lines.filter((line) => typeof line !== 'string').length };
}

/** The password of root is not reported. */
const hasPassword = ({ locked, uid }: CtUser): boolean => !locked && uid !== 0;

const recordedKeyLines = ({ fingerprints, lines }: Grant): readonly string[] =>
  fingerprints.map((fingerprint, index) => `  ${fingerprint} ${shortKeyType(lines[index] ?? '')}`);

function headline(name: string, { user, grant, person, ownerKeys }: AccountFacts): string {
  if (name === 'root') return name;
  const rights = user ? describeSudo(user) : grant?.sudo && 'with sudo';
  const sudo = rights ? `, ${rights}` : '';
  if (grant) return `${name}: ${person ?? grant.login} (github ${grant.login})${sudo}`;
  if (user?.ours) return `${name}: made by Bascule${sudo}`;
  if (user?.keys.some((key) => ownerKeys?.has(user, key))) return `${name}: the owner of the VM${sudo}`;
  return `${name}: made by hand${sudo}`;
}

function grantLines(grant: Grant, facts: AccountFacts, now: number, zone: string): readonly Line[] {
  const ended = grant.until !== undefined && parseStamp(grant.until) <= now;
  let route = 'without the jump host';
  if (grant.jump) route = `via jump host ${grant.jump.node} to ${grant.jump.address}`;
  if (grant.adopted) route += '; imported';
  const period = `since ${fullDateOfStamp(grant.from, zone)}, ${describeTimeLimit(grant, now, zone)}`;
  const lines: Line[] = [ended ? { toCheck: period } : `  ${period}`, `  ${route}`];
  if (grant.jump && !ended && facts.addresses && !facts.addresses.includes(grant.jump.address))
    lines.push({ toCheck: `the ${containerOrVm(grant)} no longer has that address: grant the access again` });
  if (facts.isForEarlierGuest) lines.push({ toCheck: 'granted for another guest that had this number before' });
  else if (facts.hasOtherUid) lines.push({ toCheck: 'the guest has another identity now: grant again, or revoke' });
  if (facts.queuedKind === 'revoke')
    lines.push({ toCheck: 'removing it is approved, and waits until the bot can reach it' });
  if (facts.queuedKind === 'keys') lines.push({ toCheck: 'old keys stay in it until it runs' });
  if (facts.queuedKind === 'grant') lines.push(`  new access waits until the ${containerOrVm(grant)} runs`);
  if (facts.wasChecked && !facts.user && facts.queuedKind !== 'revoke')
    lines.push({ toCheck: 'the account is missing: somebody removed it' });
  return [
    ...lines,
    ...(facts.marks ?? []).map((toCheck) => ({ toCheck })),
    ...(ended ? [] : missingKeyLines(grant, facts.user)),
  ];
}

function missingKeyLines(grant: Grant, user: CtUser | undefined): readonly Line[] {
  if (!user) return [];
  const present = new Set(user.keys.filter((key) => key.marker === grantMarker(grant)).map((key) => key.fingerprint));
  return grant.fingerprints
    .filter((fingerprint) => !present.has(fingerprint))
    .map((fingerprint) => ({ toCheck: `${fingerprint} was granted, but is missing` }));
}

function userLines(user: CtUser, { grant, ownerKeys }: AccountFacts, now: number, zone: string): readonly Line[] {
  const lines: Line[] = [];
  if (user.expired) lines.push({ toCheck: 'the account has expired: no key works' });
  if (hasPassword(user)) lines.push({ toCheck: 'it has a password' });
  for (const trouble of user.troubles) lines.push({ toCheck: trouble });
  for (const key of user.keys) {
    if (ownerKeys?.has(user, key)) lines.push(`  ${keyName(key)}: the owner's, by cloud-init, no end`);
    else lines.push(describeKey(key, grant, now, zone));
  }
  if (user.keys.length === 0) lines.push('  no key');
  return lines;
}

function describeKey(key: CtKey, grant: Grant | undefined, now: number, zone: string): Line {
  const name = keyName(key);
  const end = expiresAt(key);
  const ends = describeKeyExpiry(key, now, zone);
  if (!key.ours) return { toCheck: `${name}${key.comment ? ` (${key.comment})` : ''}: added by hand, ${ends}` };
  if (!grant || key.marker !== grantMarker(grant))
    return { toCheck: `${name}: marked as ours (${key.marker ?? 'without a name'}), but not in our records; ${ends}` };
  const grantedEnd = grant.until === undefined ? undefined : parseStamp(grant.until);
  if (grantedEnd === end) return `  ${name}`;
  return { toCheck: `${name}: ${ends}, but something else was granted` };
}

function keyName(key: CtKey): string {
  if (key.fingerprint) return `${key.fingerprint} ${shortKeyType(key.type ?? '')}`;
  return `line ${key.line} of ${key.file}: ${key.unreadable ?? 'no key'}`;
}

/** Gives `until Sat …`, `ENDED Sat …` or `no end`, going by the line's own options. */
export function describeKeyExpiry(key: Pick<CtKey, 'options'>, now: number, zone: string): string {
  const end = expiresAt(key);
  if (end === undefined) return 'no end';
  return `${end > now ? 'until' : 'ended'} ${fullDateText(end, zone)}`;
}

/** When sshd stops accepting the key, in epoch milliseconds. */
function expiresAt({ options }: Pick<CtKey, 'options'>): number | undefined {
  const end = expiryInKeyOptions(options);
  return end === undefined ? undefined : parseStamp(end);
}
