import type { Incident } from '../../core/alerts/incident.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import type { Card } from '../../core/chat/card.ts';
import { type Clock, hasElapsed } from '../../core/clock.ts';
import type { Log } from '../../core/log.ts';
import type { Notices } from '../../messages/notices.ts';
import type { PagerResult } from '../pager-call.ts';

interface FailuresParts {
  readonly notices: Pick<Notices, 'post'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly isUndelivered?: (incident: Incident) => Promise<boolean>;
}

/** The wait after a failed call begins with this, and doubles. */
const FIRST_RETRY_MS = toMs(5);
const LONGEST_RETRY_MS = toMs(MINUTE);
/** After this many failures in a row, a notice is posted where alerts go. */
const FAILURES_UNTIL_NOTICE = 3;

interface FailureStreak {
  readonly count: number;
  readonly pause: { readonly since: number; readonly ms: number };
  /** Set once a notice about the failures was posted. */
  readonly notice?: { readonly cluster: string; readonly key: string };
}

/** Decides when a failed call to a pager is retried, and reports the failures in the alerts channel. */
export class PagerFailures {
  readonly #parts: FailuresParts;
  /** The key is the name of the service. */
  readonly #streaks = new Map<string, FailureStreak>();

  constructor(parts: FailuresParts) {
    this.#parts = parts;
  }

  mustWait(name: string): boolean {
    const pause = this.#streaks.get(name)?.pause;
    return pause !== undefined && !hasElapsed(pause.ms, pause.since, this.#parts.clock.now());
  }

  async recordFailure(name: string, incident: Incident, { says, status, waitMs = 0 }: PagerResult): Promise<void> {
    const { clock, log, notices } = this.#parts;
    const { cluster, severity } = incident;
    const before = this.#streaks.get(name);
    const count = (before?.count ?? 0) + 1;
    const ms = Math.max(waitMs, Math.min(FIRST_RETRY_MS * 2 ** (count - 1), LONGEST_RETRY_MS));
    const pause = { since: clock.now(), ms };
    this.#streaks.set(name, { ...before, count, pause });
    log.warn({ pager: name, why: says }, 'the pager was not reached; it is called again');
    // People must not wait for the third failure of a service that wants to be left alone for long.
    const isWorthNotice = count >= FAILURES_UNTIL_NOTICE || waitMs > LONGEST_RETRY_MS;
    if (!isWorthNotice || before?.notice) return;
    // While the chat is out of reach too, the notice would only arrive when it is no longer true.
    if (status === undefined && (await this.#parts.isUndelivered?.(incident))) return;

    const key = `pager/${name}/${clock.now()}`;
    this.#streaks.set(name, { count, pause, notice: { cluster, key } });
    const check = `check pagers.${name} in the config`;
    const lines =
      severity === 'critical'
        ? [`A critical alert may wake nobody: ${says}.`, `Next: call whoever is on duty yourself, then ${check}`]
        : [`Alerts do not arrive there: ${says}.`, `Next: ${check}`];
    await notices.post(cluster, { key, card: { title: `Pager NOT reached: ${name}`, tone: 'bad', lines } });
  }

  async recordSuccess(name: string): Promise<void> {
    const notice = this.#streaks.get(name)?.notice;
    this.#streaks.delete(name);
    if (!notice) return;
    const card: Card = { title: `Resolved: pager ${name} is reached again`, tone: 'good' };
    await this.#parts.notices.post(notice.cluster, { key: notice.key, card });
  }
}
