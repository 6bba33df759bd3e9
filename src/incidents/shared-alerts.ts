import { cardIdOf, type Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { DAY, toMs } from '../core/time-units.ts';
import type { AlertChange } from './escalation.ts';
import { openMembers } from './grouping.ts';
import { hasSeverityAtLeast } from './kinds.ts';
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
  /** This holds the alerts that share a card or may come to, by the id of the card and then by their own. */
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

  /** Adds to a change of an alert which others on its card have said as much already. */
  withTellers(change: AlertChange, before: Incident | undefined, after: Incident): AlertChange {
    const changed = openMembers(after).filter(({ incident }) => change.members.includes(incident));
    const earlier = before ? openMembers(before) : [];
    const hasTold = (other: Incident) =>
      changed.every((news) => openMembers(other).some((known) => this.#saysAsMuch(known, news, earlier)));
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

const isPosted = ({ state, held }: Incident): boolean => state === 'open' && held === undefined;
