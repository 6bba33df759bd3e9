import { DateTime } from 'luxon';
import { fault } from './answer.ts';
import type { RunningContainer } from './running-container.ts';

/**
 * sshd reads a key's expiry in UTC (`…Z`) since OpenSSH 9.1, and before that only in local time. A simulated container
 * has the version of its sshd as the text of /usr/sbin/sshd, and its zone in /etc/timezone.
 */
const UTC_EXPIRY = /expiry-time="(\d{8})(\d{0,6})Z"/;
const LOCAL_EXPIRY = /expiry-time="(\d{8})(\d{0,6})"/;
const EXPIRY_FORMAT = 'yyyyMMddHHmmss';

const zoneOf = (inside: RunningContainer): string => inside.read('/etc/timezone')?.trim() ?? 'utc';

/** Returns whether the container's sshd reads UTC. The call ends if it is too old for any key to expire. */
export function mustSupportExpiry(inside: RunningContainer): boolean {
  const [, major, minor] = /OpenSSH_(\d+)\.(\d+)/.exec(inside.read('/usr/sbin/sshd') ?? '') ?? [];
  if (major === undefined) return true;
  const version = Number(major) * 1000 + Number(minor);
  const why = `the sshd of ${inside.label} is older than OpenSSH 7.7, so no key in it would expire by itself`;
  if (version < 7007) fault('conflict', 'nothing was done', why, `update openssh-server in the ${inside.noun}`);
  return version >= 9001;
}

const convertExpiry = (text: string, option: RegExp, fromZone: string, toZone: string, suffix: string): string =>
  text.replace(option, (_, day: string, time: string) => {
    const expiry = DateTime.fromFormat(day + time.padEnd(6, '0'), EXPIRY_FORMAT, { zone: fromZone });
    return `expiry-time="${expiry.setZone(toZone).toFormat(EXPIRY_FORMAT)}${suffix}"`;
  });

/** Converts the expiry of these lines to the container's local time, if its sshd needs that. */
export function localizeExpiry(inside: RunningContainer, lines: readonly string[]): readonly string[] {
  if (!lines.some((line) => UTC_EXPIRY.test(line)) || mustSupportExpiry(inside)) return lines;
  return lines.map((line) => convertExpiry(line, UTC_EXPIRY, 'utc', zoneOf(inside), ''));
}

/** Converts the expiry in the options of one of our lines back to UTC. */
export const expiryInUtc = (inside: RunningContainer, options: string): string =>
  convertExpiry(options, LOCAL_EXPIRY, zoneOf(inside), 'utc', 'Z');
