import { createHash } from 'node:crypto';
import type { Action, Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import type { AdvisingLine, Escalation, Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { canonical } from '../core/plan.ts';
import type { StoredOffer } from '../core/store.ts';
import { count, duration } from '../core/text/format.ts';
import { said } from '../core/text/said.ts';
import { messageKey, noticeOf } from '../messages/keys.ts';
import { storedOffer } from '../messages/notices.ts';
import { placeKey } from '../messages/places.ts';
import { type CardScene, incidentCard, offersFor, toneOf, withoutAge } from './card.ts';
import { linkToAlert } from './card-text.ts';
import { headline } from './ending.ts';
import { isAnswered } from './escalation.ts';
import { escalationCard, outdatedCard, stillHolds } from './escalation-card.ts';
import { atLeast, groupOf } from './kinds.ts';
import type { OpenOrders } from './node-orders.ts';
import type { IncidentMessagesParts } from './parts.ts';
import { READABLE, remindersLeft, unansweredFor } from './reminders.ts';
import { heldThere, type Route, routesFor, routesOf, withRouteMentions } from './routes.ts';
import { saysWire } from './system-groups.ts';
import { linesNow, withAdvisingLines } from './thread-lines.ts';

/** The offers say which command each button of the card stands for. */
interface CardWithOffers {
  readonly card: Card;
  readonly offers: readonly StoredOffer[];
}

/** Keeps the messages of incidents up to date: at each place one card that is edited, its thread, escalations and reminders. */
export class IncidentMessages {
  readonly #parts: IncidentMessagesParts;
  readonly #orders: OpenOrders;
  /** This holds each message's last card as JSON, so that a tick need not ask the store about what has not changed. */
  readonly #shownCards = new Map<string, string>();
  /** The cards of these incidents still ask somebody to do something. */
  readonly #resolvedWithWorkLeft = new Set<string>();
  /** These thread lines came before the card of their incident was posted. The key is the incident's id. */
  readonly #delayedLines = new Map<string, News[]>();

  constructor(parts: IncidentMessagesParts, orders: OpenOrders) {
    this.#parts = parts;
    this.#orders = orders;
  }

  zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }

  /** Gathers what a card has to know besides its incident. */
  async scene(incident: Incident): Promise<CardScene> {
    const { clock, nameOf, lastGood } = this.#parts;
    const { cluster } = incident;
    return {
      zone: this.zone(cluster),
      nameOf,
      now: clock.now(),
      ...(await this.#orders.safeguards(incident)),
      orders: await this.#orders.of(cluster),
      lastGood: (vmid) => lastGood?.(cluster, vmid),
    };
  }

  /** Posts the card where it may be posted by now, and edits it wherever it was posted. */
  async show(incident: Incident): Promise<void> {
    const scene = await this.scene(incident);
    const routedPlaces = new Set(this.routes(incident).map(({ place }) => placeKey(place)));
    for (const route of this.#clusterRoutes(incident.cluster)) {
      const key = messageKey(incident.id, route.place);
      const shown = this.#withOffers(incident, scene, withRouteMentions(incidentCard(incident, scene), route));
      const mayPost = routedPlaces.has(placeKey(route.place)) && this.mayPost(incident, route, scene.now);
      const hasChanged = await this.#showIfChanged(key, shown, mayPost ? route.place : undefined);
      if (hasChanged) await this.#editReminders(incident, route);
    }
    await this.#showEscalations(incident, scene);
    await this.#correctThread(incident, scene);
    if (incident.state !== 'resolved') return;

    if (offersFor(incident, scene, this.#parts.known).length > 0) {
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
  async #showIfChanged(key: string, { card, offers }: CardWithOffers, postAt?: Place): Promise<boolean> {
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
      const message = await this.#parts.store.message(messageKey(id, place));
      if (message?.posted || message?.perhaps) keys.push(placeKey(place));
    }
    return keys;
  }

  /** At each place the newest escalation says it all, and has the buttons. */
  async #showEscalations(incident: Incident, scene: CardScene): Promise<void> {
    const due = (incident.escalations ?? []).filter(({ at }) => at <= scene.now);
    if (due.length === 0) return;
    for (const route of this.routes(incident)) {
      const dueHere = due.filter(
        ({ places, severity }) => places.includes(placeKey(route.place)) && atLeast(severity, route.severity),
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
    route: Route,
    scene: CardScene,
    isOutdated: boolean,
  ): Promise<void> {
    const key = `${messageKey(incident.id, route.place)}/escalation/${escalation.number}`;
    const card = isOutdated ? outdatedCard(incident, escalation) : escalationCard(incident, escalation, scene);
    if (isOutdated || !stillHolds(incident, escalation)) {
      await this.#showIfChanged(key, { card, offers: [] });
      return;
    }
    const shown = this.#withOffers(incident, scene, withRouteMentions(card, route));
    const isQuiet = heldThere(route, escalation.severity, scene.zone, scene.now) !== undefined;
    const mayPost = incident.held === undefined && !isQuiet && !isAnswered(incident, escalation, scene.now);
    await this.#showIfChanged(key, shown, mayPost ? route.place : undefined);
  }

  /** Returns the ids of resolved incidents whose card will change once somebody has done what it asks for. */
  get resolvedWithWorkLeft(): readonly string[] {
    return [...this.#resolvedWithWorkLeft];
  }

  async card(incident: Incident, escalation?: Escalation): Promise<Card> {
    const scene = await this.scene(incident);
    return escalation ? escalationCard(incident, escalation, scene) : incidentCard(incident, scene);
  }

  /** Returns the routes that the incident belongs to, whether they have quiet hours now or not. */
  routes(incident: Incident): readonly Route[] {
    const { config, marks } = this.#parts;
    return routesFor(routesOf(config, incident.cluster), incident, (vmid) => marks?.(incident.cluster, vmid));
  }

  mayPost(incident: Incident, route: Route, now: number): boolean {
    const { state, held, snoozed, severity, cluster } = incident;
    if (state === 'resolved' || held !== undefined || (snoozed && snoozed.until > now)) return false;
    return heldThere(route, severity, this.zone(cluster), now) === undefined;
  }

  async postInThread(incident: Incident, news: readonly News[]): Promise<void> {
    const { outbox, store } = this.#parts;
    const lines = [...(this.#delayedLines.get(incident.id) ?? []), ...newsForThread(incident, news)];
    this.#delayedLines.delete(incident.id);
    if (lines.length === 0) return;

    let isCardPending = false;
    const scene = await this.scene(incident);
    for (const { place } of this.routes(incident)) {
      const cardKey = messageKey(incident.id, place);
      const message = await store.message(cardKey);
      if (!message) continue;
      if (!message.posted) {
        isCardPending = true;
        continue;
      }
      const thread: Place = { ...place, thread: message.posted.thread ?? message.posted.message };
      for (const line of lines) {
        await outbox.show(`${cardKey}/${threadLineHash(line)}`, thread, threadLineCard(incident, line, scene));
      }
    }
    if (isCardPending) this.#delayedLines.set(incident.id, lines);
  }

  /** Posts the thread lines that had to wait for their card. */
  async postDelayedLines(incident: Incident): Promise<void> {
    if (this.#delayedLines.has(incident.id)) await this.postInThread(incident, []);
  }

  /** Returns the incident with the advice that its thread is about to give, so that this can be corrected later. */
  withThreadAdvice(incident: Incident, news: readonly News[]): Incident {
    const lines = newsForThread(incident, news).map((line) => {
      const { text, severity, phase, unseen, node, nodes } = line;
      return { print: threadLineHash(line), text, severity, phase, unseen, node, nodes };
    });
    return withAdvisingLines(incident, lines);
  }

  /** Edits the thread lines whose advice is no longer right, or is right again. */
  async #correctThread(incident: Incident, scene: CardScene): Promise<void> {
    for (const line of incident.advising ?? []) {
      const shown = { card: threadLineCard(incident, line, scene), offers: [] };
      for (const { place } of this.#clusterRoutes(incident.cluster)) {
        await this.#showIfChanged(`${messageKey(incident.id, place)}/${line.print}`, shown);
      }
    }
  }

  /**
   * A reminder is a message of its own, since an edit notifies nobody. `later` means that every place has quiet hours or
   * got the card only just now. `undelivered` means that no platform has taken the card yet.
   */
  async remind(incident: Incident): Promise<'sent' | 'later' | 'undelivered'> {
    const now = this.#parts.clock.now();
    const cards: { route: Route; ageMs: number; isPosted: boolean }[] = [];
    for (const route of this.routes(incident)) {
      const message = await this.#parts.store.message(messageKey(incident.id, route.place));
      if (message && this.mayPost(incident, route, now)) {
        cards.push({ route, ageMs: now - message.at, isPosted: message.posted !== undefined });
      }
    }
    if (!cards.some(({ ageMs }) => ageMs >= READABLE)) return 'later';
    // A place that got the card a little later, since it was not critical at first, is reminded with the others.
    const toRemind = cards.filter(({ ageMs, isPosted }) => isPosted && ageMs >= READABLE / 3);
    if (toRemind.length === 0) return 'undelivered';
    for (const { route } of toRemind) await this.#showReminder(incident, route, incident.reminders);
    return 'sent';
  }

  async #editReminders(incident: Incident, route: Route): Promise<void> {
    for (let number = 1; number <= incident.reminders; number += 1) {
      const message = await this.#parts.store.message(reminderKey(incident.id, route.place, number));
      if (message) await this.#showReminder(incident, route, number);
    }
  }

  async #showReminder(incident: Incident, route: Route, number: number): Promise<void> {
    const { outbox, store } = this.#parts;
    const scene = await this.scene(incident);
    const card = withRouteMentions(reminderCard(incident, scene), route);
    const isUnanswered = incident.state === 'open' && incident.acknowledged === undefined;
    const shown = isUnanswered ? this.#withOffers(incident, scene, card) : { card, offers: [] };
    await store.saveOffers(shown.offers);
    await outbox.show(reminderKey(incident.id, route.place, number), route.place, shown.card);
  }

  #withOffers(incident: Incident, scene: CardScene, card: Card): CardWithOffers {
    const offers: StoredOffer[] = [];
    const actions: Action[] = [];
    for (const offer of offersFor(incident, scene, this.#parts.known)) {
      const stored = { ...storedOffer(incident.cluster, noticeOf(incident.id), offer), at: scene.now };
      offers.push(stored);
      actions.push({ ref: stored.ref, label: offer.label, style: offer.style });
    }
    if (actions.length === 0) return { card, offers };
    return { card: { ...card, actions }, offers };
  }

  /** Whether a message of the incident still shows this button. */
  async showsOffer({ cluster, notice, ref }: StoredOffer): Promise<boolean> {
    const id = notice.slice(noticeOf('').length);
    for (const { place } of this.#clusterRoutes(cluster)) {
      const reminderKeys = [1, 2, 3].map((number) => reminderKey(id, place, number));
      for (const key of [messageKey(id, place), ...reminderKeys]) {
        const message = await this.#parts.store.message(key);
        if (message?.card.actions?.some((action) => action.ref === ref)) return true;
      }
    }
    return false;
  }

  /** Returns one route for each place that gets alerts of the cluster. */
  #clusterRoutes(cluster: string): readonly Route[] {
    const routes = routesOf(this.#parts.config, cluster);
    return [...new Map(routes.map((route) => [placeKey(route.place), route])).values()];
  }

  #forgetShownCards(id: string): void {
    for (const key of this.#shownCards.keys()) {
      if (key.startsWith(`${noticeOf(id)}/`)) this.#shownCards.delete(key);
    }
  }
}

const supersedes = (later: Escalation, earlier: Escalation): boolean =>
  later.number > earlier.number && earlier.members.every((member) => later.members.includes(member));

const reminderKey = (id: string, place: Place, number: number): string => `${messageKey(id, place)}/reminder/${number}`;

function reminderCard(incident: Incident, scene: CardScene): Card {
  const { title, tone } = incidentCard(incident, scene);
  const detailsLine = said`Details: ${linkToAlert(incident.id)}`;
  if (incident.state === 'resolved') {
    if (tone === 'warning') return { title, tone, lines: ['It is over, but something is left to do', detailsLine] };
    return { title, tone, lines: [detailsLine] };
  }
  if (incident.acknowledged) {
    return { title, tone, lines: [`Acknowledged by ${scene.nameOf(incident.acknowledged.by)}`, detailsLine] };
  }
  const left = remindersLeft(incident);
  const outlook = left > 0 ? `${count(left, 'more reminder')} will follow.` : 'This is the last reminder.';
  return {
    title: `STILL OPEN after ${duration(unansweredFor(incident))}: ${withoutAge(title)}`,
    tone,
    lines: ['Nobody has acknowledged it yet.', outlook, detailsLine],
  };
}

/** News after the first go into the thread. Problems that come and go in numbers stand in the card's table instead. */
function newsForThread(incident: Incident, news: readonly News[]): readonly News[] {
  const isSharedNetworkCard =
    incident.news.some(saysWire) && incident.news.some((item) => item.incident !== incident.key);
  if (groupOf(incident.kind) !== undefined || isSharedNetworkCard) return [];
  const [first] = incident.news;
  const isFirst = (item: News) => first !== undefined && threadLineHash(item) === threadLineHash(first);
  return news.filter((item) => !isFirst(item) && !isRedundantFencingMail(incident, item));
}

function threadLineCard(incident: Incident, line: Omit<AdvisingLine, 'print'>, scene: CardScene): Card {
  const lines = linesNow(incident, line, scene);
  return { title: headline(line), tone: threadLineTone(line), lines: lines.length > 0 ? lines : undefined };
}

function threadLineTone({ phase, severity, unseen }: Omit<AdvisingLine, 'print'>): Card['tone'] {
  if (phase !== 'ends') return toneOf({ state: 'open', severity, news: [] });
  return unseen ? 'plain' : 'good';
}

/** A line with the same hash is edited, not posted again. A guest's line keeps its hash when its times are known better. */
function threadLineHash(news: News): string {
  const { kind, incident, guest, from, to, endedAt, startedAt } = news;
  const hash = (value: unknown) => createHash('sha256').update(canonical(value)).digest('hex').slice(0, 12);
  if (!/^(ha-failover|replication-followup-)/.test(kind)) return hash(news);
  return hash([kind, incident, guest?.vmid, from, to, endedAt === undefined, startedAt].map((part) => part ?? null));
}

/** Proxmox sends mails about a fencing, but monitoring reports that itself, with more detail. */
const isRedundantFencingMail = ({ news }: Incident, { kind }: News): boolean =>
  /^node-fenc/.test(kind) && news.some((item) => item.kind === 'node-lost');
