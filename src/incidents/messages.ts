import { createHash } from 'node:crypto';
import { worded } from '../core/advice.ts';
import type { Card, CardButton } from '../core/card.ts';
import type { ChatPlace } from '../core/chat.ts';
import { type AdviceLine, type Escalation, type Incident, withoutAges } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { hasTrait, isKind } from '../core/news-kinds.ts';
import { canonicalJson } from '../core/plan.ts';
import type { StoredOffer } from '../core/store.ts';
import { cardText } from '../core/text/card-text.ts';
import { countOf, formatDuration } from '../core/text/format.ts';
import { incidentCardKey, incidentKeyPrefix } from '../messages/keys.ts';
import { storedOffer } from '../messages/notices.ts';
import { withoutRefusedOffers } from '../messages/offer-checks.ts';
import { placeKey } from '../messages/places.ts';
import { type AlertCardContext, incidentCard, incidentOffers, incidentTone } from './card.ts';
import { linkToAlert } from './card-text.ts';
import { newsHeadline } from './ending.ts';
import { isEscalationAnswered } from './escalation.ts';
import { escalationCard, isEscalationCurrent, outdatedEscalationCard } from './escalation-card.ts';
import type { KeepOffOrders } from './keep-off-orders.ts';
import { groupOfKind, hasSeverityAtLeast } from './kinds.ts';
import type { IncidentMessagesParts } from './parts.ts';
import { FIRST_REMINDER_MS, remindersLeft, secondsUnanswered } from './reminders.ts';
import {
  type AlertRoute,
  clusterAlertRoutes,
  routeQuietUntil,
  routesForIncident,
  withRouteMentions,
} from './routes.ts';
import { offersFromConfig } from './site-offers.ts';
import { isNetworkFault } from './system-groups.ts';
import { currentThreadLines, withAdvisingLines } from './thread-lines.ts';

/** The offers say which command each button of the card stands for. */
interface CardWithOffers {
  readonly card: Card;
  readonly offers: readonly StoredOffer[];
}

/** Keeps the messages of incidents up to date: at each place one card that is edited, its thread, escalations and reminders. */
export class IncidentMessages {
  readonly #parts: IncidentMessagesParts;
  readonly #orders: KeepOffOrders;
  /** This holds each message's last card as JSON, so that a tick need not ask the store about what has not changed. */
  readonly #shownCards = new Map<string, string>();
  /** The cards of these incidents still ask somebody to do something. */
  readonly #resolvedWithWorkLeft = new Set<string>();
  /** These thread lines came before the card of their incident was posted. The key is the incident's id. */
  readonly #delayedLines = new Map<string, News[]>();

  constructor(parts: IncidentMessagesParts, orders: KeepOffOrders) {
    this.#parts = parts;
    this.#orders = orders;
  }

  zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }

  /** Gathers what a card has to know besides its incident. */
  async scene(incident: Incident): Promise<AlertCardContext> {
    const { clock, nameOf, lastGood } = this.#parts;
    const { cluster } = incident;
    return {
      zone: this.zone(cluster),
      nameOf,
      now: clock.now(),
      ...(await this.#orders.safeguards(incident)),
      orders: await this.#orders.of(cluster),
      lastBackupAt: (vmid) => lastGood?.(cluster, vmid),
      siteOffers: (open) => offersFromConfig(open, cluster, this.#parts.config),
    };
  }

  /** Posts the card where it may be posted by now, and edits it wherever it was posted. */
  async show(incident: Incident): Promise<void> {
    const scene = await this.scene(incident);
    const routedPlaces = new Set(this.routes(incident).map(({ place }) => placeKey(place)));
    for (const route of this.#clusterRoutes(incident.cluster)) {
      const key = incidentCardKey(incident.id, route.place);
      const card = withRouteMentions(incidentCard(incident, scene), route, incident.severity, this.#parts.adminsOn);
      const shown = await this.#withOffers(incident, scene, card);
      const mayPost = routedPlaces.has(placeKey(route.place)) && this.mayPost(incident, route, scene.now);
      const hasChanged = await this.#showIfChanged(key, shown, mayPost ? route.place : undefined);
      if (hasChanged) await this.#editReminders(incident, route);
    }
    await this.#showEscalations(incident, scene);
    await this.#correctThread(incident, scene);
    if (incident.state !== 'resolved') return;

    if (incidentOffers(incident, scene, this.#parts.known).length > 0) {
      this.#resolvedWithWorkLeft.add(incident.id);
    } else {
      this.#resolvedWithWorkLeft.delete(incident.id);
      this.#forgetShownCards(incident.id);
    }
  }

  /**
   * Edits the message of this key, unless it shows that card already. Where there is none, it is posted at `postAt`, if
   * that is given. Says whether the card was handed to the outbox.
   */
  async #showIfChanged(key: string, { card, offers }: CardWithOffers, postAt?: ChatPlace): Promise<boolean> {
    const { outbox, store } = this.#parts;
    const json = JSON.stringify(card);
    if (this.#shownCards.get(key) === json) return false;
    const place = (await store.message(key))?.place ?? postAt;
    if (!place) return false;
    await store.saveOffers(offers);
    await outbox.show(key, place, card);
    this.#shownCards.set(key, json);
    return true;
  }

  /** Returns the places whose platform has the incident's card, so that a change of it is only an edit there. */
  async postedPlaceKeys({ id, cluster }: Incident): Promise<readonly string[]> {
    const keys: string[] = [];
    for (const { place } of this.#clusterRoutes(cluster)) {
      const message = await this.#parts.store.message(incidentCardKey(id, place));
      if (message?.posted || message?.perhaps) keys.push(placeKey(place));
    }
    return keys;
  }

  /** At each place the newest escalation says it all, and has the buttons. */
  async #showEscalations(incident: Incident, scene: AlertCardContext): Promise<void> {
    const due = (incident.escalations ?? []).filter(({ at }) => at <= scene.now);
    if (due.length === 0) return;
    for (const route of this.routes(incident)) {
      const dueHere = due.filter(
        ({ places, severity }) =>
          places.includes(placeKey(route.place)) && hasSeverityAtLeast(severity, route.severity),
      );
      for (const escalation of dueHere) {
        const isOutdated = dueHere.some((other) => supersedes(other, escalation));
        await this.#showEscalation(incident, escalation, route, scene, isOutdated);
      }
    }
  }

  async #showEscalation(
    incident: Incident,
    escalation: Escalation,
    route: AlertRoute,
    scene: AlertCardContext,
    isOutdated: boolean,
  ): Promise<void> {
    const key = `${incidentCardKey(incident.id, route.place)}/escalation/${escalation.number}`;
    const card = isOutdated
      ? outdatedEscalationCard(incident, escalation)
      : escalationCard(incident, escalation, scene);
    if (isOutdated || !isEscalationCurrent(incident, escalation)) {
      await this.#showIfChanged(key, { card, offers: [] });
      return;
    }
    const mentioning = withRouteMentions(card, route, escalation.severity, this.#parts.adminsOn);
    const shown = await this.#withOffers(incident, scene, mentioning);
    const isQuiet = routeQuietUntil(route, escalation.severity, scene.zone, scene.now) !== undefined;
    const mayPost = incident.held === undefined && !isQuiet && !isEscalationAnswered(incident, escalation, scene.now);
    await this.#showIfChanged(key, shown, mayPost ? route.place : undefined);
  }

  /** Returns the ids of resolved incidents whose card will change once somebody has done what it asks for. */
  get resolvedWithWorkLeft(): readonly string[] {
    return [...this.#resolvedWithWorkLeft];
  }

  async card(incident: Incident, escalation?: Escalation): Promise<Card> {
    const scene = await this.scene(incident);
    const card = escalation ? escalationCard(incident, escalation, scene) : incidentCard(incident, scene);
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
    return routesForIncident(clusterAlertRoutes(config, incident.cluster), incident, (vmid) =>
      marks?.(incident.cluster, vmid),
    );
  }

  mayPost(incident: Incident, route: AlertRoute, now: number): boolean {
    const { state, held, snoozed, severity, cluster } = incident;
    if (state === 'resolved' || held !== undefined || (snoozed && snoozed.until > now)) return false;
    return routeQuietUntil(route, severity, this.zone(cluster), now) === undefined;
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
      const cardKey = incidentCardKey(incident.id, place);
      const message = await store.message(cardKey);
      if (!message) continue;
      if (!message.posted) {
        isCardPending = true;
        continue;
      }
      const thread: ChatPlace = { ...place, thread: message.posted.thread ?? message.posted.message };
      for (const line of lines) {
        const card = await this.fit(incident.cluster, threadLineCard(incident, line, scene));
        await outbox.show(`${cardKey}/${threadLineHash(line)}`, thread, card);
      }
    }
    if (isCardPending) this.#delayedLines.set(incident.id, lines);
  }

  /** Returns the incident with the advice that its thread is about to give, so that this can be corrected later. */
  withThreadAdvice(incident: Incident, news: readonly News[]): Incident {
    const lines = newsForThread(incident, news).map((line) => {
      const { title, advice, severity, phase, unseen } = line;
      return { print: threadLineHash(line), ...worded(title, line.lines, advice), severity, phase, unseen };
    });
    return withAdvisingLines(incident, lines);
  }

  /** Edits the thread lines whose advice is no longer right, or is right again. */
  async #correctThread(incident: Incident, scene: AlertCardContext): Promise<void> {
    for (const line of incident.advising ?? []) {
      const shown = { card: await this.fit(incident.cluster, threadLineCard(incident, line, scene)), offers: [] };
      for (const { place } of this.#clusterRoutes(incident.cluster)) {
        await this.#showIfChanged(`${incidentCardKey(incident.id, place)}/${line.print}`, shown);
      }
    }
  }

  /**
   * A reminder is a message of its own, since an edit notifies nobody. `later` means that every place has quiet hours or
   * got the card only just now. `undelivered` means that no platform has taken the card yet.
   */
  async remind(incident: Incident): Promise<'sent' | 'later' | 'undelivered'> {
    const now = this.#parts.clock.now();
    const cards: { route: AlertRoute; ageMs: number; isPosted: boolean }[] = [];
    for (const route of this.routes(incident)) {
      const message = await this.#parts.store.message(incidentCardKey(incident.id, route.place));
      if (message && this.mayPost(incident, route, now)) {
        cards.push({ route, ageMs: now - message.at, isPosted: message.posted !== undefined });
      }
    }
    if (!cards.some(({ ageMs }) => ageMs >= FIRST_REMINDER_MS)) return 'later';
    // A place that got the card a little later, since it was not critical at first, is reminded with the others.
    const toRemind = cards.filter(({ ageMs, isPosted }) => isPosted && ageMs >= FIRST_REMINDER_MS / 3);
    if (toRemind.length === 0) return 'undelivered';
    for (const { route } of toRemind) await this.#showReminder(incident, route, incident.reminders);
    return 'sent';
  }

  async #editReminders(incident: Incident, route: AlertRoute): Promise<void> {
    for (let number = 1; number <= incident.reminders; number += 1) {
      const message = await this.#parts.store.message(reminderKey(incident.id, route.place, number));
      if (message) await this.#showReminder(incident, route, number);
    }
  }

  async #showReminder(incident: Incident, route: AlertRoute, number: number): Promise<void> {
    const { outbox, store } = this.#parts;
    const scene = await this.scene(incident);
    const card = withRouteMentions(reminderCard(incident, scene), route, incident.severity, this.#parts.adminsOn);
    const isUnanswered = incident.state === 'open' && incident.acknowledged === undefined;
    const shown = isUnanswered ? await this.#withOffers(incident, scene, card) : { card, offers: [] };
    await store.saveOffers(shown.offers);
    await outbox.show(reminderKey(incident.id, route.place, number), route.place, shown.card);
  }

  async #withOffers(incident: Incident, scene: AlertCardContext, written: Card): Promise<CardWithOffers> {
    const judge = this.#parts.offerChecks?.judgeFor(incident.cluster, incident.id);
    const wanted = { ...written, offers: incidentOffers(incident, scene, this.#parts.known, judge) };
    const checked = judge ? withoutRefusedOffers(wanted, judge) : wanted;
    const { offers: possible, ...card } = await this.fit(incident.cluster, checked);
    const offers: StoredOffer[] = [];
    const actions: CardButton[] = [];
    for (const offer of possible) {
      const stored = { ...storedOffer(incident.cluster, incidentKeyPrefix(incident.id), offer), at: scene.now };
      offers.push(stored);
      actions.push({ ref: stored.ref, label: offer.label, style: offer.style });
    }
    if (actions.length === 0) return { card, offers };
    return { card: { ...card, actions }, offers };
  }

  /** Whether a message of the incident still shows this button. */
  async showsOffer({ cluster, notice, ref }: StoredOffer): Promise<boolean> {
    const id = notice.slice(incidentKeyPrefix('').length);
    for (const { place } of this.#clusterRoutes(cluster)) {
      const reminderKeys = [1, 2, 3].map((number) => reminderKey(id, place, number));
      for (const key of [incidentCardKey(id, place), ...reminderKeys]) {
        const message = await this.#parts.store.message(key);
        if (message?.card.actions?.some((action) => action.ref === ref)) return true;
      }
    }
    return false;
  }

  /** Returns one route for each place that gets alerts of the cluster. */
  #clusterRoutes(cluster: string): readonly AlertRoute[] {
    const routes = clusterAlertRoutes(this.#parts.config, cluster);
    return [...new Map(routes.map((route) => [placeKey(route.place), route])).values()];
  }

  #forgetShownCards(id: string): void {
    for (const key of this.#shownCards.keys()) {
      if (key.startsWith(`${incidentKeyPrefix(id)}/`)) this.#shownCards.delete(key);
    }
  }
}

const supersedes = (later: Escalation, earlier: Escalation): boolean =>
  later.number > earlier.number && earlier.members.every((member) => later.members.includes(member));

const reminderKey = (id: string, place: ChatPlace, number: number): string =>
  `${incidentCardKey(id, place)}/reminder/${number}`;

function reminderCard(incident: Incident, scene: AlertCardContext): Card {
  const { title, tone } = incidentCard(withoutAges(incident), scene);
  const detailsLine = cardText`Details: ${linkToAlert(incident.id)}`;
  if (incident.state === 'resolved') {
    if (tone === 'warning') return { title, tone, lines: ['It is over, but something is left to do', detailsLine] };
    return { title, tone, lines: [detailsLine] };
  }
  if (incident.acknowledged) {
    return { title, tone, lines: [`Acknowledged by ${scene.nameOf(incident.acknowledged.by)}`, detailsLine] };
  }
  const left = remindersLeft(incident);
  const outlook = left > 0 ? `${countOf(left, 'more reminder')} will follow.` : 'This is the last reminder.';
  return {
    title: `STILL OPEN after ${formatDuration(secondsUnanswered(incident))}: ${title}`,
    tone,
    lines: ['Nobody has acknowledged it yet.', outlook, detailsLine],
  };
}

/** News after the first go into the thread. Problems that come and go in numbers stand in the card's table instead. */
function newsForThread(incident: Incident, news: readonly News[]): readonly News[] {
  const isSharedNetworkCard =
    incident.news.some(isNetworkFault) && incident.news.some((item) => item.incident !== incident.key);
  if (groupOfKind(incident.kind) !== undefined || isSharedNetworkCard) return [];
  const [first] = incident.news;
  const isFirst = (item: News) => first !== undefined && threadLineHash(item) === threadLineHash(first);
  return news.filter((item) => !isFirst(item) && !isRedundantFencingMail(incident, item));
}

function threadLineCard(incident: Incident, line: Omit<AdviceLine, 'print'>, scene: AlertCardContext): Card {
  const lines = currentThreadLines(incident, line, scene);
  return { title: newsHeadline(line), tone: threadLineTone(line), lines: lines.length > 0 ? lines : undefined };
}

function threadLineTone({ phase, severity, unseen }: Omit<AdviceLine, 'print'>): Card['tone'] {
  if (phase !== 'ends') return incidentTone({ state: 'open', severity, news: [] });
  return unseen ? 'plain' : 'good';
}

/** A line with the same hash is edited, not posted again. A guest's line keeps its hash when its times are known better. */
function threadLineHash({ title: _title, lines: _lines, advice: _advice, ...news }: News): string {
  const { kind, incident, guest, from, to, endedAt, startedAt } = news;
  const hash = (value: unknown) => createHash('sha256').update(canonicalJson(value)).digest('hex').slice(0, 12);
  if (!hasTrait(kind, 'failover') && kind !== 'replication-followup-of-failover') return hash(news);
  return hash([kind, incident, guest?.vmid, from, to, endedAt === undefined, startedAt].map((part) => part ?? null));
}

/** Proxmox sends mails about a fencing, but monitoring reports that itself, with more detail. */
const isRedundantFencingMail = ({ news }: Incident, { kind }: News): boolean =>
  isKind(kind, 'node-fencing-started', 'node-fenced') && news.some((item) => item.kind === 'node-lost');
