import type { Config } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Clock } from '../core/clock.ts';
import type { Escalation, Incident, TestAlertResult } from '../core/incident.ts';
import type { Log } from '../core/log.ts';
import type { Store } from '../core/store.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { DAY, MINUTE, toMs } from '../core/time-units.ts';
import { withRoot } from '../messages/command-prefix.ts';
import type { Notices } from '../messages/notices.ts';
import { isEscalationAnswered, lastDueEscalation } from './escalation.ts';
import { hasSeverityAtLeast } from './kinds.ts';
import { callPager, type Pager, type PagerMessage } from './pager-call.ts';

export interface PagersParts {
  readonly config: Pick<Config, 'pagers'>;
  readonly store: Pick<Store, 'incidents' | 'setting' | 'saveSetting'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly card: (incident: Incident, escalation?: Escalation) => Promise<Card>;
}

const INTERVAL_MS = toMs(5);
/** The wait after a failed call begins with this, and doubles. */
const FIRST_RETRY_MS = toMs(5);
const LONGEST_RETRY_MS = toMs(MINUTE);
/** After this many failures in a row, a notice is posted where alerts go. */
const FAILURES_UNTIL_NOTICE = 3;
/** A service still learns that an alert has ended for this long after the end. */
const RESOLVE_WITHIN_MS = toMs(DAY);

interface FailureStreak {
  readonly count: number;
  readonly retryAt: number;
  /** The key is set once a notice about the failures was posted. */
  readonly noticeKey?: string;
}

/**
 * Pagers wake somebody. A service is called once for each critical alert, again when something critical is added to it,
 * when it is acknowledged, and when it ends. Each call is stored, so a restart neither repeats nor forgets one.
 */
export class Pagers {
  readonly #parts: PagersParts;
  readonly #stop = new AbortController();
  /** This caches the stored last call for each service and alert. */
  readonly #lastCalls = new Map<string, Call | undefined>();
  /** The key is the name of the service. */
  readonly #failing = new Map<string, FailureStreak>();
  #loop: Promise<void> = Promise.resolve();
  #currentPass: Promise<void> = Promise.resolve();

  constructor(parts: PagersParts) {
    this.#parts = parts;
  }

  /** This is called once the process leads. */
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

  /** A slow service holds up no other. */
  async #updateAll(): Promise<void> {
    const { clock, store } = this.#parts;
    const open = await store.incidents({ states: ['open'], limit: 5000 });
    const resolved = await store.incidents({ states: ['resolved'], since: clock.now() - RESOLVE_WITHIN_MS });
    await Promise.all(this.#pagers().map(([name, pager]) => this.#updatePager(name, pager, [...resolved, ...open])));
  }

  /** Sends a test alert at once, and does not try again. */
  test(incident: Incident | undefined): readonly Promise<TestAlertResult>[] {
    if (!incident) return [];
    const concerned = this.#pagers().filter(([, { severity }]) => hasSeverityAtLeast(incident.severity, severity));
    return concerned.map(async ([name, pager]) => {
      const page = await this.#buildPage(incident, { state: 'alerting', round: 0 });
      const failed = await callPager(pager, page, this.#stop.signal);
      if (failed === undefined) await callPager(pager, { ...page, state: 'ok' }, this.#stop.signal);
      return { place: `pager ${name}`, failed };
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
    const { clock, store } = this.#parts;
    for (const incident of incidents) {
      if (!hasSeverityAtLeast(incident.severity, pager.severity)) continue;
      const key = `paged/${name}/${incident.id}`;
      if (!this.#lastCalls.has(key)) this.#lastCalls.set(key, parseCall(await store.setting(key)));
      const lastCall = this.#lastCalls.get(key);
      const escalation = lastDueEscalation(incident, pager.severity, clock.now());
      const call = nextCall(incident, escalation, lastCall, clock.now());
      if (!call) continue;
      if ((this.#failing.get(name)?.retryAt ?? 0) > clock.now() || this.#stop.signal.aborted) return;

      let page: PagerMessage;
      if (lastCall && call.round > lastCall.round) {
        page = { ...(await this.#buildPage(incident, call, escalation)), replaces: lastCall.round };
      } else {
        page = await this.#buildPage(incident, call);
      }
      const problem = await callPager(pager, page, this.#stop.signal);
      if (problem !== undefined) return this.#recordFailure(name, incident.cluster, problem);
      await store.saveSetting(key, serializeCall(call));
      this.#lastCalls.set(key, call);
      await this.#recordSuccess(name, incident.cluster);
    }
  }

  async #buildPage(incident: Incident, call: Call, escalation?: Escalation): Promise<PagerMessage> {
    const { id, severity, cluster, openedAt } = incident;
    const { title, lines = [] } = await this.#parts.card(incident, escalation);
    const message = withRoot(lines.map(cardTextAsString).join('\n'), '');
    return { id, ...call, title: withRoot(title, ''), message, severity, cluster, at: escalation?.at ?? openedAt };
  }

  async #recordFailure(name: string, cluster: string, why: string): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const { clock, log, notices } = this.#parts;
    const before = this.#failing.get(name);
    const count = (before?.count ?? 0) + 1;
    const retryAt = clock.now() + Math.min(FIRST_RETRY_MS * 2 ** (count - 1), LONGEST_RETRY_MS);
    this.#failing.set(name, { ...before, count, retryAt });
    log.warn({ pager: name, why }, 'the pager was not reached; it is called again');
    if (count < FAILURES_UNTIL_NOTICE || before?.noticeKey !== undefined) return;

    const noticeKey = `pager/${name}/${clock.now()}`;
    this.#failing.set(name, { count, retryAt, noticeKey });
    const lines = [
      `A critical alert may wake nobody: ${why}.`,
      `Next: call whoever is on duty yourself, then check pagers.${name} in the config`,
    ];
    await notices.post(cluster, { key: noticeKey, card: { title: `Pager NOT reached: ${name}`, tone: 'bad', lines } });
  }

  async #recordSuccess(name: string, cluster: string): Promise<void> {
    const noticeKey = this.#failing.get(name)?.noticeKey;
    this.#failing.delete(name);
    if (noticeKey === undefined) return;
    const card: Card = { title: `Resolved: pager ${name} is reached again`, tone: 'good' };
    await this.#parts.notices.post(cluster, { key: noticeKey, card });
  }
}

/** This is what a service learns about an alert from one call. */
type Call = Pick<PagerMessage, 'state' | 'round'>;

/** In the store a call is `alerting`, and after an escalation `alerting/2`. */
const serializeCall = ({ state, round }: Call): string => (round === 0 ? state : `${state}/${round}`);

function parseCall(stored: string | undefined): Call | undefined {
  if (stored === undefined) return undefined;
  const [state, round = '0'] = stored.split('/');
  return { state: state as Call['state'], round: Number(round) };
}

/** Returns undefined where the service is up to date, or the alert is silenced or snoozed. */
function nextCall(
  incident: Incident,
  escalation: Escalation | undefined,
  lastCall: Call | undefined,
  now: number,
): Call | undefined {
  if (incident.state === 'resolved') return stateChange(lastCall, 'ok');
  if (isEscalationAnswered(incident, escalation, now)) {
    return incident.acknowledged ? stateChange(lastCall, 'acknowledged') : undefined;
  }
  if (incident.held !== undefined) return undefined;
  const round = escalation?.number ?? 0;
  if (!lastCall || round > lastCall.round) return { state: 'alerting', round };
  return stateChange(lastCall, 'alerting');
}

function stateChange(lastCall: Call | undefined, state: Call['state']): Call | undefined {
  if (!lastCall || lastCall.state === state) return undefined;
  return { state, round: lastCall.round };
}
