import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import { GRANT_RECORDS, type Grant, grantSchema, type KeptRecords } from '../../../src/core/store/kept-records.ts';
import { grantMarker } from './key-lines.ts';

/** An old disk holds the keys of its time. The records of that time say whose they are. */

/** A grant as it was recorded for a while. Both times are epoch milliseconds, and a present one ends at infinity. */
export interface GrantPeriod {
  readonly grant: Grant;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Lists the grants of all clusters, past and present, oldest first. */
export async function readGrantHistory(kept: KeptRecords): Promise<readonly GrantPeriod[]> {
  const writes = await (kept.history?.(GRANT_RECORDS) ?? kept.entries(GRANT_RECORDS));
  const replacedAt = new Map<string, number>();
  const periods: GrantPeriod[] = [];
  for (const { key, value, at } of writes.toReversed()) {
    // What a newer version once wrote stays in the audit for ever. Its keys are reported as those of nobody known.
    const grant = grantSchema.safeParse(value).data;
    if (grant) periods.push({ grant, fromMs: at, untilMs: replacedAt.get(key) ?? Number.POSITIVE_INFINITY });
    replacedAt.set(key, at);
  }
  return periods.reverse();
}

export const isRecorded = ({ untilMs }: GrantPeriod): boolean => untilMs === Number.POSITIVE_INFINITY;

/** When its time ran out, or its record was replaced or removed. */
export const endOfPeriod = ({ grant, untilMs }: GrantPeriod): number =>
  grant.until === undefined ? untilMs : Math.min(untilMs, parseStamp(grant.until));

export const isCurrent = (period: GrantPeriod, now: number): boolean => isRecorded(period) && endOfPeriod(period) > now;

/** The MAC address tells a guest from a copy, and from an earlier guest with its number. */
export interface GuestPlace {
  readonly cluster: string;
  readonly vmid: number;
  readonly mac: string | undefined;
}

export const isForNumber = (grant: Grant, { cluster, vmid }: GuestPlace): boolean =>
  grant.cluster === cluster && grant.vmid === vmid;

/**
 * Whether a guest is the one of a grant. After a new MAC address, the grant's marks in its accounts still tell it from a
 * guest that merely has the number.
 */
export const isForGuest = (grant: Grant, place: GuestPlace, users: readonly CtUser[]): boolean =>
  isForNumber(grant, place) && (grant.identity === place.mac || users.some((user) => hasMarkOf(grant, user)));

const hasMarkOf = (grant: Grant, user: CtUser): boolean =>
  grant.user === user.name &&
  (user.note === `bascule=${grant.id}` || user.keys.some((key) => isKeyOfGrant(grant, user, key)));

/** Finds the last grant of an account. In a copy, which has had none, the marker in its comment or its keys tells. */
export function findHolderOfAccount(
  history: readonly GrantPeriod[],
  place: GuestPlace,
  user: CtUser,
): GrantPeriod | undefined {
  const named = history.filter(({ grant }) => grant.user === user.name);
  const own = named.findLast(({ grant }) => isForGuest(grant, place, [user]));
  return own ?? named.findLast(({ grant }) => hasMarkOf(grant, user));
}

/** Lists the periods of the grant that wrote this line. One run may grant several guests, of which this one counts. */
export function periodsOfKey(
  history: readonly GrantPeriod[],
  place: GuestPlace,
  user: CtUser,
  key: CtKey,
): readonly GrantPeriod[] {
  const all = history.filter(({ grant }) => isKeyOfGrant(grant, user, key));
  const own = all.filter(({ grant }) => isForGuest(grant, place, [user]));
  return own.length > 0 ? own : all;
}

/** One run may grant several people with one marker, so the account counts too. The guest does not: it may be a copy. */
export const isKeyOfGrant = (grant: Grant, user: CtUser, key: CtKey): boolean =>
  grant.user === user.name && grantMarker(grant) === key.marker;

/** Finds the grant by which the bot once wrote this line. */
export const findGrantOfKey = (history: readonly GrantPeriod[], user: CtUser, key: CtKey): Grant | undefined =>
  history.findLast(({ grant }) => isKeyOfGrant(grant, user, key))?.grant;
