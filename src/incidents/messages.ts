import { createHash } from 'node:crypto';
import type { Card } from '../core/card.ts';
import { changesOf } from '../core/changes/of-step.ts';
import type { Place } from '../core/chat.ts';
import type { Escalation, Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { canonical } from '../core/plan.ts';
import type { StoredOffer } from '../core/store.ts';
import { count, duration } from '../core/text/format.ts';
import { said } from '../core/text/said.ts';
import { messageKey, noticeOf } from '../messages/keys.ts';
import { storedOffer } from '../messages/notices.ts';
import { placeKey } from '../messages/places.ts';
import { type CardScene, incidentCard, offersFor, toneOf, withoutAge } from './card.ts';
import { endingOf, headline } from './ending.ts';
import { isAnswered } from './escalation.ts';
import { escalationCard, outdatedCard, stillHolds } from './escalation-card.ts';
import { atLeast, groupOf } from './kinds.ts';
import { replicasAtRisk, type Since } from './lost-changes.ts';
import type { IncidentMessagesParts } from './parts.ts';
import { READABLE, remindersLeft } from './reminders.ts';
import { heldThere, type Route, routesFor, routesOf } from './routes.ts';
import { saysWire } from './system-groups.ts';

/** An incident where it belongs: one message at each place, edited in place, and its thread. */
export class IncidentMessages {
  readonly #parts: IncidentMessagesParts;
  /** What each message was last wished to show, so that a tick asks nothing of the store for what stands still. */
  readonly #shows = new Map<string, string>();
  /** Resolved, but their cards still ask somebody to do something. */
  readonly #waiting = new Set<string>();
  /** News whose message was not there yet when they came. */
  readonly #behind = new Map<string, News[]>();

  constructor(parts: IncidentMessagesParts) {
    this.#parts = parts;
  }

  zone(cluster: string): string {
    return this.#parts.config.clusters[cluster]?.zone ?? 'UTC';
  }

  /** What a card of the incident has to know besides. */
  async scene(incident: Incident): Promise<CardScene> {
    const { clock, nameOf, lastGood } = this.#parts;
    const { cluster } = incident;
    const since = replicasAtRisk(incident).length > 0 ? await this.#since(incident) : { disabled: new Set<string>() };
    return {
      zone: this.zone(cluster),
      nameOf,
      now: clock.now(),
      ...since,
      lastGood: (vmid) => lastGood?.(cluster, vmid),
    };
  }

  /** What runs of ours disabled since it opened and did not enable again, and who is back on the node. */
  async #since(incident: Incident): Promise<Since> {
    const { cluster, openedAt } = incident;
    const { marks, store } = this.#parts;
    const done = await store.requests({ states: ['done'], cluster, since: openedAt });
    const jobs = new Map<string, boolean>();
    const failbacks = new Map<number, boolean>();
    for (const change of done.toReversed().flatMap(({ plan }) => changesOf(plan))) {
      if (change.kind === 'ha' && change.failback !== undefined) failbacks.set(change.vmid, change.failback);
      if (change.kind === 'replication' && (change.how === 'enable' || change.how === 'disable'))
        jobs.set(change.job, change.how === 'enable');
    }
    const off = <T>(all: ReadonlyMap<T, boolean>) => new Set([...all].flatMap(([one, isOn]) => (isOn ? [] : [one])));
    const home = replicasAtRisk(incident).flatMap(({ job, returns }) => {
      const vmid = Number(job.split('-')[0]);
      return marks?.(cluster, vmid)?.node === returns ? [vmid] : [];
    });
    // While the node is away, some lists still show its guests there.
    return { disabled: off(jobs), staying: off(failbacks), home: new Set(incident.state === 'resolved' ? home : []) };
  }

  /** Posts it where it may be told by now, and edits it wherever it was posted. */
  async show(incident: Incident): Promise<void> {
    const scene = await this.scene(incident);
    const { now } = scene;
    const routed = new Set(this.routes(incident).map(({ place }) => placeKey(place)));
    for (const route of this.#all(incident.cluster)) {
      const key = messageKey(incident.id, route.place);
      const { card, offers } = this.#withOffers(incident, scene, {
        ...incidentCard(incident, scene),
        ...mentioned(route),
      });
      const text = JSON.stringify(card);
      if (this.#shows.get(key) === text) continue;
      const there = (await this.#parts.store.message(key)) !== undefined;
      if (!there && !(routed.has(placeKey(route.place)) && this.mayPost(incident, route, now))) continue;
      await this.#parts.store.saveOffers(offers);
      await this.#parts.outbox.show(key, route.place, card);
      this.#shows.set(key, text);
      for (let n = 1; n <= incident.reminders; n += 1) await this.#reminder(incident, route, n, true);
    }
    await this.#showEscalations(incident, scene);
    if (incident.state !== 'resolved') return;
    if (offersFor(incident, scene, this.#parts.known).length > 0) this.#waiting.add(incident.id);
    else {
      this.#waiting.delete(incident.id);
      this.#forget(incident.id);
    }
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
    const { outbox, store } = this.#parts;
    const key = `${messageKey(incident.id, route.place)}/escalation/${escalation.number}`;
    const isCurrent = !isOutdated && stillHolds(incident, escalation);
    const plain = isOutdated ? outdatedCard(incident, escalation) : escalationCard(incident, escalation, scene);
    const { card, offers } = isCurrent
      ? this.#withOffers(incident, scene, { ...plain, ...mentioned(route) })
      : { card: plain, offers: [] };
    const text = JSON.stringify(card);
    if (this.#shows.get(key) === text) return;
    const isQuiet = heldThere(route, escalation.severity, scene.zone, scene.now) !== undefined;
    const mayPost =
      isCurrent && incident.held === undefined && !isQuiet && !isAnswered(incident, escalation, scene.now);
    if (!mayPost && !(await store.message(key))) return;
    await store.saveOffers(offers);
    await outbox.show(key, route.place, card);
    this.#shows.set(key, text);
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
    const [first] = incident.news;
    const isFirst = (one: News) => first !== undefined && printOf(one) === printOf(first);
    const isShared = incident.news.some(saysWire) && incident.news.some((one) => one.incident !== incident.key);
    const lines =
      groupOf(incident.kind) === undefined && !isShared
        ? news.filter((one) => !isFirst(one) && !isEcho(incident, one))
        : [];
    const all = [...(this.#behind.get(incident.id) ?? []), ...lines];
    this.#behind.delete(incident.id);
    if (all.length === 0) return;
    let late = false;
    const { disabled } = await this.scene(incident);
    const isSafe = replicasAtRisk(incident).every(({ job }) => disabled.has(job));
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
          this.#line(one, isSafe),
        );
    }
    if (late) this.#behind.set(incident.id, all);
  }

  /** Posts what could not be posted below a message that was not there yet. */
  async catchUp(incident: Incident): Promise<void> {
    if (this.#behind.has(incident.id)) await this.thread(incident, []);
  }

  /** `isSafe`: somebody has done already what would keep the lost changes. */
  #line(news: News, isSafe: boolean): Card {
    const [, ...said] = news.text.split('\n');
    const lines = isSafe ? said.filter((line) => !line.startsWith('Next: disable replication ')) : said;
    const tone = toneOf({ state: news.phase === 'ends' ? 'resolved' : 'open', severity: news.severity, news: [news] });
    return { title: headline(news), tone, ...(lines.length > 0 ? { lines } : {}) };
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
    const { state, acknowledged, openedAt, remindedAt } = incident;
    const { nameOf } = this.#parts;
    const left = remindersLeft(incident);
    const lines =
      state === 'resolved'
        ? [endingOf(incident) === 'unseen' ? 'It is no longer seen' : 'It is resolved']
        : acknowledged
          ? [`Acknowledged by ${nameOf(acknowledged.by)}`]
          : [
              'Nobody has acknowledged it yet.',
              left > 0 ? `${count(left, 'more reminder')} will follow.` : 'This is the last reminder.',
            ];
    const scene = await this.scene(incident);
    const { title } = incidentCard(incident, scene);
    const open = duration(((remindedAt ?? openedAt) - openedAt) / 1000);
    const quiet = state === 'resolved' || acknowledged !== undefined;
    const alert = { says: `alert ${incident.id}`, to: { alert: incident.id } };
    const card: Card = {
      title: quiet ? title : `STILL OPEN after ${open}: ${withoutAge(title)}`,
      tone: toneOf(incident),
      lines: [...lines, said`Details: ${alert}`],
      ...mentioned(route),
    };
    const shown = quiet ? { card, offers: [] } : this.#withOffers(incident, scene, card);
    await this.#parts.store.saveOffers(shown.offers);
    await this.#parts.outbox.show(key, route.place, shown.card);
  }

  #withOffers(
    incident: Incident,
    scene: CardScene,
    card: Card,
  ): { readonly card: Card; readonly offers: readonly StoredOffer[] } {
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
