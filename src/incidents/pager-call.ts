import type { Config } from '../config/schema.ts';
import { requestStatus } from '../core/http.ts';
import type { Severity } from '../core/news.ts';
import { cut, visibleBlock } from '../core/text/untrusted.ts';

export type Pager = Config['pagers'][string];

/** One call of a pager or phone service. */
export interface Page {
  readonly id: string;
  readonly state: 'alerting' | 'acknowledged' | 'ok';
  /** The number of the escalation that last woke somebody, or 0. */
  readonly round: number;
  /** The round that the service still has open. */
  readonly replaces?: number;
  readonly title: string;
  readonly message: string;
  readonly severity: Severity;
  readonly cluster: string;
  /** Epoch milliseconds. */
  readonly at: number;
}

const TIMEOUT = 10_000;

/** Why it did not arrive; undefined: the service took it. The address may hold a key, so it is never named. */
export async function callPager(
  { url, fields }: Pick<Pager, 'url' | 'fields'>,
  page: Page,
  signal?: AbortSignal,
): Promise<string | undefined> {
  if (!('routing_key' in fields)) return post(url, plain(fields, page), signal);
  const failed = await post(url, pagerDuty(fields, page), signal);
  if (failed !== undefined || page.replaces === undefined) return failed;
  return post(url, pagerDuty(fields, { ...page, state: 'ok', round: page.replaces }), signal);
}

async function post(url: string, json: object, signal: AbortSignal | undefined): Promise<string | undefined> {
  const ends = [AbortSignal.timeout(TIMEOUT), ...(signal ? [signal] : [])];
  try {
    const status = await requestStatus(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(json),
      signal: AbortSignal.any(ends),
    });
    return status < 300 ? undefined : `it answered HTTP ${status}`;
  } catch (error) {
    const { code, name } = error as { code?: string; name?: string };
    return name === 'TimeoutError'
      ? 'it did not answer within 10 s'
      : `it cannot be reached (${code ?? name ?? 'no reason given'})`;
  }
}

/** Only a new alert has a `priority`: that something is over must wake nobody. */
function plain({ priority, ...fields }: Pager['fields'], { round: _, replaces: __, ...page }: Page): object {
  const loud = page.state === 'alerting' && priority !== undefined ? { priority } : {};
  return { ...page, message: visibleBlock(page.message), at: new Date(page.at).toISOString(), ...fields, ...loud };
}

const ACTIONS = { alerting: 'trigger', acknowledged: 'acknowledge', ok: 'resolve' } as const;

/**
 * An event of PagerDuty's Events API v2, which other on-call services take as well. A second trigger with the
 * same key wakes nobody there, so each round has its own.
 */
function pagerDuty(fields: Pager['fields'], { id, state, round, title, message, severity, cluster, at }: Page): object {
  return {
    ...fields,
    event_action: ACTIONS[state],
    dedup_key: `bascule/${cluster}/${id}${round === 0 ? '' : `/${round}`}`,
    payload: {
      summary: cut(title, 1024),
      source: cluster,
      severity: severity === 'notice' ? 'info' : severity,
      timestamp: new Date(at).toISOString(),
      custom_details: { message: visibleBlock(message) },
    },
  };
}
