import type { Incident } from '../core/incident.ts';
import { isCriticalNow } from './escalation.ts';

/** Minutes after it opened, and then after the reminder before; no more than these. */
const AFTER = [15, 45, 180] as const;
/** Nobody is reminded of what no place has shown for so long, milliseconds. */
export const READABLE = AFTER[0] * 60_000;

/** Whether somebody must be reminded now: critical, open, not held back, and nobody has taken it up. */
export function isReminderDue(incident: Incident, now: number): boolean {
  const { state, severity, acknowledged, snoozed, held, remindedAt, openedAt } = incident;
  if (state !== 'open' || severity !== 'critical' || acknowledged || held !== undefined) return false;
  if ((snoozed && snoozed.until > now) || !isCriticalNow(incident)) return false;
  const wait = AFTER[AFTER.length - remindersLeft(incident)];
  const toldAt = Math.max(openedAt, remindedAt ?? 0, snoozed?.until ?? 0, newestCritical(incident)?.at ?? 0);
  return wait !== undefined && now - toldAt >= wait * 60_000;
}

/** Each critical change has its own reminders. */
export const remindersLeft = (incident: Incident): number =>
  AFTER.length - (incident.reminders - (newestCritical(incident)?.reminders ?? 0));

const newestCritical = ({ escalations = [] }: Incident) =>
  escalations.findLast(({ severity }) => severity === 'critical');

/** Seconds for which nobody had answered at the last reminder. A disk may have been a warning for days before. */
export function unansweredFor({ openedAt, remindedAt = openedAt, escalations = [] }: Incident): number {
  const critical = escalations.findLast(({ severity, at }) => severity === 'critical' && at < remindedAt);
  return (remindedAt - (critical?.at ?? openedAt)) / 1000;
}
