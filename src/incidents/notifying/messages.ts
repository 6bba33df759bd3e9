import { cardIdOf, type Escalation, type Incident } from '../../core/alerts/incident.ts';
import type { News, Severity } from '../../core/alerts/news.ts';
import type { Card } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { KeyedQueue } from '../../core/waiting/keyed-queue.ts';
import { alertCardKey, incidentCardKey, incidentKeyPrefix, reminderKey } from '../../messages/keys.ts';
import { placeKey, sightAt } from '../../messages/places.ts';
import type { SharedAlerts } from '../across-clusters/shared-alerts.ts';
import { leadOf, withAllAlerts } from '../across-clusters/shared-card.ts';
import { incidentOffers } from '../cards/buttons.ts';
import { incidentCard } from '../cards/card.ts';
import { escalationCard, isEscalationCurrent, outdatedEscalationCard, supersedes } from '../cards/escalation-card.ts';
import { alertThreadName, newsForThread, threadLineCard, threadLineHash } from '../cards/thread-cards.ts';
import { withOtherWaitingJobs } from '../failover/thread.ts';
import type { KeepOffOrders } from '../keep-off-orders.ts';
import { hasSeverityAtLeast } from '../kinds.ts';
import { findMessageHold, type MessageFacts } from '../muting/stages.ts';
import { findOpenOutage, maySeemToEnd } from '../open-outages.ts';
import { mayNameClusterAt, withOtherClusterNamed } from '../other-cluster.ts';
import type { IncidentMessagesParts } from '../parts.ts';
import { routeQuietUntil } from '../quiet-hours.ts';
import { readRequestsAtWork, readWaitingRequests } from '../requests-at-work.ts';
import {
  type AlertRoute,
  clusterAlertRoutes,
  joinRoutes,
  oneRoutePerPlace,
  reachesSamePeople,
  routesForIncident,
  withRouteMentions,
} from '../routes.ts';
import { readSpareRecoveries, withSpareOffers } from '../spare-offers.ts';
import type { AlertCardContext } from '../subjects/subject.ts';
import { alertToPost, visibleNews } from '../visible-incident.ts';
import { CardDeliveries } from './card-deliveries.ts';
import { type AlertCardWithOffers, type CardView, callsNobody, sceneOf, withOffers } from './card-view.ts';
import { isEscalationAnswered, tellersOf } from './escalation.ts';
import { FIRST_REMINDER_MS, findAskedOffer, reminderCard, remindersLeft } from './reminders.ts';

/** A message that does not exist yet is posted at `place`, unless there is a reason to hold it. */
type Post = { readonly incident: Incident; readonly place: ChatPlace; readonly hold?: string };

/** Keeps the messages of incidents up to date: at each place one card that is edited, its thread, escalations and reminders. */
export class IncidentMessages {
  readonly #parts: IncidentMessagesParts;
  readonly #orders: KeepOffOrders;
  /** Each message's last card as JSON, and its last decision, so that a tick can skip what has not changed. */
  readonly #shownCards = new Map<string, string>();
  /** The cards of these incidents still ask somebody to do something. */
  readonly #resolvedWithWorkLeft = new Set<string>();
  /** These thread lines came before the card of their incident was posted. The key is the incident's id. */
  readonly #delayedLines = new Map<string, News[]>();
  readonly #shared: SharedAlerts;
  readonly #deliveries: CardDeliveries;
  /** Several clusters write to a shared card, and an older state of it must not come last. */
  readonly #cardQueue = new KeyedQueue();
  readonly #activity = new Map<string, Pick<AlertCardContext, 'outage' | 'requests' | 'spareRecoveries'>>();

  constructor(parts: IncidentMessagesParts, orders: KeepOffOrders, shared: SharedAlerts) {
    this.#parts = parts;
    this.#orders = orders;
    this.#shared = shared;
    this.#deliveries = new CardDeliveries(parts);
  }

  zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }

  /** Notes the cluster's open outage and the requests at work, once for all the cards that are drawn next. */
  async readActivity(cluster: string, alerts: readonly Incident[]): Promise<void> {
    const { clock } = this.#parts;
    const hasButtons = alerts.length + this.#resolvedWithWorkLeft.size > 0;
    const requests = hasButtons ? await readRequestsAtWork(this.#parts, cluster) : [];
    const outage = findOpenOutage(alerts);
    const spareRecoveries = await readSpareRecoveries(this.#parts, alerts);
    this.#activity.set(cluster, { outage, requests, spareRecoveries });
    for (const alert of alerts)
      if (outage && maySeemToEnd(outage, alert, clock.now())) this.#resolvedWithWorkLeft.add(alert.id);
  }

  /** Gathers what a card has to know besides its incident. */
  async scene(incident: Incident): Promise<AlertCardContext> {
    const { cluster } = incident;
    const orders = await this.#orders.of(cluster);
    return sceneOf(this.#parts, incident, { ...this.#activity.get(cluster), zone: this.zone(cluster), orders });
  }

  /** Posts the card where it may be posted by now, and edits it wherever it was posted. */
  show(incident: Incident): Promise<void> {
    return this.#cardQueue.run(cardIdOf(incident), () => this.#show(incident));
  }

  async #show(incident: Incident): Promise<void> {
    const scene = await this.scene(incident);
    for (const clusterRoute of this.#clusterRoutes(incident.cluster)) {
      const { place } = clusterRoute;
      const view = await this.#viewAt(incident, clusterRoute, scene);
      const { alerts, lead } = view;
      const card = this.#withMentions(withAllAlerts(incidentCard(lead, view.scene), lead, alerts), view);
      const route = this.#routeTo(incident, place);
      const post = { incident, place, hold: await this.#showBelowOutage(incident, route, scene) };
      const key = alertCardKey(incident, place);
      if (await this.#showIfChanged(key, await withOffers(this.#parts, view, card), post)) {
        await this.#editReminders(view);
        // An alert that began in the thread of an outage must not leave old advice there.
        const inThread = `${incidentCardKey(incident.id, place)}/outage`;
        if (await this.#parts.store.message(inThread))
          await this.#showIfChanged(inThread, { card: await this.card(this.visibleAt(incident, place)), offers: [] });
      }
      // Alerts that have ended get no tick, so the last one on a card puts the escalations of all right.
      for (const alert of lead.state === 'resolved' ? this.shownAt(incident, place) : [incident])
        await this.#showEscalations(alert, view);
    }
    await this.#correctThread(incident, scene);
    if (incident.state !== 'resolved') return;

    const offers = incidentOffers(incident, scene, this.#parts.known);
    const willChange = scene.handledBy || (scene.outage && maySeemToEnd(scene.outage, incident, scene.now));
    if (willChange || offers.some(({ command }) => command !== 'node log' && command !== 'alert silence')) {
      this.#resolvedWithWorkLeft.add(incident.id);
    } else {
      this.#resolvedWithWorkLeft.delete(incident.id);
      this.#forgetShownCards(incident);
    }
  }

  /** Shows an alert in the thread of the outage that it follows. Returns the reason not to post it in the channel, if any. */
  async #showBelowOutage(incident: Incident, route: AlertRoute | undefined, scene: AlertCardContext) {
    const hold = this.reasonToHold(incident, route, scene.now);
    const outage = incident.follows && (await this.#parts.store.incident(incident.follows.outage));
    if (!outage || !route) return hold;
    const thread = await this.threadOf(outage, route.place);
    const otherHold =
      hold === 'outage' ? this.reasonToHold({ ...incident, heldFor: undefined }, route, scene.now) : hold;
    if (!thread) return otherHold;
    const threadName = alertThreadName(this.visibleAt(outage, route.place));
    const card = { ...(await this.card(this.visibleAt(incident, route.place))), threadName };
    const key = `${incidentCardKey(incident.id, route.place)}/outage`;
    await this.#showIfChanged(key, { card, offers: [] }, { incident, place: thread, hold: otherHold });
    return hold;
  }

  /** Returns the thread below the card of an alert, if that place has the card. */
  async threadOf(incident: Incident, place: ChatPlace): Promise<ChatPlace | undefined> {
    const { posted } = (await this.#parts.store.message(alertCardKey(incident, place))) ?? {};
    return posted?.message ? { ...place, thread: posted.thread ?? posted.message } : undefined;
  }

  /** Returns the alerts that the card of this one shows at a place. A channel sees only those that are routed to it. */
  shownAt(incident: Incident, place: ChatPlace): readonly Incident[] {
    const routed = this.#shared.onCardOf(incident).filter((alert) => this.#routeTo(alert, place));
    return routed.length > 0 ? routed : [incident];
  }

  visibleAt(incident: Incident, place: ChatPlace): Incident {
    const { config } = this.#parts;
    const offering = withSpareOffers(incident, config.clusters, this.#parts, (name) =>
      mayNameClusterAt(config, name, place),
    );
    const named = withOtherClusterNamed(offering, config, place);
    return alertToPost(named, sightAt(this.#parts, incident.cluster, place));
  }

  async #viewAt(incident: Incident, route: AlertRoute, scene: AlertCardContext): Promise<CardView> {
    const routed = this.shownAt(incident, route.place);
    const alerts = routed.map((alert) => this.visibleAt(alert, route.place));
    const lead = leadOf(alerts, scene.now);
    return {
      alerts,
      lead,
      scene: lead.id === incident.id ? scene : await this.scene(lead),
      route: routed.map((alert) => this.#routeTo(alert, route.place) ?? route).reduce(joinRoutes),
    };
  }

  #routeTo(incident: Incident, place: ChatPlace): AlertRoute | undefined {
    return this.routes(incident).find((route) => placeKey(route.place) === placeKey(place));
  }

  #withMentions(card: Card, view: CardView, severity: Severity = view.lead.severity): Card {
    return callsNobody(view) ? card : withRouteMentions(card, view.route, severity, this.#parts.adminsOn);
  }

  /** Edits or posts the message of this key, unless it shows that card already. Says whether the outbox got the card. */
  async #showIfChanged(key: string, { card, offers }: AlertCardWithOffers, post?: Post): Promise<boolean> {
    const { outbox, store } = this.#parts;
    const json = JSON.stringify(card);
    if (this.#shownCards.get(key) === json) return false;
    const place = (await store.message(key))?.place ?? (post && this.#decide(key, post));
    if (!place) return false;
    await store.saveOffers(offers);
    await outbox.show(key, place, card);
    this.#shownCards.set(key, json);
    return true;
  }

  /** Returns where to post the message now. Each tick decides anew, so only a change is logged. */
  #decide(message: string, { incident: { id: alert, cluster }, place, hold }: Post): ChatPlace | undefined {
    const [key, decision, reason] = [`${incidentKeyPrefix(alert)}/${message}`, hold ? 'hold' : 'post', hold ?? 'due'];
    if (this.#shownCards.get(key) !== reason)
      this.#parts.log.debug({ alert, cluster, message, decision, reason }, 'message judged');
    this.#shownCards.set(key, reason);
    return hold ? undefined : place;
  }

  /** Returns the places whose platform has the incident's card, so that a change of it is only an edit there. */
  async postedPlaceKeys(incident: Incident): Promise<readonly string[]> {
    const places = this.#clusterRoutes(incident.cluster).map(({ place }) => place);
    const cards = await Promise.all(places.map((place) => this.#parts.store.message(alertCardKey(incident, place))));
    return places.filter((_, n) => cards[n]?.posted || cards[n]?.perhaps).map(placeKey);
  }

  /** Whether the alert's card waits at every place, so that the chat is most likely out of reach. */
  isUndelivered(incident: Incident): Promise<boolean> {
    return this.#deliveries.areAllWaiting(this.routes(incident).map(({ place }) => alertCardKey(incident, place)));
  }

  /** At each place the newest escalation says it all, and has the buttons. */
  async #showEscalations(incident: Incident, view: CardView): Promise<void> {
    const route = incident.escalations && this.#routeTo(incident, view.route.place);
    if (!route) return;
    const visible = this.visibleAt(incident, route.place);
    const due = (visible.escalations ?? [])
      .filter(({ at, places }) => at <= view.scene.now && places.includes(placeKey(route.place)))
      .filter(({ severity }) => hasSeverityAtLeast(severity, route.severity))
      .filter((escalation) => !tellersOf(escalation, view.alerts).some((by) => this.#hasTold(by, escalation, route)));
    for (const escalation of due) {
      const isOutdated = due.some((other) => supersedes(other, escalation));
      await this.#showEscalation(visible, escalation, route, view, isOutdated);
    }
  }

  /** Another cluster may call other people in the same channel, or have had quiet hours then. */
  #hasTold(teller: Incident, { severity, at }: Escalation, route: AlertRoute): boolean {
    const own = this.#routeTo(teller, route.place);
    if (!own || !reachesSamePeople(own, route)) return false;
    const isQuiet = (one: AlertRoute) => routeQuietUntil(one, severity, this.zone(teller.cluster), at) !== undefined;
    return !isQuiet(own) || isQuiet(route);
  }

  async #showEscalation(
    incident: Incident,
    escalation: Escalation,
    route: AlertRoute,
    view: CardView,
    isOutdated: boolean,
  ): Promise<void> {
    const { alerts, lead } = view;
    const key = `${incidentCardKey(incident.id, route.place)}/escalation/${escalation.number}`;
    const scene = lead.id === incident.id ? view.scene : await this.scene(incident);
    if (isOutdated || !isEscalationCurrent(incident, escalation)) {
      // The end of one cluster's part must not read like the end of all.
      const isOver = !isOutdated && (alerts.length === 1 || lead.state === 'resolved');
      const card = (isOver ? escalationCard : outdatedEscalationCard)(incident, escalation, scene, alerts);
      await this.#showIfChanged(key, { card, offers: [] });
      return;
    }
    const card = this.#withMentions(escalationCard(incident, escalation, scene, alerts), view, escalation.severity);
    const asChanged = { ...incident, severity: escalation.severity, snoozed: undefined };
    const isAnswered = isEscalationAnswered(incident, escalation, scene.now);
    const isCardLate = await this.#deliveries.isLate(alertCardKey(incident, route.place));
    const hold = this.reasonToHold(asChanged, route, scene.now, { isAnswered, isCardLate });
    const about = lead.id === incident.id ? escalation : undefined;
    const shown = await withOffers(this.#parts, view, card, about);
    await this.#showIfChanged(key, shown, { incident, place: route.place, hold });
  }

  /** Returns the ids of resolved incidents whose card will change once somebody has done what it asks for. */
  get resolvedWithWorkLeft(): readonly string[] {
    return [...this.#resolvedWithWorkLeft];
  }

  /** `alerts` are those that the reader gets on one card. */
  async card(incident: Incident, escalation?: Escalation, alerts: readonly Incident[] = [incident]): Promise<Card> {
    const scene = await this.scene(incident);
    const card = escalation
      ? escalationCard(incident, escalation, scene, alerts)
      : withAllAlerts(incidentCard(incident, scene), incident, alerts);
    const offers = incidentOffers(incident, scene, this.#parts.known);
    const { offers: _, ...fitted } = await this.fit(incident.cluster, { ...card, offers });
    return fitted;
  }

  /** Rewrites a card for what the bot can do at that cluster. */
  async fit<C extends Card>(cluster: string, card: C): Promise<C> {
    return (await this.#parts.setups?.fit(cluster, card)) ?? card;
  }

  /** Returns the routes that the incident belongs to, whether they have quiet hours now or not. */
  routes(incident: Incident): readonly AlertRoute[] {
    const { config, marks } = this.#parts;
    const { cluster } = incident;
    return routesForIncident(clusterAlertRoutes(config, cluster), incident, (vmid) => marks?.(cluster, vmid));
  }

  reasonToHold(incident: Incident, route: AlertRoute | undefined, now: number, more?: Partial<MessageFacts>) {
    return findMessageHold(incident, { route, now, zone: this.zone(incident.cluster), ...more });
  }

  /** The lines that had to wait for their card go first. */
  async postInThread(incident: Incident, news: readonly News[]): Promise<void> {
    const { outbox, store } = this.#parts;
    const lines = [...(this.#delayedLines.get(incident.id) ?? []), ...newsForThread(incident, news)];
    this.#delayedLines.delete(incident.id);
    if (lines.length === 0) return;

    let isCardPending = false;
    const scene = await this.scene(incident);
    for (const { place } of this.routes(incident)) {
      // A shared card has a row for each alert instead.
      if (this.shownAt(incident, place).length > 1) continue;
      const message = await store.message(alertCardKey(incident, place));
      if (message && !message.posted) isCardPending = true;
      if (!message?.posted) continue;
      const thread: ChatPlace = { ...place, thread: message.posted.thread ?? message.posted.message };
      const visible = this.visibleAt(incident, place);
      for (const line of lines) {
        const earlier = visible.news.filter(({ at = 0 }) => at < (line.at ?? scene.now));
        const shown = visibleNews(line, earlier, sightAt(this.#parts, incident.cluster, place));
        if (!shown) continue;
        const card = await this.fit(
          incident.cluster,
          threadLineCard(visible, withOtherWaitingJobs(visible, shown), scene),
        );
        await outbox.show(`${incidentCardKey(incident.id, place)}/${threadLineHash(line)}`, thread, card);
      }
    }
    if (isCardPending) this.#delayedLines.set(incident.id, lines);
  }

  /** Edits the thread lines whose advice is no longer right, or is right again. */
  async #correctThread(incident: Incident, scene: AlertCardContext): Promise<void> {
    for (const { place } of this.#clusterRoutes(incident.cluster)) {
      const visible = this.visibleAt(incident, place);
      for (const line of visible.advising ?? []) {
        const shown = { card: await this.fit(incident.cluster, threadLineCard(visible, line, scene)), offers: [] };
        await this.#showIfChanged(`${incidentCardKey(incident.id, place)}/${line.print}`, shown);
      }
    }
  }

  /**
   * A reminder is a message of its own, since an edit notifies nobody. `later` means that every place has quiet hours or
   * got the card only just now, or that a request does what the alert offers. `undelivered` means that no platform has taken the card yet.
   */
  async remind(incident: Incident): Promise<'sent' | 'later' | 'undelivered'> {
    const now = this.#parts.clock.now();
    const { reminders, remindedAt } = incident;
    const keyAt = ({ place }: AlertRoute) => reminderKey(incident, place, reminders);
    const cards: { route: AlertRoute; ageMs: number; isPosted: boolean }[] = [];
    for (const route of this.routes(incident)) {
      const message = await this.#parts.store.message(alertCardKey(incident, route.place));
      const hold = message ? this.reasonToHold(incident, route, now) : 'no-card';
      if (hold) this.#decide(keyAt(route), { incident, place: route.place, hold });
      else if (message) cards.push({ route, ageMs: now - message.at, isPosted: message.posted !== undefined });
    }
    if (!cards.some(({ ageMs }) => ageMs >= FIRST_REMINDER_MS)) return 'later';
    // A place that got the card a little later, since it was not critical at first, is reminded with the others.
    const toRemind = cards.filter(({ ageMs, isPosted }) => isPosted && ageMs >= FIRST_REMINDER_MS / 3);
    if (toRemind.length === 0) return 'undelivered';
    const scene = await this.scene(incident);
    const running = (scene.requests ?? []).filter(({ state }) => state === 'running');
    if (findAskedOffer(this.#parts, incident, scene, running)) return 'later';
    for (const { route } of toRemind) {
      const view = await this.#viewAt(incident, route, scene);
      if (view.lead.state === 'resolved') continue;
      // The reminders of a shared card are numbered together, so the first alert that is due posts each.
      const isTold = remindersLeft(incident, view.alerts) < 0 || (await this.#parts.store.message(keyAt(route)));
      if (!this.#decide(keyAt(route), { incident, place: route.place, hold: isTold && 'shared-card' })) continue;
      await this.#showReminder({ ...view, lead: { ...view.lead, reminders, remindedAt } }, reminders);
    }
    return 'sent';
  }

  async #editReminders(view: CardView): Promise<void> {
    const count = Math.max(...view.alerts.map(({ reminders }) => reminders));
    for (let number = 1; number <= count; number += 1) {
      const message = await this.#parts.store.message(reminderKey(view.lead, view.route.place, number));
      if (message) await this.#showReminder(view, number);
    }
  }

  async #showReminder(view: CardView, number: number): Promise<void> {
    const { outbox, store } = this.#parts;
    const { alerts, lead, scene, route } = view;
    const isUnanswered = lead.state === 'open' && lead.acknowledged === undefined;
    const waiting = isUnanswered ? await readWaitingRequests(this.#parts, lead.cluster) : [];
    const asked = findAskedOffer(this.#parts, lead, scene, waiting);
    const card = this.#withMentions(reminderCard(lead, alerts, scene, asked), view);
    const shown = isUnanswered ? await withOffers(this.#parts, view, card) : { card, offers: [] };
    await store.saveOffers(shown.offers);
    await outbox.show(reminderKey(lead, route.place, number), route.place, shown.card);
  }

  #clusterRoutes(cluster: string): readonly AlertRoute[] {
    return oneRoutePerPlace(clusterAlertRoutes(this.#parts.config, cluster));
  }

  #forgetShownCards(incident: Incident): void {
    const prefixes = [incident.id, cardIdOf(incident)].map((id) => `${incidentKeyPrefix(id)}/`);
    for (const key of this.#shownCards.keys()) {
      if (prefixes.some((prefix) => key.startsWith(prefix))) this.#shownCards.delete(key);
    }
  }
}
