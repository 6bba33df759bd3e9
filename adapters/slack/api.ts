import { setTimeout as delay } from 'node:timers/promises';
import { webApi } from '@slack/bolt';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { Failed, type Failure, failure } from '../../src/core/failure.ts';
import { explainConnectionError } from '../../src/core/network/explain.ts';
import { slackRefusal } from './error-codes.ts';
import { httpPost } from './http-post.ts';
import { boltLogger, redactedReason, type SlackLog } from './log.ts';
import type { MovedChannels } from './moved-channels.ts';

/**
 * Calls to Slack's Web API that are never repeated blindly: the client of the SDK retries posts after lost answers
 * (two deliveries each) and pauses everything on one 429 (@slack/web-api 8.2), so its retries are off.
 */
export interface SlackApi {
  /** Calls once. Throws {@link Failed}: sent `no`, `refused` or `unknown`; a 429 is `refused` with status 429. */
  call<T extends object>(method: string, args: Args): Promise<T>;
  /** As `once`, but waits out 429s, which are certain not to have been executed, for up to two minutes. */
  callWithRateLimit<T extends object>(method: string, args: Args): Promise<T>;
  /** Rejects the calls that are waiting, and all later ones. */
  stop(): void;
  /** Waits; throws when stopped. */
  wait(ms: number): Promise<void>;
}

type Args = Record<string, unknown>;

const TIMEOUT_MS = 10_000;
const LONGEST_WAIT_MS = toMs(2 * MINUTE);
/** The seconds to wait where Slack names no time. */
const DEFAULT_RETRY_AFTER = 5;

export function slackApi(token: string, apiUrl: string, log: SlackLog, channels?: MovedChannels): SlackApi {
  const client = new webApi.WebClient(token, {
    slackApiUrl: apiUrl,
    retryConfig: { retries: 0 },
    rejectRateLimitedCalls: true,
    allowAbsoluteUrls: false,
    timeout: TIMEOUT_MS,
    maxRequestConcurrency: 50,
    logger: boltLogger(log),
    fetch: fetchWithRetryAfter,
  });
  const stopping = new AbortController();

  const call = async <T extends object>(method: string, args: Args): Promise<T> => {
    if (stopping.signal.aborted) throw stoppedError(method);
    const request = { ...args };
    if (channels && typeof args.channel === 'string') request.channel = channels.current(args.channel);
    try {
      return (await client.apiCall(method, request)) as unknown as T;
    } catch (error) {
      const oldId = request.channel;
      const newId = newChannelOf(error);
      if (channels && typeof oldId === 'string' && newId !== undefined && newId !== oldId) {
        channels.noteMove(oldId, newId);
        if (channels.current(oldId) === newId) return call<T>(method, args);
      }
      throw new Failed(explainError(error, method), { cause: error });
    }
  };
  const wait = async (ms: number) => {
    try {
      await delay(ms, undefined, { signal: stopping.signal });
    } catch (error) {
      throw new Failed(stoppedError('wait').failure, { cause: error });
    }
  };

  return {
    call,
    wait,
    async callWithRateLimit<T extends object>(method: string, args: Args): Promise<T> {
      for (let waitedMs = 0; ; ) {
        try {
          return await call<T>(method, args);
        } catch (error) {
          const pauseMs = retryAfterMs(error);
          if (pauseMs === undefined || waitedMs + pauseMs > LONGEST_WAIT_MS) throw error;
          waitedMs += pauseMs;
          await wait(pauseMs);
        }
      }
    },
    stop: () => stopping.abort(),
  };
}

/** How long Slack wants us to wait, if the error is a rate limit. */
export function retryAfterMs(error: unknown): number | undefined {
  const cause = error instanceof Failed ? error.cause : error;
  if (cause instanceof webApi.WebAPIRateLimitedError) return toMs(Math.max(cause.retryAfter, 1));
  // Slack also says it in an answer 200, without a time.
  if (/^rate_?limited$/.test(slackErrorCode(cause) ?? '')) return toMs(DEFAULT_RETRY_AFTER);
  return undefined;
}

/** The new id of a channel, where a refusal names it. */
function newChannelOf(error: unknown): string | undefined {
  if (!(error instanceof webApi.WebAPIPlatformError)) return undefined;
  const { new_channel_id: id } = error.data as { readonly new_channel_id?: unknown };
  if (typeof id !== 'string' || !/^[CG][A-Z0-9]{2,}$/.test(id)) return undefined;
  return id;
}

/** Slack's error code, such as `not_in_channel`. */
export function slackErrorCode(error: unknown): string | undefined {
  const cause = error instanceof Failed ? error.cause : error;
  return cause instanceof webApi.WebAPIPlatformError ? cause.data.error : undefined;
}

/** The SDK takes a 429 without a usable Retry-After for an unknown failure; it gets one here. */
const fetchWithRetryAfter: webApi.FetchFunction = async (url, { body, ...init } = {}) => {
  if (typeof body === 'object') throw new Error('a file goes to its upload address, not to the Web API');
  const response = await httpPost(url, { ...init, body });
  if (response.status !== 429 || /^\d+$/.test(response.headers.get('retry-after') ?? '')) return response;
  const get = (name: string) => (name === 'retry-after' ? `${DEFAULT_RETRY_AFTER}` : response.headers.get(name));
  return { ...response, headers: { ...response.headers, get } };
};

const stoppedError = (method: string) =>
  new Failed(
    failure('unavailable', {
      what: `Slack was not asked: ${method}`,
      why: 'the connection to Slack was stopped',
      next: 'start it again',
      sent: 'no',
    }),
  );

/** With these codes no connection was ever made, so nothing was sent. */
const NEVER_CONNECTED = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ENETUNREACH',
  'EHOSTUNREACH',
  'UND_ERR_CONNECT_TIMEOUT',
]);

function explainError(error: unknown, method: string): Failure {
  const what = `Slack refused ${method}`;
  if (error instanceof webApi.WebAPIRateLimitedError)
    return failure('unavailable', {
      what,
      why: `too many requests: Slack asks to wait ${error.retryAfter} s`,
      next: 'try again later',
      sent: 'refused',
      status: 429,
    });
  if (error instanceof webApi.WebAPIPlatformError && /^[a-z0-9_]{1,80}$/.test(error.data.error)) {
    const code = error.data.error;
    const messages = error.data.response_metadata?.messages?.join('; ') ?? '';
    const { kind = 'refused', why, next = 'check the log of the bot', mayHaveWorked } = slackRefusal(code) ?? {};
    let reason = `Slack says ${code}`;
    if (why) reason = `${why} (${reason})`;
    if (messages) reason += `: ${messages.slice(0, 300)}`;
    return failure(kind, {
      what,
      why: reason,
      next,
      sent: mayHaveWorked ? 'unknown' : 'refused',
    });
  }
  if (error instanceof webApi.WebAPIHTTPError)
    return failure('unavailable', {
      what,
      why: `Slack answered HTTP ${error.statusCode}`,
      next: 'try again later',
      sent: error.statusCode < 500 ? 'refused' : 'unknown',
      status: error.statusCode,
    });
  const problem = explainConnectionError(error);
  if (problem)
    return failure('unavailable', { what, why: `Slack was not asked: ${problem.why}`, next: problem.next, sent: 'no' });
  const next = 'check the network between the bot and Slack';
  if (NEVER_CONNECTED.has(networkCodeOf(error)))
    return failure('unavailable', { what, why: `Slack cannot be reached (${networkCodeOf(error)})`, next, sent: 'no' });
  return failure('unavailable', {
    what,
    why: `the answer of Slack was lost (${redactedReason(error)})`,
    next,
    sent: 'unknown',
  });
}

/** The system's code at the bottom of a chain of causes; empty where there is none. */
function networkCodeOf(error: unknown): string {
  if (!(error instanceof Error)) return '';
  const { code } = error as NodeJS.ErrnoException;
  // The code of a timeout is a number.
  if (typeof code === 'string' && !code.startsWith('slack_')) return code;
  if (error instanceof AggregateError) return networkCodeOf(error.errors[0]);
  if (error instanceof webApi.WebAPIRequestError) return networkCodeOf(error.original);
  return networkCodeOf(error.cause);
}
