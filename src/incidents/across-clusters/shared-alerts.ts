import { cardIdOf, type Incident, type Mute } from '../../core/alerts/incident.ts';
import { newestPerMember, openMembers } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { DAY, toMs } from '../../core/basics/time-units.ts';
import { namesOf, pointsOf } from '../grouping/points.ts';
import { hasSeverityAtLeast, isFailedBackup } from '../kinds.ts';
import { endTimeOf, isAcknowledgedOrSnoozed, RECOVERY_MS } from '../muting/mutes.ts';
import type { AlertChange } from '../notifying/escalation.ts';
import { hasSharedCause, isClusterSilence, mayHaveSharedCause, type SharedCauseParts } from './shared-causes.ts';

/** A pager may still have to hear of the end of a card for a day. */
const KEPT_AFTER_END_MS = toMs(2 * DAY);

export const mayShareCard = ({ sharesCardOf, news }: Incident): boolean =>
  sharesCardOf !== undefined || news.some(mayHaveSharedCause);

/**
 * Knows which alerts share a card. Each stays an alert of its own cluster, which is routed, silenced and ended by itself.
 * Only `sharesCardOf` is stored. This is an index of it, since each of them needs all the others at every tick.
 */
export class SharedAlerts {
  readonly #parts: SharedCauseParts;
  /** The alerts that share a card or may come to, by the id of the card and then by their own. */
  readonly #byCard = new Map<string, Map<string, Incident>>();

  constructor(parts: SharedCauseParts) {
    this.#parts = parts;
  }

  /** Takes in what the store has at the start. What was saved meanwhile is newer. */
  load(stored: readonly Incident[], now: number): void {
    const cardIds = new Set(stored.map(({ sharesCardOf }) => sharesCardOf));
    for (const incident of stored) {
      const isKnown = this.#byCard.get(cardIdOf(incident))?.has(incident.id);
      if (!isKnown && (mayShareCard(incident) || cardIds.has(incident.id))) this.#add(incident);
    }
    this.#forgetEnded(now);
  }

  noteSaved(incident: Incident, now: number): void {
    if (!mayShareCard(incident) && !this.#byCard.has(incident.id)) return;
    this.#add(incident);
    if (incident.state === 'resolved') this.#forgetEnded(now);
  }

  #add(incident: Incident): void {
    const alerts = this.#byCard.get(cardIdOf(incident)) ?? new Map<string, Incident>();
    this.#byCard.set(cardIdOf(incident), alerts.set(incident.id, incident));
  }

  #forgetEnded(now: number): void {
    const isOld = ({ state, changedAt }: Incident) => state === 'resolved' && now - changedAt > KEPT_AFTER_END_MS;
    for (const [id, alerts] of this.#byCard) if (alerts.values().every(isOld)) this.#byCard.delete(id);
  }

  /** Returns all alerts on the card of this one, itself among them, oldest first. */
  onCardOf(incident: Incident): readonly Incident[] {
    const alerts = this.#byCard.get(cardIdOf(incident));
    if (!alerts || alerts.size < 2) return [incident];
    const isFirst = ({ sharesCardOf }: Incident) => Number(sharesCardOf === undefined);
    return [...alerts.values()].sort(
      (one, other) => isFirst(other) - isFirst(one) || one.openedAt - other.openedAt || one.id.localeCompare(other.id),
    );
  }

  remindersOnCardOf(incident: Incident): number {
    const alerts = this.#byCard.get(cardIdOf(incident))?.values() ?? [];
    return Math.max(0, ...[...alerts].map(({ reminders }) => reminders));
  }

  /** Returns the id of a card that reports the cause of this alert already. */
  findCard(incident: Incident): string | undefined {
    const problems = openMembers(incident).filter(mayHaveSharedCause);
    if (problems.length === 0 || this.onCardOf(incident).length > 1) return undefined;
    for (const [id, byId] of this.#byCard) {
      if (id === incident.id) continue;
      const alerts = [...byId.values()];
      // A backup server on the card of silent clusters was never posted as broken, so it explains nothing itself.
      const isAboutSilence = alerts.some(({ news }) => news.some(isClusterSilence));
      const known = alerts
        .filter(isPosted)
        .flatMap(openMembers)
        .filter((news) => !isAboutSilence || isClusterSilence(news));
      if (problems.some((news) => known.some((other) => hasSharedCause(other, news, this.#parts)))) return id;
    }
    return undefined;
  }

  /** Once the shared cause is over for another alert, it no longer explains this one, whichever was posted first. */
  mutesOf(incident: Incident): Mute[] {
    const others = this.onCardOf(incident).filter(({ id }) => id !== incident.id);
    const ends = others.flatMap((other) =>
      newestPerMember(other.news)
        .filter(({ phase }) => phase === 'ends')
        .filter((end) => other.news.some((news) => news.incident === end.incident && endsWithCause(news)))
        .map((end) => endTimeOf(end, other)),
    );
    if (ends.length === 0) return [];
    const problems = openMembers(incident).filter(endsWithCause);
    return problems.map((news) => {
      const toldAt = incident.escalations?.findLast(({ members }) => members.includes(news.incident))?.at;
      const until = Math.min(...ends.filter((end) => end >= (toldAt ?? incident.openedAt))) + RECOVERY_MS;
      return { reason: 'shared-card', points: namesOf(pointsOf(news)), until };
    });
  }

  /** Adds to a change of an alert which others on its card have said as much already. */
  withTellers(change: AlertChange, before: Incident | undefined, after: Incident, at: number): AlertChange {
    const changed = openMembers(after).filter(({ incident }) => change.members.includes(incident));
    const earlier = before ? openMembers(before) : [];
    const hasTold = (other: Incident) =>
      changed.every((news) => reportedBy(other, change, at).some((known) => this.#saysAsMuch(known, news, earlier)));
    const others = [...(this.#byCard.get(cardIdOf(after))?.values() ?? [])].filter(({ id }) => id !== after.id);
    const toldBy = others.filter((other) => isPosted(other) && hasTold(other)).map(({ id }) => id);
    return changed.length > 0 && toldBy.length > 0 ? { ...change, toldBy } : change;
  }

  #saysAsMuch(known: News, news: News, earlier: readonly News[]): boolean {
    if (!hasSeverityAtLeast(known.severity, news.severity) || !hasSharedCause(known, news, this.#parts)) return false;
    // A storage gets fuller by steps within one severity. The first cluster that sees a step posts it.
    const isNextStep = earlier.some(({ kind, severity }) => kind === 'storage-full' && severity === news.severity);
    return (
      news.kind !== 'storage-full' || !isNextStep || (news.parts ?? []).every((part) => known.parts?.includes(part))
    );
  }
}

const isPosted = ({ state, heldFor }: Incident): boolean => state === 'open' && heldFor === undefined;

/** A failed backup ends with the next run of its job, which each cluster has at another hour. */
const endsWithCause = (news: News): boolean => mayHaveSharedCause(news) && !isFailedBackup(news.kind);

/** Returns the problems of an alert that can stand in for this change of another. */
function reportedBy(alert: Incident, { why }: AlertChange, now: number): readonly News[] {
  if (isAcknowledgedOrSnoozed(alert, now)) return [];
  if (why !== 'stays') return openMembers(alert);
  // Of those that are left over together, the first speaks for all.
  const justPosted = alert.escalations?.filter(({ at, toldBy }) => now - at < RECOVERY_MS && !toldBy?.length);
  return openMembers(alert).filter(({ incident }) => justPosted?.some(({ members }) => members.includes(incident)));
}
