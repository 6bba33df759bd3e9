import { ALERT_KEYS } from '../core/alerts/alert-keys.ts';
import type { Incident } from '../core/alerts/incident.ts';
import type { News, NewsKind, Severity } from '../core/alerts/news.ts';
import { kindHasTrait, kindInfo } from '../core/alerts/news-kinds.ts';
import { severityRank } from '../core/alerts/severity.ts';
import { MINUTE, toMs, toSeconds } from '../core/basics/time-units.ts';

/** This file sorts the kinds of news: which belong together, which deserve a card, and which never end by themselves. */

export const hasSeverityAtLeast = (severity: Severity, minimum: Severity): boolean =>
  severityRank(severity) >= severityRank(minimum);

/** Such news appear in the daily report even when they belong to an open incident. */
export const isForDailyReport = ({ kind, phase }: News): boolean => phase === 'note' || kindHasTrait(kind, 'daily');

/** Such news never open an incident, but they may be a line of one that is open. */
export const neverOpensIncident = (news: News): boolean => isForDailyReport(news) || news.severity === 'info';

export const groupOfKind = (kind: NewsKind) => kindInfo(kind).group;

/** Returns the node whose outage an alert is about. News of many kinds join that alert, so only its key tells. */
export const nodeOfAlertKey = (key: string): string | undefined => ALERT_KEYS.node.read(key)?.node;

export const isFailedBackup = (kind: NewsKind): boolean => kindHasTrait(kind, 'failedRun');

/** The first check does not wait for answers over SSH, so they may come this much later. */
const FIRST_CHECK_MARGIN_MS = toMs(5);
/** The start is recorded when the first news arrive, so what the bot has only just found is stamped up to this much earlier. */
const FIRST_NEWS_TAKE = 2 * MINUTE;

/** Both times are epoch milliseconds. */
export interface MonitoringStart {
  /** Monitoring of the cluster began at this time. */
  readonly since: number;
  /** By this time everything had been asked once. */
  readonly looked?: number | undefined;
}

/** Whether the problem may have existed when monitoring first started, so that it gets no alert of its own. */
export function predatesMonitoring(news: News, start: MonitoringStart): boolean {
  // Data that are stalled must wake somebody, however long ago that began.
  if (news.facts?.nature === 'data' && news.severity === 'critical') return false;
  if (news.facts?.isFromBefore) return true;
  if (kindHasTrait(news.kind, 'lasting')) return !beganAfterFirstCheck(news, start);
  // Proxmox counts whole seconds, so what ended in the same second may have ended after the start.
  const since = Math.floor(toSeconds(start.since));
  if (news.endedAt !== undefined) return news.endedAt < since;
  return (news.at ?? news.startedAt ?? since) < since - FIRST_NEWS_TAKE;
}

function beganAfterFirstCheck(news: News, { looked }: MonitoringStart): boolean {
  const { kind, incident, guest, phase, startedAt, at } = news;
  if (phase !== 'opens') return false;
  // Monitoring has seen this guest running.
  if (kind === 'guest-down' && guest && incident === `guest/${guest.vmid}`) return true;
  const beganAt = startedAt ?? at;
  if (looked === undefined || beganAt === undefined) return false;
  return kindHasTrait(kind, 'seenAtOnce') && toMs(beganAt) > looked + FIRST_CHECK_MARGIN_MS;
}

/** A disk's errors are no one-off event, and neither are guests that stay down after an outage: their end is reported. */
export const isOneOffEvent = ({ news }: Pick<Incident, 'news'>): boolean =>
  news.every(({ kind, facts }) => kindHasTrait(kind, 'oneOff') && facts?.disk === undefined && !facts?.stillDown);
