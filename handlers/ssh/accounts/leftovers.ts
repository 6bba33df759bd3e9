import { hasOurLock } from '../../../src/core/node-program/guest-logins.ts';
import type { CtUser } from '../../../src/core/node-program/nodes.ts';
import {
  findHolderOfAccount,
  type GrantPeriod,
  type GuestPlace,
  isCurrent,
  isForGuest,
  isRecorded,
  periodsOfKey,
} from '../grants/history.ts';
import { hasOurSudo } from './sudo.ts';
import { isRemovableKey } from './unmanaged-keys.ts';

/**
 * What a guest still has, or has again, of access that the history knows to have ended. The bot closes this unasked.
 * Lines that the history does not know are never part of it.
 */
export interface Leftover {
  readonly user: CtUser;
  /** The last grant of the account. */
  readonly period: GrantPeriod;
  /** The markers of its lines from grants that have ended. */
  readonly markers: readonly string[];
  /** The keys that were taken out of its current grant and are there again, as `type base64`. */
  readonly withdrawn: readonly string[];
  /** It has the bot's sudo rule, which no current grant gives. */
  readonly hasSudo: boolean;
  /** The bot made it, nobody's grant uses it, and it is not locked. */
  readonly isOpen: boolean;
}

/** An account whose grant has ended and is still recorded is left out: it is closed when that record is removed. */
export function findLeftovers(
  place: GuestPlace,
  users: readonly CtUser[],
  history: readonly GrantPeriod[],
  now: number,
): readonly Leftover[] {
  return users
    .flatMap((user) => leftoverOf(user, place, history, now) ?? [])
    .filter(({ markers, withdrawn, hasSudo, isOpen }) => markers.length + withdrawn.length > 0 || hasSudo || isOpen);
}

function leftoverOf(
  user: CtUser,
  place: GuestPlace,
  history: readonly GrantPeriod[],
  now: number,
): Leftover | undefined {
  const period = findHolderOfAccount(history, place, user);
  if (!period) return undefined;
  const isOwnRecord = isRecorded(period) && isForGuest(period.grant, place);
  if (isOwnRecord && !isCurrent(period, now)) return undefined;

  const lines = user.keys
    .filter((key) => isRemovableKey(user, key))
    .map((key) => ({ key, periods: periodsOfKey(history, place, user, key) }));
  const known = lines.filter(({ periods }) => periods.length > 0);
  const ended = known.filter(({ periods }) => !periods.some((one) => isCurrent(one, now)));
  const markers = [...new Set(ended.flatMap(({ key }) => key.marker ?? []))].sort();
  const leftover = { user, period, markers, withdrawn: [], hasSudo: false, isOpen: false };

  if (isOwnRecord) {
    const { grant } = period;
    const withdrawn = known
      .filter(({ key, periods }) => periods.includes(period) && !grant.fingerprints.includes(key.fingerprint ?? ''))
      .flatMap(({ key, periods }) => findGrantedKey(periods, key.fingerprint) ?? []);
    const hadSudo = history.some(
      (one) => isForGuest(one.grant, place) && one.grant.user === user.name && one.grant.sudo,
    );
    return { ...leftover, withdrawn, hasSudo: hasOurSudo(user) && !grant.sudo && hadSudo };
  }
  // This is a copy of a guest whose grant has not ended.
  if (isCurrent(period, now) || ended.length < known.length) return leftover;
  // A line that the history does not know may be of a grant that a lost store has forgotten. A lock would end it too.
  const isOpen = user.ours && !hasOurLock(user) && known.length === lines.length;
  return { ...leftover, hasSudo: hasOurSudo(user), isOpen };
}

function findGrantedKey(periods: readonly GrantPeriod[], fingerprint = ''): string | undefined {
  const grant = periods.find((period) => period.grant.fingerprints.includes(fingerprint))?.grant;
  return grant?.lines[grant.fingerprints.indexOf(fingerprint)];
}
