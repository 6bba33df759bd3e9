import { hostname } from 'node:os';
import { z } from 'zod';
import { isAccepted } from '../../core/alerts/accepted.ts';
import { expectedOffers, offersForEach } from '../../core/alerts/expected-offer.ts';
import { type Incident, isMonitoringGap } from '../../core/alerts/incident.ts';
import { guestsWithProblem, openMembers } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { kindWithAliases } from '../../core/alerts/news-kinds.ts';
import { summarizeOutcomes } from '../../core/alerts/outcome-text.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { SEES_ALL } from '../../core/people/guest-visibility.ts';
import { isSameHost } from '../../core/site/hosts-bot.ts';
import type { StoredOffer } from '../../core/store/store.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { giveWay } from '../../core/waiting/give-way.ts';
import { KeyedQueue } from '../../core/waiting/keyed-queue.ts';
import { storedOffer, withButtons } from '../../messages/notices.ts';
import { placeKey, sightAt } from '../../messages/places.ts';
import { incidentOffers } from '../cards/buttons.ts';
import { isCure, onlyNames, withCureFirst } from '../cards/cure-first.ts';
import { distinctOffers } from '../cards/distinct-offers.ts';
import type { KeepOffOrders } from '../keep-off-orders.ts';
import { type MonitoringStart, nodeOfAlertKey, predatesMonitoring } from '../kinds.ts';
import { readExceptions } from '../muting/exception-sources.ts';
import { currentOutcomes } from '../outcomes/current-outcomes.ts';
import type { IncidentParts } from '../parts.ts';
import { clusterAlertRoutes } from '../routes.ts';
import { visibleIncident, visibleOutcomes } from '../visible-incident.ts';
import { type FirstLook, sharedStartCard, startCard } from './card.ts';

/**
 * When monitoring of a cluster starts, it finds problems that have existed for days. They share one card, and from then
 * on only changes are posted. What happens during this start-up phase still gets a card of its own.
 * `predatesMonitoring` in ../kinds.ts tells the two apart.
 */

/** The start-up phase lasts from `since` to `until`, in epoch milliseconds. */
const baselineSchema = z.strictObject({ since: z.number(), until: z.number() });
export type StartUpPhase = z.infer<typeof baselineSchema> & MonitoringStart;

/** Within this time every endpoint is asked twice. */
const START_UP_MS = toMs(150);
/** A problem that was there at the first look may take this long to be confirmed, and still goes on the first card. */
const LATE_FINDINGS_MS = toMs(30 * MINUTE);
const MAX_CURES = 3;

/** An alert that existed when monitoring started is held until it gets worse, changes, or affects another guest. */
export function isExisting(incident: Incident, before: Incident | undefined, phase: StartUpPhase, at: number): boolean {
  const isStartingUp = at < phase.until;
  const wasAway = ({ kind, startedAt }: News) =>
    kindWithAliases(kind).includes('storage-offline') &&
    startedAt !== undefined &&
    toMs(startedAt) <= (phase.looked ?? 0);
  const isInTime = (news: News) =>
    isStartingUp || ((news.facts?.isFromBefore || wasAway(news)) && at < phase.since + LATE_FINDINGS_MS);
  if (!before) return incident.news.every((news) => isInTime(news) && predatesMonitoring(news, phase));
  if (before.heldFor !== 'existing' || before.severity !== incident.severity) return false;
  const added = incident.news.filter((news) => !before.news.includes(news));
  const hasChanged = added.some((news) => !predatesMonitoring(news, phase) || (!isStartingUp && widens(before, news)));
  return !hasChanged || incident.state !== 'open';
}

/** Whether the news begins anew or names another guest. A problem that many share can grow for as long as it is open. */
function widens(before: Incident, news: News): boolean {
  if (news.phase === 'ends' || news.phase === 'note') return false;
  const wasOpen = openMembers(before).some(({ incident }) => incident === news.incident);
  const knownVmids = new Set(before.news.flatMap(guestsWithProblem).map(({ vmid }) => vmid));
  return !wasOpen || guestsWithProblem(news).some(({ vmid }) => !knownVmids.has(vmid));
}

/**
 * A clock that was ahead at the start, and is set right, would make the start-up phase last for hours, and all that
 * happens in them would count as old. Nobody knows how much of the phase is left then, so it ends at once.
 */
function correctForClockSetBack(baseline: StartUpPhase, at: number): StartUpPhase {
  const { since, until, looked } = baseline;
  if (at >= since) return baseline;
  const shiftMs = until - at;
  return { since: since - shiftMs, until: at, looked: looked && looked - shiftMs };
}

type WithDoubts = { readonly outcomes: Pick<FirstLook['outcomes'], 'doubts'> };

/** A line such as “waiting for…” must leave the card when that is over, also while other alerts stay open. */
export function hasFewerDoubts({ outcomes }: WithDoubts, shown: WithDoubts | undefined): boolean {
  const before = new Set(shown?.outcomes.doubts.map(cardTextAsString));
  return outcomes.doubts.length < before.size && outcomes.doubts.every((line) => before.has(cardTextAsString(line)));
}

/** Tracks each cluster's start-up phase, and posts the one card of each channel that lists the existing problems. */
export class MonitoringStarted {
  readonly #parts: IncidentParts;
  readonly #orders: KeepOffOrders;
  readonly #baselines = new Map<string, StartUpPhase>();
  /** Each cluster renews its own entry, so that a card about many clusters does not read them all again. */
  readonly #looks = new Map<string, FirstLook>();
  /** For each cluster whose card is not complete, when to look again. */
  readonly #dueAt = new Map<string, number>();
  readonly #placeQueue = new KeyedQueue();

  constructor(parts: IncidentParts, orders: KeepOffOrders) {
    this.#parts = parts;
    this.#orders = orders;
  }

  /** Returns when the cluster's start-up phase began and ends. The very first call begins it. */
  async baseline(cluster: string, at: number): Promise<StartUpPhase> {
    const known = this.#baselines.get(cluster) ?? (await this.#load(cluster));
    const baseline = known ? correctForClockSetBack(known, at) : { since: at, until: at + START_UP_MS };
    if (baseline !== known) await this.#save(cluster, baseline);
    this.#baselines.set(cluster, baseline);
    return baseline;
  }

  async #load(cluster: string): Promise<StartUpPhase | undefined> {
    const { store } = this.#parts;
    const text = await store.setting(`incidents/${cluster}/baseline`);
    const stored = baselineSchema.safeParse(JSON.parse(text ?? 'null')).data;
    if (!stored) return undefined;
    const firstCheckAt = Number(await store.setting(`incidents/${cluster}/looked`));
    return { ...stored, looked: firstCheckAt || undefined };
  }

  async #save(cluster: string, { since, until, looked }: StartUpPhase): Promise<void> {
    const { store } = this.#parts;
    await store.saveSetting(`incidents/${cluster}/baseline`, JSON.stringify({ since, until }));
    if (looked !== undefined) await store.saveSetting(`incidents/${cluster}/looked`, String(looked));
  }

  /** During the start-up phase the time is stored, so that the next leader can also tell what began later. */
  async recordFirstCheck(cluster: string, at: number): Promise<void> {
    const baseline = this.#baselines.get(cluster);
    if (!baseline || baseline.looked !== undefined) return;
    this.#baselines.set(cluster, { ...baseline, looked: at });
    if (at < baseline.until) await this.#parts.store.saveSetting(`incidents/${cluster}/looked`, String(at));
  }

  /** An alert was held as existing, so the card is the only place where people see it. */
  noteExisting(cluster: string): void {
    this.#dueAt.set(cluster, 0);
  }

  /** The card is updated during the start-up phase, and a while longer if it waits for an answer. Then it stays as it is. */
  async show(cluster: string, at: number): Promise<void> {
    // Schedules raise alerts also where monitoring is switched off.
    if (!this.#baselines.has(cluster) || this.#parts.config.clusters[cluster]?.watch.enabled === false) return;
    const { since, until } = await this.baseline(cluster, at);
    const dueAt = this.#dueAt.get(cluster) ?? Number.POSITIVE_INFINITY;
    if (at >= until && (at < dueAt || at >= since + LATE_FINDINGS_MS)) return;
    const look = await this.#readLook(cluster);
    this.#dueAt.set(cluster, at + toMs(MINUTE));
    // What has happened since has cards of its own. If it has left traces on this one, they go when it is over.
    if (at >= until && dueAt > 0 && look.hasNewAlerts && !hasFewerDoubts(look, this.#looks.get(cluster))) return;
    if (look.outcomes.doubts.length === 0 && !look.hasNewAlerts) this.#dueAt.delete(cluster);
    this.#looks.set(cluster, look);
    const { config } = this.#parts;
    const placesByKey = new Map(clusterAlertRoutes(config, cluster).map(({ place }) => [placeKey(place), place]));
    for (const [key, place] of placesByKey) await this.#placeQueue.run(key, () => this.#showAt(place, cluster));
  }

  async #showAt(place: ChatPlace, cluster: string): Promise<void> {
    const { clock, config, known, outbox, setups, store } = this.#parts;
    const looks: FirstLook[] = [];
    for (const [name, { watch }] of Object.entries(config.clusters)) {
      const isHere = clusterAlertRoutes(config, name).some((route) => placeKey(route.place) === placeKey(place));
      if (!isHere || (!watch.enabled && name !== cluster)) continue;
      const look = this.#looks.get(name) ?? (await this.#readLook(name));
      if (!this.#looks.has(name)) this.#looks.set(name, look);
      const sight = sightAt(this.#parts, name, place);
      looks.push(sight.isLimited ? await this.#readLook(name, sight) : look);
    }
    const together = groupByStart(looks).find((group) => group.some((look) => look.cluster === cluster)) ?? [];
    const [first, ...others] = looks.filter((look) => together.includes(look));
    if (!first) return;
    const written = others.length > 0 ? sharedStartCard([first, ...others]) : startCard(first);
    const card = (await setups?.fit(cluster, written)) ?? written;
    const key = await this.#cardKey(place, cluster, together);
    const existing = known('alert silence') ? together.flatMap((look) => look.existing) : [];
    const mutes = offersForEach(existing, (alert, label) =>
      expectedOffers(alert, label).map((offer) => ({ ...offer, cluster: alert.cluster })),
    );
    const cures = (await Promise.all(together.map((look) => this.#curesOf(look, others.length > 0)))).flat();
    const offers = withCureFirst([...cures.slice(0, MAX_CURES), ...mutes], this.#parts);
    // A step that only names the command of a button says it a second time.
    const lines = card.lines?.filter((line) => !cures.some((cure) => onlyNames(line, cure)));
    const stored = offers.map((offer) => ({ ...storedOffer(offer.cluster, key, offer), at: clock.now() }));
    if (stored.length > 0) await store.saveOffers(stored);
    await outbox.show(key, place, withButtons({ ...card, lines }, stored, offers));
  }

  /** These alerts have no card of their own, so the first cure of each is offered here. */
  async #curesOf({ cluster, existing, orders }: FirstLook, namesCluster: boolean) {
    const { clock, known, setups } = this.#parts;
    const offers = existing.flatMap(
      (alert) =>
        incidentOffers(alert, { now: clock.now(), orders }, known).find((one) => isCure(one, this.#parts)) ?? [],
    );
    const fitted = await setups?.fit(cluster, { title: '', tone: 'plain', offers });
    const prefix = namesCluster ? `${cluster}: ` : '';
    return distinctOffers(fitted?.offers ?? offers).map((one) => ({ ...one, cluster, label: prefix + one.label }));
  }

  /** The buttons of a first card are stored under the key of its message. */
  async showsOffer({ notice, ref }: StoredOffer): Promise<boolean> {
    return (await this.#parts.store.message(notice))?.card.actions?.some((action) => action.ref === ref) ?? false;
  }

  /** The card has the key of the cluster that came to post it first. */
  async #cardKey(place: ChatPlace, cluster: string, together: readonly FirstLook[]): Promise<string> {
    const keyOf = (name: string) => `baseline/${name}/${placeKey(place)}`;
    for (const look of together) if (await this.#parts.store.message(keyOf(look.cluster))) return keyOf(look.cluster);
    return keyOf(cluster);
  }

  /** Monitoring knows the names at once. A match by MAC address is added to the card when Proxmox has answered. */
  #nodeOfBot(cluster: string): string | undefined {
    const { guests, marks, nodesUp, setups } = this.#parts;
    const host = hostname();
    const guest = guests?.(cluster).find(({ name }) => name && isSameHost(name, host));
    const named = nodesUp?.(cluster)?.find((node) => isSameHost(node, host));
    return named ?? setups?.nodeOfBot(cluster) ?? (guest && marks?.(cluster, guest.vmid)?.node);
  }

  async #readLook(cluster: string, sight = SEES_ALL): Promise<FirstLook> {
    const { clock, config, isSilent, size, store } = this.#parts;
    // Judging thousands of guests takes long enough to hold up commands, so it gets a turn of its own.
    await giveWay();
    const stored = await store.incidents({ cluster, states: ['open'] });
    const all = stored.flatMap((alert) => visibleIncident(alert, sight) ?? []).filter(({ state }) => state === 'open');
    const exceptions = await readExceptions(this.#parts, cluster);
    const open = all.filter((alert) => !isAccepted(exceptions, alert));
    const existing = open.filter(({ heldFor }) => heldFor === 'existing');
    const scene = { now: clock.now(), zone: config.clusters[cluster]?.zone ?? 'UTC' };
    const outcomes = visibleOutcomes(currentOutcomes(this.#parts, cluster, stored, exceptions), sight);
    await giveWay();
    // Once the card has its verdict, a wait for a new job or a running task is no part of the start.
    const hasVerdict = existing.length > 0 || this.#looks.get(cluster)?.outcomes.tone === 'good';
    const shown = outcomes.filter(({ state, isAccepted }) => state !== 'excused' || isAccepted || !hasVerdict);
    // The card soon stops changing, so it must not repeat what a newer alert says, or what follows from an outage.
    const newer = open.filter((alert) => !existing.includes(alert) && !isMonitoringGap(alert));
    const isOutage = newer.some(({ key }) => nodeOfAlertKey(key) !== undefined);
    const lasting = shown.filter(({ state, isAccepted, question, alert }) => {
      if (newer.some(({ id }) => id === alert)) return false;
      return (
        !isOutage || isAccepted || (question === 'backup' && state !== 'unknown') || question === 'backup-server-job'
      );
    });
    const isListed = (alert: string) => existing.some(({ id }) => id === alert);
    return {
      cluster,
      since: (this.#baselines.get(cluster) ?? (await this.#load(cluster)))?.since,
      existing,
      accepted: all.filter((alert) => !open.includes(alert)),
      hasNewAlerts: existing.length < open.length,
      outcomes: summarizeOutcomes(lasting, scene, isListed),
      hasGap: open.some(isMonitoringGap) || isSilent?.(cluster) === true,
      size: size?.(cluster),
      nodeOfBot: size?.(cluster) && this.#nodeOfBot(cluster),
      hasHeartbeat: config.deadMan !== undefined,
      orders: await this.#orders.of(cluster),
    };
  }
}

/**
 * Clusters share a card if they began during the start-up phase of the first of them. Those that have yet to begin
 * are expected on the newest card.
 */
function groupByStart(looks: readonly FirstLook[]): readonly FirstLook[][] {
  const groups: FirstLook[][] = [];
  let until = Number.NEGATIVE_INFINITY;
  for (const look of looks.toSorted((a, b) => (a.since ?? Number.MAX_VALUE) - (b.since ?? Number.MAX_VALUE))) {
    if (look.since !== undefined && look.since >= until) {
      groups.push([]);
      until = look.since + START_UP_MS;
    }
    groups.at(-1)?.push(look);
  }
  return groups;
}
