import type { CtKey, CtUser } from '../../../src/core/nodes.ts';
import { stampTime } from '../../../src/core/plan.ts';
import type { Grant } from '../../../src/core/records-kept.ts';
import { moment, stampText, untilText } from '../../parts/time-limits.ts';
import { shortType } from './key-changes.ts';
import type { Queued } from './queue.ts';
import { endIn, markerOf } from './steps.ts';

/** One account of a container, as people read it. */

export interface Seen {
  readonly user: CtUser | undefined;
  /** The container was checked; otherwise only our records are known. */
  readonly asked: boolean;
  readonly grant: Grant | undefined;
  /** Name of the person it was granted to. */
  readonly person: string | undefined;
  /** The grant was for another guest of that number. */
  readonly stranger: boolean;
  readonly waits: Queued['kind'] | undefined;
}

export interface Told {
  readonly text: string;
  /** Lines that somebody should check. */
  readonly marks: number;
}

/** Undefined: nobody can log in with it, and nobody was granted it. */
export function accountText(name: string, seen: Seen, now: number, zone: string): Told | undefined {
  const { user, grant } = seen;
  if (!grant && (user === undefined || (user.keys.length === 0 && (user.locked || user.uid === 0)))) return undefined;
  const lines = [
    headline(name, seen),
    ...(grant ? grantLines(grant, seen, now, zone) : []),
    ...(user ? userLines(user, grant, now, zone) : []),
    ...(user ? [] : (grant?.fingerprints ?? []).map((print, n) => `  ${print} ${shortType(grant?.lines[n] ?? '')}`)),
  ];
  return { text: lines.join('\n'), marks: lines.filter((line) => line.startsWith('!')).length };
}

function headline(name: string, { user, grant, person }: Seen): string {
  const whose = grant
    ? `: ${person ?? grant.login} (github ${grant.login})`
    : user?.ours
      ? ': made by Bascule'
      : ': made by hand';
  const sudo = user ? user.sudo : (grant?.sudo ?? false);
  return `${name}${name === 'root' ? '' : whose}${sudo && name !== 'root' ? ', SUDO' : ''}`;
}

function grantLines(grant: Grant, seen: Seen, now: number, zone: string): readonly string[] {
  const ended = grant.until !== undefined && stampTime(grant.until) <= now;
  return [
    `${ended ? '!' : ' '} since ${stampText(grant.from, zone)}, ${untilText(grant, now, zone)}`,
    `  ${grant.jump ? `via jump host ${grant.jump.node} to ${grant.jump.address}` : 'without the jump host'}${grant.adopted ? '; imported' : ''}`,
    ...(seen.stranger ? ['! granted for another guest that had this number before'] : []),
    ...(seen.waits === 'revoke' ? ['! removing it is approved, and waits until the bot can reach it'] : []),
    ...(seen.waits === 'keys' ? ['! old keys stay in it until it runs'] : []),
    ...(seen.waits === 'grant' ? ['  new access waits until the container runs'] : []),
    ...(seen.asked && !seen.user && seen.waits !== 'revoke' ? ['! the account is missing: somebody removed it'] : []),
    ...missing(grant, seen.user),
  ];
}

/** Keys that were granted and do not stand there. */
function missing(grant: Grant, user: CtUser | undefined): readonly string[] {
  if (!user) return [];
  const there = new Set(user.keys.filter((key) => key.marker === markerOf(grant)).map((key) => key.fingerprint));
  return grant.fingerprints
    .filter((print) => !there.has(print))
    .map((print) => `! ${print} was granted, but is missing`);
}

function userLines(user: CtUser, grant: Grant | undefined, now: number, zone: string): readonly string[] {
  return [
    ...(user.expired ? ['! the account has expired: no key works'] : []),
    ...(user.locked || user.uid === 0 ? [] : ['! it has a password']),
    ...user.troubles.map((trouble) => `! ${trouble}`),
    ...user.keys.map((key) => keyLine(key, grant, now, zone)),
    ...(user.keys.length === 0 ? ['  no key'] : []),
  ];
}

function keyLine(key: CtKey, grant: Grant | undefined, now: number, zone: string): string {
  const what = key.fingerprint
    ? `${key.fingerprint} ${shortType(key.type ?? '')}`
    : `line ${key.line} of ${key.file}: ${key.unreadable ?? 'no key'}`;
  const end = endOf(key);
  const ends = endsText(key, now, zone);
  if (!key.ours) return `! ${what}${key.comment ? ` (${key.comment})` : ''}: added by hand, ${ends}`;
  if (!grant || key.marker !== markerOf(grant))
    return `! ${what}: marked as ours (${key.marker ?? 'without a name'}), but not in our records; ${ends}`;
  const agreed = grant.until === undefined ? undefined : stampTime(grant.until);
  return agreed === end ? `  ${what}` : `! ${what}: ${ends}, but something else was granted`;
}

/** `until Sat …`, `ENDED Sat …` or `no end`, as the line itself says. */
export function endsText(key: Pick<CtKey, 'options'>, now: number, zone: string): string {
  const end = endOf(key);
  return end === undefined ? 'no end' : `${end > now ? 'until' : 'ENDED'} ${moment(end, zone)}`;
}

/** When sshd ends it, epoch ms. */
function endOf({ options }: Pick<CtKey, 'options'>): number | undefined {
  const end = endIn(options);
  return end === undefined ? undefined : stampTime(end);
}
