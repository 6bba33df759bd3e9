import { hasOurLock, isShut } from '../../../src/core/node-program/guest-logins.ts';
import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import {
  findHolderOfAccount,
  type GrantPeriod,
  type GuestPlace,
  isCurrent,
  isForGuest,
  isRecorded,
  periodsOfKey,
} from '../grants/history.ts';
import { expiryInKeyOptions, isRemovableKey } from '../grants/key-lines.ts';
import { hasOurSudo } from './sudo.ts';

/**
 * What a guest still has, or has again, of access that the history knows to have ended.
 * Lines that the history does not know are never part of it.
 */
export interface Leftover {
  readonly user: CtUser;
  /** The last grant of the account. */
  readonly period: GrantPeriod;
  /** The markers of its lines from grants that have ended. */
  readonly markers: readonly string[];
  /** The keys that were taken out of its current grant and are still there, or again, as `type base64`. */
  readonly withdrawn: readonly string[];
  /** It has the bot's sudo rule, which no current grant gives. */
  readonly hasSudo: boolean;
  /** The bot made it, nobody's grant uses it, and it is not shut. */
  readonly isOpen: boolean;
  /** The same, but its comment does not say that the bot made it, so the node refuses the lock. */
  readonly hasLostMark: boolean;
  /** Its grant is for this very guest, has ended and is still recorded. It is closed as that record is removed. */
  readonly isOnRecord: boolean;
}

export function findLeftovers(
  place: GuestPlace,
  users: readonly CtUser[],
  history: readonly GrantPeriod[],
  now: number,
): readonly Leftover[] {
  return users
    .flatMap((user) => leftoverOf(user, place, history, now) ?? [])
    .filter((one) => one.markers.length + one.withdrawn.length > 0 || one.hasSudo || one.isOpen || one.hasLostMark);
}

function leftoverOf(
  user: CtUser,
  place: GuestPlace,
  history: readonly GrantPeriod[],
  now: number,
): Leftover | undefined {
  const holder = findHolderOfAccount(history, place, user);
  if (!holder) return undefined;
  const lines = user.keys
    .filter((key) => isRemovableKey(user, key))
    .map((key) => ({ key, periods: periodsOfKey(history, place, user, key) }));
  const known = lines.filter(({ periods }) => periods.length > 0);
  const current = known.flatMap(({ periods }) => periods).filter((one) => isCurrent(one, now));
  const ended = known.filter(({ periods }) => !periods.some((one) => current.includes(one)));
  const markers = [...new Set(ended.flatMap(({ key }) => key.marker ?? []))].sort();
  const isOwnRecord = isRecorded(holder) && isForGuest(holder.grant, place, [user]);
  // One run may have granted several guests. A copy is in use while any of these grants lasts.
  const period = isOwnRecord || isCurrent(holder, now) ? holder : (current.at(-1) ?? holder);
  const leftover = { user, period, markers, withdrawn: [], isOpen: false, hasLostMark: false, isOnRecord: false };

  if (isCurrent(period, now)) {
    const { grant } = period;
    // Writing the other keys would take a lock away.
    const withdrawn = known
      .filter(({ key, periods }) => periods.includes(period) && !grant.fingerprints.includes(key.fingerprint ?? ''))
      .flatMap(({ key, periods }) => (!hasOurLock(user) && findGrantedKey(periods, key.fingerprint)) || []);
    const hadSudo = history.some(
      (one) => isForGuest(one.grant, place, [user]) && one.grant.user === user.name && one.grant.sudo,
    );
    return { ...leftover, withdrawn, hasSudo: isOwnRecord && hasOurSudo(user) && !grant.sudo && hadSudo };
  }
  // A line that the history does not know may be of a grant that a lost store has forgotten. A lock would end it too.
  const isUnused = !isShut(user) && (isOwnRecord || known.length === lines.length);
  const state = { isOpen: isUnused && user.ours, hasLostMark: isUnused && !user.ours };
  return { ...leftover, ...state, hasSudo: hasOurSudo(user), isOnRecord: isOwnRecord };
}

function findGrantedKey(periods: readonly GrantPeriod[], fingerprint = ''): string | undefined {
  const grant = periods.find((period) => period.grant.fingerprints.includes(fingerprint))?.grant;
  return grant?.lines[grant.fingerprints.indexOf(fingerprint)];
}

/** Whether sshd refuses this line by now. */
export function hasEnded({ options }: CtKey, now: number): boolean {
  const end = expiryInKeyOptions(options);
  return end !== undefined && parseStamp(end) <= now;
}

/** Whether the account has a key that works, a file of keys that could not be read, a password or sudo. */
export const mayLetIn = (user: CtUser, now: number): boolean =>
  user.keys.some((key) => !hasEnded(key, now)) || user.troubles.length > 0 || !user.locked || user.sudo;
