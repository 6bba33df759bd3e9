/**
 * Lengths of time are counted in seconds, as Proxmox, the config and stored plans count them. JavaScript's clock and
 * timers want milliseconds: such a value is converted where it is handed over, and its name ends in `Ms`.
 */

export const MINUTE = 60;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
export const WEEK = 7 * DAY;

export function toMs(seconds: number): number {
  return seconds * 1000;
}

/** The result keeps its fraction: the caller knows whether to round it, and which way. */
export function toSeconds(ms: number): number {
  return ms / 1000;
}

/** Takes a time or a duration, in seconds. A full minute stays as it is. */
export const roundUpToMinute = (seconds: number): number => Math.ceil(seconds / MINUTE) * MINUTE;
