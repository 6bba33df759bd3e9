import type { Config } from '../config/schema.ts';
import type { Card } from '../core/card.ts';
import type { Clock } from '../core/clock.ts';
import type { Escalation, Incident, TestSent } from '../core/incident.ts';
import type { Log } from '../core/log.ts';
import type { Store } from '../core/store.ts';
import { wordsOf } from '../core/text/said.ts';
import { withRoot } from '../messages/command-prefix.ts';
import type { Notices } from '../messages/notices.ts';
import { isAnswered, lastEscalation } from './escalation.ts';
import { atLeast } from './kinds.ts';
import { callPager, type Page, type Pager } from './pager-call.ts';

export interface PagersParts {
  readonly config: Pick<Config, 'pagers'>;
  readonly store: Pick<Store, 'incidents' | 'setting' | 'saveSetting'>;
  readonly notices: Pick<Notices, 'post'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly card: (incident: Incident, escalation?: Escalation) => Promise<Card>;
}

const EVERY = 5000;
/** Until the next try after a failure; it doubles. */
const FIRST_WAIT = 5000;
const LONGEST_WAIT = 60_000;
/** From this failure in a row on, people hear of it where alerts go. */
const WORTH_A_NOTICE = 3;
/** How long after its end a service still hears that an alert is over. */
const LATE = 24 * 3_600_000;

/**
 * Wakes somebody: a service hears of each critical alert once, again when something critical is added to it, when it is
 * acknowledged, and when it is over. What it has heard is in the store, so a restart neither repeats nor forgets a call.
 */
export class Pagers {
  readonly #parts: PagersParts;
  readonly #stop = new AbortController();
  /** By service and alert: what it has heard. */
  readonly #heard = new Map<string, Call | undefined>();
  /** By service: failures in a row, and when to try again. */
  readonly #failing = new Map<string, { readonly times: number; readonly next: number; readonly notice?: string }>();
  #loop: Promise<void> = Promise.resolve();
  #passing: Promise<void> = Promise.resolve();

  constructor(parts: PagersParts) {
    this.#parts = parts;
  }

  /** Once this process leads. */
  start(): void {
    if (this.#all().length > 0) this.#loop = this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
  }

  /** Calls whom something is new for, one pass after the other. */
  pass(): Promise<void> {
    const next = this.#passing.catch(() => undefined).then(() => this.#pass());
    this.#passing = next;
    return next;
  }

  /** A slow service holds up no other. */
  async #pass(): Promise<void> {
    const { clock, store } = this.#parts;
    const open = await store.incidents({ states: ['open'], limit: 5000 });
    const over = await store.incidents({ states: ['resolved'], since: clock.now() - LATE });
    await Promise.all(this.#all().map(([name, pager]) => this.#tell(name, pager, [...over, ...open])));
  }

  /** A test alert, at once and only once. */
  test(incident: Incident | undefined): readonly Promise<TestSent>[] {
    if (!incident) return [];
    const concerned = this.#all().filter(([, { severity }]) => atLeast(incident.severity, severity));
    return concerned.map(async ([name, pager]) => {
      const page = await this.#page(incident, { state: 'alerting', round: 0 });
      const failed = await callPager(pager, page, this.#stop.signal);
      if (failed === undefined) await callPager(pager, { ...page, state: 'ok' }, this.#stop.signal);
      return { place: `pager ${name}`, failed };
    });
  }

  #all(): readonly (readonly [string, Pager])[] {
    return Object.entries(this.#parts.config.pagers);
  }

  async #run(): Promise<void> {
    const { clock, log } = this.#parts;
    while (!this.#stop.signal.aborted) {
      // A store that does not answer ends the bot by its journal; here it is only tried again.
      await this.pass().catch((error: unknown) => log.warn({ error: String(error) }, 'no pager could be called'));
      await clock.wait(EVERY, this.#stop.signal);
    }
  }

  async #tell(name: string, pager: Pager, incidents: readonly Incident[]): Promise<void> {
    const { clock, store } = this.#parts;
    for (const incident of incidents) {
      if (!atLeast(incident.severity, pager.severity)) continue;
      const key = `paged/${name}/${incident.id}`;
      if (!this.#heard.has(key)) this.#heard.set(key, readCall(await store.setting(key)));
      const heard = this.#heard.get(key);
      const escalation = lastEscalation(incident, pager.severity, clock.now());
      const call = nextCall(incident, escalation, heard, clock.now());
      if (!call) continue;
      if ((this.#failing.get(name)?.next ?? 0) > clock.now() || this.#stop.signal.aborted) return;
      const isChange = heard !== undefined && call.round > heard.round;
      const page = await this.#page(incident, call, isChange ? escalation : undefined);
      const failed = await callPager(
        pager,
        { ...page, ...(isChange ? { replaces: heard.round } : {}) },
        this.#stop.signal,
      );
      if (failed !== undefined) return this.#fails(name, incident.cluster, failed);
      await store.saveSetting(key, writeCall(call));
      this.#heard.set(key, call);
      await this.#works(name, incident.cluster);
    }
  }

  async #page(incident: Incident, call: Call, escalation?: Escalation): Promise<Page> {
    const { id, severity, cluster, openedAt } = incident;
    const { title, lines = [] } = await this.#parts.card(incident, escalation);
    const message = withRoot(lines.map(wordsOf).join('\n'), '');
    return { id, ...call, title: withRoot(title, ''), message, severity, cluster, at: escalation?.at ?? openedAt };
  }

  async #fails(name: string, cluster: string, why: string): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const { clock, log, notices } = this.#parts;
    const before = this.#failing.get(name);
    const times = (before?.times ?? 0) + 1;
    const next = clock.now() + Math.min(FIRST_WAIT * 2 ** (times - 1), LONGEST_WAIT);
    const notice = before?.notice ?? (times >= WORTH_A_NOTICE ? `pager/${name}/${clock.now()}` : undefined);
    this.#failing.set(name, { times, next, ...(notice === undefined ? {} : { notice }) });
    log.warn({ pager: name, why }, 'the pager was not reached; it is called again');
    if (notice === undefined || before?.notice !== undefined) return;
    const lines = [
      `A critical alert may wake nobody: ${why}.`,
      `Next: call whoever is on duty yourself, then check pagers.${name} in the config`,
    ];
    await notices.post(cluster, { key: notice, card: { title: `Pager NOT reached: ${name}`, tone: 'bad', lines } });
  }

  async #works(name: string, cluster: string): Promise<void> {
    const { notice } = this.#failing.get(name) ?? {};
    this.#failing.delete(name);
    if (notice === undefined) return;
    const card: Card = { title: `Resolved: pager ${name} is reached again`, tone: 'good' };
    await this.#parts.notices.post(cluster, { key: notice, card });
  }
}

/** What a service was last told of an alert. */
type Call = Pick<Page, 'state' | 'round'>;

/** In the store it is `alerting`, and after an escalation `alerting/2`. */
const writeCall = ({ state, round }: Call): string => (round === 0 ? state : `${state}/${round}`);

function readCall(stored: string | undefined): Call | undefined {
  if (stored === undefined) return undefined;
  const [state, round = '0'] = stored.split('/');
  return { state: state as Call['state'], round: Number(round) };
}

/** It is undefined where the service knows all, or the alert is silenced or snoozed. */
function nextCall(
  incident: Incident,
  escalation: Escalation | undefined,
  heard: Call | undefined,
  now: number,
): Call | undefined {
  const tell = (state: Call['state']) => (heard && heard.state !== state ? { state, round: heard.round } : undefined);
  if (incident.state === 'resolved') return tell('ok');
  if (isAnswered(incident, escalation, now)) return incident.acknowledged ? tell('acknowledged') : undefined;
  if (incident.held !== undefined) return undefined;
  const round = escalation?.number ?? 0;
  return !heard || round > heard.round ? { state: 'alerting', round } : tell('alerting');
}
