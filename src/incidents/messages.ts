import { createHash } from 'node:crypto';
import type { Card } from '../core/card.ts';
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
import { headline } from './ending.ts';
import { isAnswered } from './escalation.ts';
import { escalationCard, outdatedCard, stillHolds } from './escalation-card.ts';
import { atLeast, groupOf } from './kinds.ts';
import type { OpenOrders } from './node-orders.ts';
import type { IncidentMessagesParts } from './parts.ts';
import { READABLE, remindersLeft, unansweredFor } from './reminders.ts';
import { heldThere, type Route, routesFor, routesOf } from './routes.ts';
import { saysWire } from './system-groups.ts';
import { linesNow, withAdvisingLines } from './thread-lines.ts';

/** A card, and what its buttons stand for. */
interface Shown {
  readonly card: Card;
  readonly offers: readonly StoredOffer[];
}

/** An incident where it belongs: one message at each place, edited in place, and its thread. */
export class IncidentMessages {
  readonly #parts: IncidentMessagesParts;
  readonly #orders: OpenOrders;
  /** What each message was last wished to show, so that a tick asks nothing of the store for what stands still. */
  readonly #shows = new Map<string, string>();
  /** Resolved, but their cards still ask somebody to do something. */
  readonly #waiting = new Set<string>();
  /** News whose message was not there yet when they came. */
  readonly #behind = new Map<string, News[]>();

  constructor(parts: IncidentMessagesParts, orders: OpenOrders) {
    this.#parts = parts;
    this.#orders = orders;
  }

  zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }

  /** What a card of the incident has to know besides. */
  async scene(incident: Incident): Promise<CardScene> {
    const { clock, nameOf, lastGood } = this.#parts;
    const { cluster } = incident;
    return {
      zone: this.zone(cluster),
      nameOf,
      now: clock.now(),
      ...(await this.#orders.since(incident)),
      orders: await this.#orders.of(cluster),
      lastGood: (vmid) => lastGood?.(cluster, vmid),
    };
  }

  /** Posts it where it may be told by now, and edits it wherever it was posted. */
  async show(incident: Incident): Promise<void> {
    const scene = await this.scene(incident);
    const { now } = scene;
    const routed = new Set(this.routes(incident).map(({ place }) => placeKey(place)));
    for (const route of this.#all(incident.cluster)) {
      const key = messageKey(incident.id, route.place);
      const shown = this.#withOffers(incident, scene, { ...incidentCard(incident, scene), ...mentioned(route) });
      const mayPost = routed.has(placeKey(route.place)) && this.mayPost(incident, route, now);
      if (!(await this.#showChanged(key, shown, mayPost ? route.place : undefined))) continue;
      for (let n = 1; n <= incident.reminders; n += 1) await this.#reminder(incident, route, n, true);
    }
    await this.#showEscalations(incident, scene);
    await this.#correctThread(incident, scene);
    if (incident.state !== 'resolved') return;
    if (offersFor(incident, scene, this.#parts.known).length > 0) this.#waiting.add(incident.id);
    else {
      this.#waiting.delete(incident.id);
      this.#forget(incident.id);
    }
  }

  /**
   * Edits the message of this key, unless it shows that card already. Where there is none, it is posted at `postAt`, if
   * that is given. Says whether the card was handed to the outbox.
   */
  async #showChanged(key: string, { card, offers }: Shown, postAt?: Place): Promise<boolean> {
    const { outbox, store } = this.#parts;
    const text = JSON.stringify(card);
    if (this.#shows.get(key) === text) return false;
    const place = (await store.message(key))?.place ?? postAt;
    if (!place) return false;
    await store.saveOffers(offers);
    await outbox.show(key, place, card);
    this.#shows.set(key, text);
    return true;
  }

  /** The keys of the places whose platform has its card, so that a change of it is only an edit there. */
  async placesOf({ id, cluster }: Incident): Promise<readonly string[]> {
    const places: string[] = [];
    for (const { place } of this.#all(cluster)) {
      const message = await this.#parts.store.message(messageKey(id, place));
      if (message?.posted || message?.perhaps) places.push(placeKey(place));
    }
    return places;
  }

  /** At each place the newest one says it all, and has the buttons. */
  async #showEscalations(incident: Incident, scene: CardScene): Promise<void> {
    const due = (incident.escalations ?? []).filter(({ at }) => at <= scene.now);
    if (due.length === 0) return;
    for (const route of this.routes(incident)) {
      const here = due.filter(
        ({ places, severity }) => places.includes(placeKey(route.place)) && atLeast(severity, route.severity),
      );
      for (const escalation of here) {
        const isOutdated = here.some((later) => later.number > escalation.number && covers(later, escalation));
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
    const isCurrent = !isOutdated && stillHolds(incident, escalation);
    const plain = isOutdated ? outdatedCard(incident, escalation) : escalationCard(incident, escalation, scene);
    const shown = isCurrent
      ? this.#withOffers(incident, scene, { ...plain, ...mentioned(route) })
      : { card: plain, offers: [] };
    const isQuiet = heldThere(route, escalation.severity, scene.zone, scene.now) !== undefined;
    const mayPost =
      isCurrent && incident.held === undefined && !isQuiet && !isAnswered(incident, escalation, scene.now);
    await this.#showChanged(key, shown, mayPost ? route.place : undefined);
  }

  /** Ids of those whose card changes once somebody has done what it asks for, although they are resolved. */
  get waiting(): readonly string[] {
    return [...this.#waiting];
  }

  async card(incident: Incident, escalation?: Escalation): Promise<Card> {
    const scene = await this.scene(incident);
    return escalation ? escalationCard(incident, escalation, scene) : incidentCard(incident, scene);
  }

  /** Where it belongs, quiet or not. */
  routes(incident: Incident): readonly Route[] {
    const { config, marks } = this.#parts;
    return routesFor(routesOf(config, incident.cluster), incident, (vmid) => marks?.(incident.cluster, vmid));
  }

  mayPost(incident: Incident, route: Route, now: number): boolean {
    const { state, held, snoozed, severity, cluster } = incident;
    if (state === 'resolved' || held !== undefined || (snoozed && snoozed.until > now)) return false;
    return heldThere(route, severity, this.zone(cluster), now) === undefined;
  }

  /** What came after the first word goes below the card; what comes and goes in numbers stands in its table instead. */
  async thread(incident: Incident, news: readonly News[]): Promise<void> {
    const all = [...(this.#behind.get(incident.id) ?? []), ...linesOf(incident, news)];
    this.#behind.delete(incident.id);
    if (all.length === 0) return;
    let late = false;
    const scene = await this.scene(incident);
    for (const { place } of this.routes(incident)) {
      const message = await this.#parts.store.message(messageKey(incident.id, place));
      const { posted } = message ?? {};
      if (message && !posted) late = true;
      if (!posted) continue;
      const below: Place = { ...place, thread: posted.thread ?? posted.message };
      for (const one of all)
        await this.#parts.outbox.show(
          `${messageKey(incident.id, place)}/${printOf(one)}`,
          below,
          threadLine(incident, one, scene),
        );
    }
    if (late) this.#behind.set(incident.id, all);
  }

  /** Posts what could not be posted below a message that was not there yet. */
  async catchUp(incident: Incident): Promise<void> {
    if (this.#behind.has(incident.id)) await this.thread(incident, []);
  }

  /** The incident with what its thread is about to ask for, so that this can be corrected later. */
  withThread(incident: Incident, news: readonly News[]): Incident {
    const lines = linesOf(incident, news).map((one) => {
      const { text, severity, phase, unseen, node, nodes } = one;
      return { print: printOf(one), text, severity, phase, unseen, node, nodes };
    });
    return withAdvisingLines(incident, lines);
  }

  /** Edits the lines of its thread whose advice is no longer right, or is right again. */
  async #correctThread(incident: Incident, scene: CardScene): Promise<void> {
    for (const line of incident.advising ?? []) {
      const shown = { card: threadLine(incident, line, scene), offers: [] };
      for (const { place } of this.#all(incident.cluster))
        await this.#showChanged(`${messageKey(incident.id, place)}/${line.print}`, shown);
    }
  }

  /**
   * A message of its own, since nobody hears an edit. `later`: every place is quiet, or was told only just now; `unread`:
   * no platform has taken the message yet.
   */
  async remind(incident: Incident): Promise<'said' | 'later' | 'unread'> {
    const now = this.#parts.clock.now();
    const told: { route: Route; age: number; posted: boolean }[] = [];
    for (const route of this.routes(incident)) {
      const message = await this.#parts.store.message(messageKey(incident.id, route.place));
      if (message && this.mayPost(incident, route, now))
        told.push({ route, age: now - message.at, posted: message.posted !== undefined });
    }
    if (!told.some(({ age }) => age >= READABLE)) return 'later';
    // Where it came a little later, since it was not critical at first, it is called again with the others.
    const read = told.filter(({ age, posted }) => posted && age >= READABLE / 3);
    for (const { route } of read) await this.#reminder(incident, route, incident.reminders, false);
    return read.length > 0 ? 'said' : 'unread';
  }

  async #reminder(incident: Incident, route: Route, n: number, editOnly: boolean): Promise<void> {
    const key = `${messageKey(incident.id, route.place)}/reminder/${n}`;
    if (editOnly && !(await this.#parts.store.message(key))) return;
    const { state, acknowledged } = incident;
    const { nameOf } = this.#parts;
    const left = remindersLeft(incident);
    const scene = await this.scene(incident);
    const { title, tone } = incidentCard(incident, scene);
    const over = tone === 'warning' ? ['It is over, but something is left to do'] : [];
    const lines =
      state === 'resolved'
        ? over
        : acknowledged
          ? [`Acknowledged by ${nameOf(acknowledged.by)}`]
          : [
              'Nobody has acknowledged it yet.',
              left > 0 ? `${count(left, 'more reminder')} will follow.` : 'This is the last reminder.',
            ];
    const open = duration(unansweredFor(incident));
    const quiet = state === 'resolved' || acknowledged !== undefined;
    const alert = { says: `alert ${incident.id}`, to: { alert: incident.id } };
    const card: Card = {
      title: quiet ? title : `STILL OPEN after ${open}: ${withoutAge(title)}`,
      tone,
      lines: [...lines, said`Details: ${alert}`],
      ...mentioned(route),
    };
    const shown = quiet ? { card, offers: [] } : this.#withOffers(incident, scene, card);
    await this.#parts.store.saveOffers(shown.offers);
    await this.#parts.outbox.show(key, route.place, shown.card);
  }

  #withOffers(incident: Incident, scene: CardScene, card: Card): Shown {
    const at = scene.now;
    const wanted = offersFor(incident, scene, this.#parts.known);
    const offers = wanted.map((offer) => ({ ...storedOffer(incident.cluster, noticeOf(incident.id), offer), at }));
    const actions = wanted.map(({ label, style }, n) => ({ ref: offers[n]!.ref, label, ...(style ? { style } : {}) }));
    return { card: actions.length > 0 ? { ...card, actions } : card, offers };
  }

  /** Whether a message of the incident still shows this button. */
  async stands({ cluster, notice, ref }: StoredOffer): Promise<boolean> {
    const id = notice.slice(noticeOf('').length);
    for (const { place } of this.#all(cluster)) {
      const key = messageKey(id, place);
      for (const one of [key, ...[1, 2, 3].map((n) => `${key}/reminder/${n}`)]) {
        const message = await this.#parts.store.message(one);
        if (message?.card.actions?.some((action) => action.ref === ref)) return true;
      }
    }
    return false;
  }

  /** Each place once. */
  #all(cluster: string): readonly Route[] {
    const all = routesOf(this.#parts.config, cluster);
    return [...new Map(all.map((route) => [placeKey(route.place), route])).values()];
  }

  #forget(id: string): void {
    for (const key of this.#shows.keys()) if (key.startsWith(`${noticeOf(id)}/`)) this.#shows.delete(key);
  }
}

const covers = (later: Escalation, earlier: Escalation): boolean =>
  earlier.members.every((member) => later.members.includes(member));

/** Those of the news that are lines of its thread. */
function linesOf(incident: Incident, news: readonly News[]): readonly News[] {
  const [first] = incident.news;
  const isFirst = (one: News) => first !== undefined && printOf(one) === printOf(first);
  const isShared = incident.news.some(saysWire) && incident.news.some((one) => one.incident !== incident.key);
  if (groupOf(incident.kind) !== undefined || isShared) return [];
  return news.filter((one) => !isFirst(one) && !isEcho(incident, one));
}

function threadLine(incident: Incident, line: Omit<AdvisingLine, 'print'>, scene: CardScene): Card {
  const lines = linesNow(incident, line, scene);
  const over = line.unseen ? 'plain' : 'good';
  const tone = line.phase === 'ends' ? over : toneOf({ state: 'open', severity: line.severity, news: [] });
  return { title: headline(line), tone, ...(lines.length > 0 ? { lines } : {}) };
}

const mentioned = ({ mentions }: Route): Pick<Card, 'mentions'> => (mentions.length > 0 ? { mentions } : {});

/** The same line again is edited, not repeated: also a guest’s, when its times are known better. */
function printOf(news: News): string {
  const { kind, incident, guest, from, to, endedAt, startedAt } = news;
  const fine = /^(ha-failover|replication-followup-)/.test(kind);
  const line = fine
    ? [kind, incident, guest?.vmid, from, to, endedAt === undefined, startedAt].map((one) => one ?? null)
    : news;
  return createHash('sha256').update(canonical(line)).digest('hex').slice(0, 12);
}

/** What Proxmox mails of a fencing, the watch tells itself, with more. */
const isEcho = ({ news }: Incident, { kind }: News): boolean =>
  /^node-fenc/.test(kind) && news.some((one) => one.kind === 'node-lost');
