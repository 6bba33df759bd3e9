import type { Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import type { Incident } from '../core/incident.ts';
import { dayAndTime } from '../core/text/format.ts';
import { messageKey } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import { isUnseen } from './ending.ts';
import { costLines } from './failover-card.ts';
import type { IncidentMessages } from './messages.ts';
import type { IncidentParts } from './parts.ts';
import { heldThere, routesOf } from './routes.ts';

/** Quiet hours last a day at most, and the bot may have been away at their end. */
const LOOKS_BACK = 48 * 3_600_000;

/** What was critical in quiet hours and is over at their end: one card at each place, which mentions nobody. */
export class QuietSummary {
  readonly #parts: IncidentParts;
  readonly #messages: IncidentMessages;
  /** By cluster: until when each place is quiet. When that changes, quiet hours may have ended. */
  readonly #quiet = new Map<string, string>();

  constructor(parts: IncidentParts, messages: IncidentMessages) {
    this.#parts = parts;
    this.#messages = messages;
  }

  async pass(cluster: string, now: number): Promise<void> {
    const { config, outbox, store } = this.#parts;
    const zone = this.#messages.zone(cluster);
    const quiet = routesOf(config, cluster).map((route) => heldThere(route, 'critical', zone, now));
    if (this.#quiet.get(cluster) === quiet.join()) return;
    for (const [key, { place, incidents }] of await this.#untold(cluster, now))
      if (!(await store.message(key))) await outbox.show(key, place, await this.#card(incidents));
    this.#quiet.set(cluster, quiet.join());
  }

  /** By message: each place has one for each of its quiet hours. */
  async #untold(cluster: string, now: number): Promise<ReadonlyMap<string, Untold>> {
    const { store } = this.#parts;
    const zone = this.#messages.zone(cluster);
    const untold = new Map<string, Untold>();
    const over = await store.incidents({ cluster, states: ['resolved'], since: now - LOOKS_BACK });
    for (const incident of over.toReversed()) {
      const { id, severity, held, resolvedAt } = incident;
      if (severity !== 'critical' || held !== undefined || resolvedAt === undefined) continue;
      for (const route of this.#messages.routes(incident)) {
        const { place } = route;
        const until = heldThere(route, severity, zone, resolvedAt);
        if (until === undefined || until > now || (await store.message(messageKey(id, place)))) continue;
        const key = `quiet/${cluster}/${until}/${placeKey(place)}`;
        untold.set(key, { place, incidents: [...(untold.get(key)?.incidents ?? []), incident] });
      }
    }
    return untold;
  }

  async #card(incidents: readonly Incident[]): Promise<Card> {
    const cards = await Promise.all(incidents.map((incident) => this.#messages.card(incident)));
    if (cards.length === 1) return cards[0]!;
    const { id, cluster } = incidents[0]!;
    const zone = this.#messages.zone(cluster);
    const unseen = incidents.filter(isUnseen).length;
    const alerts = `${cards.length} critical alerts during quiet hours`;
    return {
      title: unseen === 0 ? `Resolved: ${alerts}` : `Ended: ${alerts}, ${unseen} not known to be resolved`,
      tone: unseen === 0 ? 'good' : 'plain',
      lines: incidents.flatMap((incident, n) => [
        `${incident.id} ${dayAndTime(incident.openedAt, zone)}: ${cards[n]!.title.replace(/^Resolved: /, '')}`,
        ...costLines(incident),
      ]),
      footer: `Cluster ${cluster} · more about one: {root}alert show id:${id}`,
    };
  }
}

interface Untold {
  readonly place: Place;
  readonly incidents: readonly Incident[];
}
