import type { Incident } from '../core/incident.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import { newsHeadline } from './ending.ts';
import { type AlertChange, addEscalation } from './escalation.ts';
import { openMembers } from './grouping.ts';
import { DROPS_COUNTED_FOR_MS, isAboutLinks, withEarlierDrops } from './link-drops.ts';
import type { IncidentMessages } from './messages.ts';
import type { IncidentParts } from './parts.ts';
import { mayShareCard, type SharedAlerts } from './shared-alerts.ts';

/** Stores an alert together with what other alerts mean for it: whose card it shares, and who has told its news. */
export class AlertSaver {
  readonly #parts: Pick<IncidentParts, 'store' | 'clock'>;
  readonly #shared: SharedAlerts;
  readonly #messages: IncidentMessages;
  /** Of two clusters that report one cause at the same moment, the second must see the first. */
  readonly #queue = new KeyedQueue();

  constructor(parts: Pick<IncidentParts, 'store' | 'clock'>, shared: SharedAlerts, messages: IncidentMessages) {
    this.#parts = parts;
    this.#shared = shared;
    this.#messages = messages;
  }

  async save(incident: Incident): Promise<void> {
    await this.#parts.store.saveIncident(incident);
    this.#shared.noteSaved(incident, this.#parts.clock.now());
  }

  /** `before` is undefined for a new alert. `change` is what must notify again. Returns the alert as it was stored. */
  saveChange(
    before: Incident | undefined,
    after: Incident,
    change: AlertChange | undefined,
    at: number,
  ): Promise<Incident> {
    const save = async () => {
      const sharesCardOf = await this.#findCardToJoin(before, after);
      let next = sharesCardOf === undefined ? after : { ...after, sharesCardOf };
      const toTell = sharesCardOf === undefined ? change : joiningAsChange(next);
      if (toTell) next = await this.#escalate(before, next, toTell, at);
      await this.save(next);
      return next;
    };
    return mayShareCard(after) ? this.#queue.run('all', save) : save();
  }

  /** Only an alert that is about to be posted for the first time can join the card of another. */
  async #findCardToJoin(before: Incident | undefined, after: Incident): Promise<string | undefined> {
    const isReleased = after.state === 'open' && after.held === undefined && (!before || before.held !== undefined);
    const cardId = isReleased ? this.#shared.findCard(after) : undefined;
    if (cardId === undefined || (await this.#messages.postedPlaceKeys(after)).length > 0) return undefined;
    return cardId;
  }

  async #escalate(before: Incident | undefined, after: Incident, change: AlertChange, at: number): Promise<Incident> {
    const told = this.#shared.withTellers(change, before, after);
    // What nobody has said yet gets reminders of its own, which follow those that the card has had.
    const reminders = Math.max(after.reminders, told.toldBy ? 0 : this.#shared.remindersOnCardOf(after));
    const places = await this.#messages.postedPlaceKeys(after);
    return addEscalation(before ?? after, { ...after, reminders }, told, places, at);
  }

  /** Notes in a new alert about links how often they have dropped before. */
  async withEarlierDrops(incident: Incident): Promise<Incident> {
    if (!isAboutLinks(incident)) return incident;
    const since = incident.openedAt - DROPS_COUNTED_FOR_MS;
    const resolved = await this.#parts.store.incidents({ cluster: incident.cluster, states: ['resolved'], since });
    return withEarlierDrops(incident, resolved);
  }
}

/** To a card that is posted, an alert that joins it is a change like any other. */
function joiningAsChange(incident: Incident): AlertChange {
  const problems = openMembers(incident);
  return {
    why: 'new',
    severity: incident.severity,
    title: problems.map(newsHeadline).at(-1) ?? '',
    members: problems.map((news) => news.incident),
    points: [],
  };
}
