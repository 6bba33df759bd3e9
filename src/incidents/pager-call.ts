import type { Config } from '../config/schema.ts';
import { requestStatus } from '../core/http.ts';
import type { Severity } from '../core/news.ts';
import { truncate, visibleBlock } from '../core/text/untrusted.ts';
import { toMs } from '../core/time-units.ts';

export type Pager = Config['pagers'][string];

/** This is what one call sends to a pager or phone service. */
export interface PagerMessage {
  readonly id: string;
  readonly state: 'alerting' | 'acknowledged' | 'ok';
  /** This is the number of the escalation that last woke somebody, or 0. */
  readonly round: number;
  /** The service still has this earlier round open. */
  readonly replaces?: number;
  readonly title: string;
  readonly message: string;
  readonly severity: Severity;
  readonly cluster: string;
  /** The alert opened or escalated at this time, in epoch milliseconds. */
  readonly at: number;
}

const TIMEOUT_MS = toMs(10);

/** Returns why the page did not arrive, or undefined if the service took it. The URL may hold a key, so it is never named. */
export async function callPager(
  { url, fields }: Pick<Pager, 'url' | 'fields'>,
  page: PagerMessage,
  signal?: AbortSignal,
): Promise<string | undefined> {
  if (!('routing_key' in fields)) return postJson(url, genericPayload(fields, page), signal);
  const problem = await postJson(url, pagerDutyEvent(fields, page), signal);
  if (problem !== undefined || page.replaces === undefined) return problem;
  return postJson(url, pagerDutyEvent(fields, { ...page, state: 'ok', round: page.replaces }), signal);
}

async function postJson(url: string, json: object, signal: AbortSignal | undefined): Promise<string | undefined> {
  const signals = [AbortSignal.timeout(TIMEOUT_MS)];
  if (signal) signals.push(signal);
  try {
    const status = await requestStatus(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(json),
      signal: AbortSignal.any(signals),
    });
    return status < 300 ? undefined : `it answered HTTP ${status}`;
  } catch (error) {
    const { code, name } = error as { code?: string; name?: string };
    if (name === 'TimeoutError') return 'it did not answer within 10 s';
    return `it cannot be reached (${code ?? name ?? 'no reason given'})`;
  }
}

/** Only a new alert has a `priority`: that something is resolved must wake nobody. */
function genericPayload(
  { priority, ...fields }: Pager['fields'],
  { round: _, replaces: __, ...page }: PagerMessage,
): object {
  const payload = { ...page, message: visibleBlock(page.message), at: new Date(page.at).toISOString(), ...fields };
  if (page.state === 'alerting' && priority !== undefined) return { ...payload, priority };
  return payload;
}

const ACTIONS = { alerting: 'trigger', acknowledged: 'acknowledge', ok: 'resolve' } as const;

/**
 * Builds an event of PagerDuty's Events API v2, which other on-call services take as well. A second trigger with the
 * same key wakes nobody there, so each round has its own key.
 */
function pagerDutyEvent(fields: Pager['fields'], page: PagerMessage): object {
  const { id, state, round, title, message, severity, cluster, at } = page;
  const roundSuffix = round === 0 ? '' : `/${round}`;
  return {
    ...fields,
    event_action: ACTIONS[state],
    dedup_key: `bascule/${cluster}/${id}${roundSuffix}`,
    payload: {
      summary: truncate(title, 1024),
      source: cluster,
      severity: severity === 'notice' ? 'info' : severity,
      timestamp: new Date(at).toISOString(),
      custom_details: { message: visibleBlock(message) },
    },
  };
}
