import type { Incident } from '../../core/alerts/incident.ts';
import { DAY, toMs } from '../../core/basics/time-units.ts';
import type { Card, CardText } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { formatWeekdayAndTime } from '../../core/text/format.ts';
import { alertCardKey } from '../../messages/keys.ts';
import { placeKey } from '../../messages/places.ts';
import { failoverCostLines } from '../failover/card.ts';
import { hasEndedWithoutProof } from '../grouping/ending.ts';
import type { IncidentParts } from '../parts.ts';
import { routeQuietUntil } from '../quiet-hours.ts';
import { clusterAlertRoutes } from '../routes.ts';
import type { IncidentMessages } from './messages.ts';

/** Quiet hours last a day at most, and the bot may have been away at their end. */
const LOOK_BACK_MS = toMs(2 * DAY);

/** These critical incidents were never posted at this place, because of its quiet hours. */
interface MissedAlerts {
  readonly place: ChatPlace;
  readonly incidents: [Incident, ...Incident[]];
}

/** When quiet hours end, each place gets one card about the critical alerts that came and went. It mentions nobody. */
export class QuietSummary {
  readonly #parts: IncidentParts;
  readonly #messages: IncidentMessages;
  /** For each cluster, this says until when each place is quiet. When that changes, quiet hours may have ended. */
  readonly #quietEnds = new Map<string, string>();

  constructor(parts: IncidentParts, messages: IncidentMessages) {
    this.#parts = parts;
    this.#messages = messages;
  }

  async postIfDue(cluster: string, now: number): Promise<void> {
    const { config, outbox, store } = this.#parts;
    const zone = this.#messages.zone(cluster);
    const quietEnds = clusterAlertRoutes(config, cluster)
      .map((route) => routeQuietUntil(route, 'critical', zone, now))
      .join();
    if (this.#quietEnds.get(cluster) === quietEnds) return;
    for (const [key, { place, incidents }] of await this.#findMissedAlerts(cluster, now)) {
      if (!(await store.message(key))) await outbox.show(key, place, await this.#summaryCard(incidents));
    }
    this.#quietEnds.set(cluster, quietEnds);
  }

  /** The result is keyed by message: each place has one for each period of quiet hours. */
  async #findMissedAlerts(cluster: string, now: number): Promise<ReadonlyMap<string, MissedAlerts>> {
    const { store } = this.#parts;
    const zone = this.#messages.zone(cluster);
    const byMessage = new Map<string, MissedAlerts>();
    const resolved = await store.incidents({ cluster, states: ['resolved'], since: now - LOOK_BACK_MS });
    for (const incident of resolved.toReversed()) {
      const { severity, heldFor, resolvedAt } = incident;
      if (severity !== 'critical' || heldFor !== undefined || resolvedAt === undefined) continue;
      for (const route of this.#messages.routes(incident)) {
        const { place } = route;
        const quietEnd = routeQuietUntil(route, severity, zone, resolvedAt);
        if (quietEnd === undefined || quietEnd > now || (await store.message(alertCardKey(incident, place)))) continue;
        const key = `quiet/${cluster}/${quietEnd}/${placeKey(place)}`;
        const missed = byMessage.get(key);
        const visible = this.#messages.visibleAt(incident, place);
        if (missed) missed.incidents.push(visible);
        else byMessage.set(key, { place, incidents: [visible] });
      }
    }
    return byMessage;
  }

  async #summaryCard(incidents: MissedAlerts['incidents']): Promise<Card> {
    const [first] = incidents;
    if (incidents.length === 1) return this.#messages.card(first);
    const linesByIncident = await Promise.all(incidents.map((incident) => this.#summaryLines(incident)));
    const hints = [cardText`more about one: ${asCode(`{root}alert show id:${first.id}`)}`];
    const body = { lines: linesByIncident.flat(), footer: `Cluster ${first.cluster}`, hints };
    const alerts = `${incidents.length} critical alerts during quiet hours`;
    const unprovenCount = incidents.filter(hasEndedWithoutProof).length;
    if (unprovenCount === 0) return { title: `Resolved: ${alerts}`, tone: 'good', ...body };
    return { title: `Ended: ${alerts}, ${unprovenCount} not known to be resolved`, tone: 'plain', ...body };
  }

  async #summaryLines(incident: Incident): Promise<readonly CardText[]> {
    const { title } = await this.#messages.card(incident);
    const opened = formatWeekdayAndTime(incident.openedAt, this.#messages.zone(incident.cluster));
    return [`${incident.id} ${opened}: ${title}`, ...failoverCostLines(incident)];
  }
}
