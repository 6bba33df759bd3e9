import type { BasicParts } from '../config/basic-parts.ts';
import type { Config } from '../config/schema.ts';
import { leastSeverityOf } from '../config/schema-pagers.ts';
import { cardIdOf, type Escalation, type Incident, type TestAlertResult } from '../core/alerts/incident.ts';
import type { Severity } from '../core/alerts/news.ts';
import { severityRank } from '../core/alerts/severity.ts';
import { DAY, toMs } from '../core/basics/time-units.ts';
import type { Card } from '../core/chat/card.ts';
import type { Store } from '../core/store/store.ts';
import type { Notices } from '../messages/notices.ts';
import { sightOf } from '../messages/places.ts';
import { leadOf } from './across-clusters/shared-card.ts';
import { hasSeverityAtLeast } from './kinds.ts';
import { callPager, type PagerResult } from './pager-call.ts';
import {
  type LastPagerCall,
  nextPagerCall,
  type PagerCall,
  type PagerNews,
  pagerNewsOf,
  parsePagerCall,
  serializePagerCall,
} from './pagers/calls-due.ts';
import { PagerFailures } from './pagers/failures.ts';
import { buildPagerMessage } from './pagers/message.ts';
import type { Pager, PagerMessage } from './pagers/services/format.ts';
import type { IncidentMessagesParts } from './parts.ts';
import { routeQuietUntil } from './quiet-hours.ts';
import { whyRouteRejects } from './routes.ts';
import { alertToPost } from './visible-incident.ts';

export interface PagersParts
  extends Pick<IncidentMessagesParts, 'marks' | 'guests'>,
    Pick<BasicParts, 'clock' | 'log'> {
  readonly config: Pick<Config, 'pagers' | 'clusters'>;
  readonly store: Pick<Store, 'incidents' | 'setting' | 'saveSetting'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly card: (incident: Incident, escalation?: Escalation, alerts?: readonly Incident[]) => Promise<Card>;
  /** Returns the alerts that share a card with this one, itself among them. */
  readonly onCardOf?: (incident: Incident) => readonly Incident[];
  /** Whether no chat has taken the alert's card yet. */
  readonly isUndelivered?: (incident: Incident) => Promise<boolean>;
  /** Returns the address of the alert's card in a chat, once that is posted. */
  readonly findLink?: (alert: string) => Promise<string | undefined>;
  /** Whether the alert is from before the start, and its problem may have ended unseen. */
  readonly isStale?: (incident: Incident) => boolean;
  /** People type this before a command. */
  readonly root?: string;
}

const INTERVAL_MS = toMs(5);
/** A service still learns that an alert has ended for this long after the end. */
const RESOLVE_WITHIN_MS = toMs(DAY);

interface DueCall {
  /** The last call is stored under this key. */
  readonly key: string;
  readonly incident: Incident;
  /** The alerts on its card that the service wants. */
  readonly alerts?: readonly Incident[];
  readonly call: PagerCall;
  readonly lastCall?: LastPagerCall;
  readonly news?: PagerNews;
}

/**
 * Sends alerts to the services under `pagers:`. A service is called once for each alert that it wants, again when that
 * gets worse, is acknowledged, and ends. Each call is stored, so a restart neither repeats nor forgets one.
 */
export class Pagers {
  readonly #parts: PagersParts;
  readonly #stop = new AbortController();
  /** This caches the stored last call for each service and alert. */
  readonly #lastCalls = new Map<string, LastPagerCall | undefined>();
  /** When a service last refused the content of a call. Such calls go last, so that they hold up no other. */
  readonly #refusedAt = new Map<string, number>();
  readonly #failures: PagerFailures;
  #loop: Promise<void> = Promise.resolve();
  #currentPass: Promise<void> = Promise.resolve();

  constructor(parts: PagersParts) {
    this.#parts = parts;
    this.#failures = new PagerFailures(parts);
  }

  /** Called once the process leads. */
  start(): void {
    if (this.#pagers().length > 0) this.#loop = this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
  }

  /** Calls each service for which something is new. Passes run one after the other. */
  pass(): Promise<void> {
    const next = this.#currentPass.catch(() => undefined).then(() => this.#updateAll());
    this.#currentPass = next;
    return next;
  }

  /** The services are called side by side. Each hears first what has ended, then the worst, and then the oldest. */
  async #updateAll(): Promise<void> {
    const { clock, store } = this.#parts;
    const open = await store.incidents({ states: ['open'] });
    const resolved = await store.incidents({ states: ['resolved'], since: clock.now() - RESOLVE_WITHIN_MS });
    const worstFirst = open
      .toReversed()
      .sort((one, other) => severityRank(other.severity) - severityRank(one.severity));
    const incidents = [...resolved.toReversed(), ...worstFirst];
    await Promise.all(this.#pagers().map(([name, pager]) => this.#updatePager(name, pager, incidents)));
  }

  /** Sends a test alert at once, and does not try again. It has no kind and no guest, so those filters do not count. */
  test(incident: Incident): readonly Promise<TestAlertResult>[] {
    const concerned = this.#pagers().filter(([, pager]) => coversClusterAndSeverity(pager, incident));
    return concerned.map(async ([name, pager]) => {
      const place = `pager ${name}`;
      const quietUntil = this.#quietUntil(pager, incident.cluster, incident.severity, this.#parts.clock.now());
      if (quietUntil !== undefined) return { place, quietUntil };
      const alarm = await this.#send(name, pager, { incident, call: { state: 'alerting', round: 0, count: 1 } });
      if (!alarm.isTaken) return { place, failed: alarm.says };
      const end = await this.#send(name, pager, { incident, call: { state: 'ok', round: 0, count: 2 } });
      return { place, answer: alarm.says, note: end.isTaken ? undefined : `its end was not: ${end.says}` };
    });
  }

  #pagers(): readonly (readonly [string, Pager])[] {
    return Object.entries(this.#parts.config.pagers);
  }

  async #run(): Promise<void> {
    const { clock, log } = this.#parts;
    while (!this.#stop.signal.aborted) {
      // If the store does not answer, the journal ends the bot. This loop only tries again.
      await this.pass().catch((error: unknown) => log.warn({ error: String(error) }, 'no pager could be called'));
      await clock.wait(INTERVAL_MS, this.#stop.signal);
    }
  }

  async #updatePager(name: string, pager: Pager, incidents: readonly Incident[]): Promise<void> {
    for (const due of await this.#findDueCalls(name, pager, incidents)) {
      const { key, incident, call, lastCall } = due;
      if (this.#stop.signal.aborted) return;
      // A call without an answer may have arrived, and an alert may end before the service is back. It hears of the end.
      if (!lastCall) await this.#remember(key, { state: 'tried', round: call.round, count: 0 });
      if (this.#failures.mustWait(name)) continue;

      const result = await this.#send(name, pager, due);
      if (result.isTaken) {
        this.#refusedAt.delete(key);
        await this.#remember(key, call);
        await this.#failures.recordSuccess(name);
      } else if (!this.#stop.signal.aborted) {
        if (result.status === 400 || result.status === 413) this.#refusedAt.set(key, this.#parts.clock.now());
        await this.#failures.recordFailure(name, incident, result);
      }
    }
  }

  async #findDueCalls(name: string, pager: Pager, incidents: readonly Incident[]): Promise<DueCall[]> {
    const dueCalls: DueCall[] = [];
    const covered = incidents.filter((one) => this.#mayConcern(pager, one));
    for (const [incident] of Map.groupBy(covered, cardIdOf).values()) {
      const due = incident && (await this.#findDueCall(name, pager, this.#parts.onCardOf?.(incident) ?? [incident]));
      if (due) dueCalls.push(due);
    }
    const refusedAt = ({ key }: DueCall) => this.#refusedAt.get(key) ?? 0;
    return dueCalls.sort((one, other) => refusedAt(one) - refusedAt(other));
  }

  /** A service knows the alerts of one card by the id of the first that it was called for. */
  async #findDueCall(name: string, pager: Pager, onCard: readonly Incident[]): Promise<DueCall | undefined> {
    const { clock, store } = this.#parts;
    const keyOf = ({ id }: Incident) => `paged/${name}/${id}`;
    const covered = onCard.filter((alert) => this.#mayConcern(pager, alert));
    for (const key of covered.map(keyOf))
      if (!this.#lastCalls.has(key)) this.#lastCalls.set(key, parsePagerCall(await store.setting(key)));
    // A service that has heard of an alert hears all the rest of it, also if the tags of its guest change.
    const called = covered.find((alert) => this.#lastCalls.get(keyOf(alert)));
    const alerts = covered
      .filter((alert) => alert === called || this.#passesFilters(pager, alert))
      .map((alert) => alertToPost(alert, sightOf(this.#parts, alert.cluster, [pager])));
    const incident = called ?? alerts.find(({ state }) => state === 'open');
    if (!incident) return undefined;

    const now = clock.now();
    const key = keyOf(incident);
    const lastCall = this.#lastCalls.get(key);
    const call = nextPagerCall(alerts, leastSeverityOf(pager), lastCall, now);
    if (!call) return undefined;
    const news = pagerNewsOf(alerts, leastSeverityOf(pager), now).at(-1);
    const { severity } = (lastCall && news?.escalation) ?? leadOf(alerts, now);
    const isQuiet = (alert: Incident) => {
      // Quiet hours that ended while no bot ran last until monitoring has looked again.
      const times = this.#parts.isStale?.(alert) ? [now, alert.changedAt] : [now];
      return times.some((at) => this.#quietUntil(pager, alert.cluster, severity, at) !== undefined);
    };
    if (call.state === 'alerting' && alerts.filter(({ state }) => state === 'open').every(isQuiet)) return undefined;
    return { key, incident, alerts, call, lastCall, news };
  }

  /** A cluster that was removed or renamed has left the pager's `clusters` too, but its pages must still be resolved. */
  #mayConcern(pager: Pager, incident: Incident): boolean {
    const isOfRemovedCluster = incident.state === 'resolved' && !this.#parts.config.clusters[incident.cluster];
    return isOfRemovedCluster || coversClusterAndSeverity(pager, incident);
  }

  #passesFilters(pager: Pager, incident: Incident): boolean {
    const filters = { ...pager, severity: leastSeverityOf(pager) };
    return whyRouteRejects(filters, incident, (vmid) => this.#parts.marks?.(incident.cluster, vmid)) === undefined;
  }

  /** Only the pager's own quiet hours hold back a page. Those of a channel do not. */
  #quietUntil(pager: Pager, cluster: string, severity: Severity, at: number): number | undefined {
    return routeQuietUntil(pager, severity, this.#parts.config.clusters[cluster]?.zone ?? 'UTC', at);
  }

  async #remember(key: string, call: LastPagerCall): Promise<void> {
    await this.#parts.store.saveSetting(key, serializePagerCall(call));
    this.#lastCalls.set(key, call);
  }

  async #send(name: string, pager: Pager, due: Omit<DueCall, 'key'>): Promise<PagerResult> {
    const { clock, findLink, root = '' } = this.#parts;
    const { incident, alerts = [incident], call, lastCall } = due;
    const replaces = lastCall && call.round > lastCall.round ? lastCall.round : undefined;
    // A change alone is sent only to a service that knows the alert.
    const news = replaces !== undefined && lastCall?.state !== 'tried' ? due.news : undefined;
    const lead = leadOf(alerts, clock.now());
    const card = await this.#parts.card(news?.incident ?? lead, news?.escalation, alerts);
    const page: PagerMessage = {
      ...buildPagerMessage({ pager: name, incident, call, card, root }),
      severity: (news?.incident ?? lead).severity,
      replaces,
      link: await findLink?.(incident.id),
      at: news?.escalation.at ?? incident.openedAt,
    };
    return callPager(pager, page, { signal: this.#stop.signal, now: clock.now() });
  }
}

function coversClusterAndSeverity(pager: Pager, { cluster, severity }: Incident): boolean {
  const coversCluster = pager.clusters.length === 0 || pager.clusters.includes(cluster);
  return coversCluster && hasSeverityAtLeast(severity, leastSeverityOf(pager));
}
