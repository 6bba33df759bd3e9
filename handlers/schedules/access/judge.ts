import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import { isShut } from '../../../src/core/node-program/guest-logins.ts';
import type { CtUser } from '../../../src/core/node-program/nodes.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import type { StoreDoubt } from '../../../src/core/store/store-doubt.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { findLeftovers, hasEnded, type Leftover, mayLetIn } from '../../ssh/accounts/leftovers.ts';
import { hasOurSudo } from '../../ssh/accounts/sudo.ts';
import { type AccessFinding, accessFinding, compareAccountsWithGrants } from '../../ssh/grants/compare.ts';
import {
  endOfPeriod,
  findGrantOfKey,
  findHolderOfAccount,
  type GrantPeriod,
  type GuestPlace,
  isCurrent,
  isForGuest,
  isForNumber,
  isRecorded,
} from '../../ssh/grants/history.ts';
import { expiryInKeyOptions } from '../../ssh/grants/key-lines.ts';
import type { Closer, Owner } from '../../ssh/grants/memories.ts';
import type { QueuedAccess } from '../../ssh/grants/queue.ts';

/** Decides, for the accounts of one guest, what is wrong and who may close it. It reads and changes nothing. */

const { ended: ENDED, afterStart: AFTER_START, nightly: NIGHTLY } = ACCESS_SCHEDULES;

export interface GuestFacts {
  readonly place: GuestPlace;
  readonly users: readonly CtUser[];
  /** The periods of this number, and those whose markers the accounts have. */
  readonly history: readonly GrantPeriod[];
  readonly now: number;
  readonly isClockInDoubt: boolean;
  readonly storeDoubt?: StoreDoubt | undefined;
  /** These three are as in the memory. */
  readonly since: number;
  readonly seenUntil: number;
  readonly owners: Readonly<Record<string, Owner>>;
  readonly hasStarted: boolean;
  /** By account, what was approved while the guest was stopped, and is about to be carried out. */
  readonly queued: ReadonlyMap<string, QueuedAccess['kind']>;
  /** Whether a grant or extension waits that needs this record. */
  isAwaited(grant: Grant): boolean;
  readonly cloudInitUser?: string | undefined;
}

export interface Closing {
  readonly by: Closer;
  readonly person: string;
  readonly user: string;
  readonly locks: boolean;
}

export interface AccessVerdict {
  readonly closings: readonly Closing[];
  /** What the alert shows unless it is closed. */
  readonly findings: readonly AccessFinding[];
  readonly owners: Readonly<Record<string, Owner>>;
}

export function judgeGuest(facts: GuestFacts): AccessVerdict {
  const { place, users, history, queued, isClockInDoubt } = facts;
  // By a clock in doubt no grant has run out.
  const now = isClockInDoubt ? 0 : facts.now;
  const grants = history.flatMap((period) =>
    isCurrent(period, now) && isForGuest(period.grant, place, users) ? period.grant : [],
  );
  const findings = compareAccountsWithGrants(place.vmid, users, grants, now, history).filter(
    // The nightly check reports keys that were added by hand. An expired line opens nothing, but its account may.
    ({ kind, user = '' }) => kind !== 'foreign' && kind !== 'ended' && !queued.has(user),
  );
  findings.push(...users.filter((user) => !queued.has(user.name)).flatMap((user) => describeForgotten(user, facts)));
  const closings: Closing[] = [];
  const owners: Record<string, Owner> = isClockInDoubt ? { ...facts.owners } : {};
  const inDoubt = new Set<string>();
  for (const leftover of findLeftovers(place, users, history, now)) {
    const { user, period } = leftover;
    const owner = ownerOf(leftover, facts, now);
    const isBeyondLock = leftover.hasLostMark && owner === ENDED && isOwnAccount(leftover, facts);
    if (!takesAccess(leftover) && !leftover.isOpen && !isBeyondLock) continue;
    owners[user.name] = owner;
    if (owner === ENDED ? queued.get(user.name) === 'revoke' : queued.has(user.name)) continue;
    const isInDoubt = mayBeOutdated(period, facts) && (owner !== ENDED || hasLaterAccess(user, history, now));
    if (isInDoubt) inDoubt.add(user.name);
    else if (!isClockInDoubt) closings.push(...closingsOf(leftover, owner, facts));
    const isShown = owner === AFTER_START && findings.some((found) => found.user === user.name && found.holder);
    if (!isShown) findings.push(...describe(leftover, { owner, isBeyondLock, isInDoubt }, facts, now));
  }
  const records = history.filter(
    (period) => isRecorded(period) && !isCurrent(period, now) && isForNumber(period.grant, place),
  );
  for (const { grant } of records) {
    if (inDoubt.has(grant.user) || queued.get(grant.user) === 'revoke' || facts.isAwaited(grant)) continue;
    for (const by of [ENDED, NIGHTLY])
      if (!closings.some((closing) => closing.by === by && closing.user === grant.user))
        closings.push({ by, person: grant.person, user: grant.user, locks: false });
  }
  return { closings, findings, owners };
}

const takesAccess = ({ markers, withdrawn, hasSudo }: Leftover): boolean =>
  markers.length + withdrawn.length > 0 || hasSudo;

/** An account stays with its owner until it is seen closed, so what one schedule may not do passes to no other. */
function ownerOf({ user, period, markers }: Leftover, facts: GuestFacts, now: number): Owner {
  const { place, owners, seenUntil, hasStarted } = facts;
  const isOver = !isCurrent(period, now);
  const isNews = (isOver ? endOfPeriod(period) : period.fromMs) > seenUntil;
  const before = owners[user.name];
  if (isOver && isForNumber(period.grant, place) && (isNews || isRecorded(period) || before === ENDED)) return ENDED;
  if (before === AFTER_START || (isNews && !isForGuest(period.grant, place, [user]))) return AFTER_START;
  // What somebody has reopened is still theirs after a reboot. Only old disks bring the bot's lines back.
  return hasStarted && (before !== 'person' || markers.length > 0) ? AFTER_START : 'person';
}

/** The history does not say who made an account. Those that the bot has not made are imported, or are a VM's first. */
const isOwnAccount = ({ user, period }: Leftover, { since, cloudInitUser }: GuestFacts): boolean =>
  !period.grant.adopted && user.name !== cloudInitUser && endOfPeriod(period) >= since;

function closingsOf(leftover: Leftover, owner: Owner, facts: GuestFacts): readonly Closing[] {
  if (owner === 'person') return [];
  const { user, period, isOpen } = leftover;
  // Somebody may be working in an account from before the upgrade, unless it has been seen closed in this very guest.
  const isSpared = endOfPeriod(period) < facts.since && (owner === ENDED || !isForNumber(period.grant, facts.place));
  const closing = { by: owner, person: period.grant.person, user: user.name, locks: isOpen && !isSpared };
  if (!takesAccess(leftover)) return closing.locks ? [closing] : [];
  const isLeftToNight = owner === ENDED && !facts.isAwaited(period.grant);
  return isLeftToNight ? [closing, { ...closing, by: NIGHTLY, locks: false }] : [closing];
}

/** After a mere downtime nothing shows that records are missing, and people get this long to notice it. */
const UNPROVEN_DOUBT_MS = toMs(DAY);

/** Whether the store may have lost what was decided after its last word about this grant, such as an extension. */
function mayBeOutdated(period: GrantPeriod, { storeDoubt, now }: GuestFacts): boolean {
  if (!storeDoubt) return false;
  const writtenAt = isRecorded(period) ? period.fromMs : period.untilMs;
  if (writtenAt <= (storeDoubt.provenUntil ?? Number.NEGATIVE_INFINITY)) return true;
  return writtenAt <= storeDoubt.until && now < storeDoubt.until + UNPROVEN_DOUBT_MS;
}

/** Whether a line of the bot still works, and lasts longer than the history says. */
function hasLaterAccess(user: CtUser, history: readonly GrantPeriod[], now: number): boolean {
  return user.keys.some((key) => {
    if (!key.ours || hasEnded(key, now)) return false;
    const grant = findGrantOfKey(history, user, key);
    return !grant || grant.until !== expiryInKeyOptions(key.options);
  });
}

/** An account of the bot may outlive both its grant's record and its lines. While it has such a line, that is reported. */
function describeForgotten(user: CtUser, { place, history }: GuestFacts): readonly AccessFinding[] {
  const isLeft = hasOurSudo(user) || (user.ours && user.keys.length > 0);
  if (!isLeft || isShut(user) || user.keys.some(({ ours }) => ours)) return [];
  if (findHolderOfAccount(history, place, user)) return [];
  const says = `${place.vmid} ${user.name}: the account is open${hasOurSudo(user) ? ' and has sudo' : ''}, by a grant that the bot does not know`;
  return [{ ...accessFinding('unknown', place.vmid, says, { mark: user.name }), user: user.name, holder: user.name }];
}

/** An account without key, password or sudo is worth no alert. */
function describe(
  { user, period, hasSudo, isOpen }: Leftover,
  { owner, isBeyondLock, isInDoubt }: { owner: Owner; isBeyondLock: boolean; isInDoubt: boolean },
  { place: { vmid }, since }: GuestFacts,
  now: number,
): readonly AccessFinding[] {
  const letsIn = (isOpen || isBeyondLock) && mayLetIn(user, now);
  if (isCurrent(period, now) || (!letsIn && !hasSudo)) return [];
  const byHand = user.keys.filter(({ ours }) => !ours).length;
  const states = [letsIn && 'is open', hasSudo && 'has sudo'].filter(Boolean).join(' and ');
  const sentences = [
    `${vmid} ${user.name}: the account ${states}${byHand > 0 ? `, with ${countOf(byHand, 'key')} added by hand` : ''}`,
  ];
  if (isInDoubt)
    sentences.push(
      'The bot may have lost records while it was away, so the access may have been extended or granted again',
    );
  else if (isBeyondLock)
    sentences.push('It cannot be locked, since its comment in /etc/passwd no longer has Bascule’s mark');
  else if (user.keysBypassLock)
    sentences.push('It is locked, but sshd gives it a ChrootDirectory and so ignores the lock');
  else if (endOfPeriod(period) < since)
    sentences.push('The grant ended before Bascule locked accounts, so somebody may be working in it');
  else if (owner === 'person') sentences.push('Somebody has opened it again');
  const found = accessFinding(owner === AFTER_START ? 'unknown' : 'open', vmid, sentences.join('. '), {
    mark: user.name,
  });
  return [{ ...found, user: user.name, holder: period.grant.person, ...(isBeyondLock && { isBeyondLock }) }];
}
