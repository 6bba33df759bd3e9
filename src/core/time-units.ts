/** Lengths of time. Proxmox and monitoring count in seconds; the clock and stored alerts in milliseconds. */

export const HOUR = 3600;
export const DAY = 24 * HOUR;

export const MINUTE_MS = 60_000;
export const HOUR_MS = 1000 * HOUR;
export const DAY_MS = 1000 * DAY;
