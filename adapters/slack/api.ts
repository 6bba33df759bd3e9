import { setTimeout as delay } from 'node:timers/promises';
import { webApi } from '@slack/bolt';
import { Failed, type Failure, failure } from '../../src/core/failure.ts';
import { tlsProblem } from '../../src/core/text/tls-problem.ts';
import { httpPost } from './http-post.ts';
import { boltLogger, type Log, reasonOf } from './log.ts';
import type { MovedChannels } from './moved-channels.ts';
import { refusal } from './refusals.ts';

/**
 * Calls to Slack's Web API that are never repeated blindly: the client of the SDK retries posts after lost answers
 * (two deliveries each) and pauses everything on one 429 (@slack/web-api 8.2), so its retries are off.
 */
export interface SlackApi {
  /** Calls once. Throws {@link Failed}: sent `no`, `refused` or `unknown`; a 429 is `refused` with status 429. */
  once<T extends object>(method: string, args: Args): Promise<T>;
  /** As `once`, but waits out 429s, which are certain not to have been executed, for up to two minutes. */
  patient<T extends object>(method: string, args: Args): Promise<T>;
  /** Rejects what waits and what comes later. */
  stop(): void;
  /** Waits; throws when stopped. */
  wait(ms: number): Promise<void>;
}

type Args = Record<string, unknown>;

const TIMEOUT_MS = 10_000;
const PATIENCE_MS = 120_000;
/** Where Slack names no time to wait. */
const UNTIMED_PAUSE_S = 5;

export function slackApi(token: string, apiUrl: string, log: Log, channels?: MovedChannels): SlackApi {
  const client = new webApi.WebClient(token, {
    slackApiUrl: apiUrl,
    retryConfig: { retries: 0 },
    rejectRateLimitedCalls: true,
    allowAbsoluteUrls: false,
    timeout: TIMEOUT_MS,
    maxRequestConcurrency: 50,
    logger: boltLogger(log),
    fetch: fetchWithWait,
  });
  const end = new AbortController();

  const once = async <T extends object>(method: string, args: Args): Promise<T> => {
    if (end.signal.aborted) throw stopped(method);
    const { channel } = args;
    const there = typeof channel === 'string' ? (channels?.current(channel) ?? channel) : undefined;
    try {
      return (await client.apiCall(method, there === undefined ? args : { ...args, channel: there })) as unknown as T;
    } catch (error) {
      const next = newChannelOf(error);
      if (there !== undefined && next !== undefined && next !== there && channels) {
        channels.moved(there, next);
        if (channels.current(there) === next) return once<T>(method, args);
      }
      throw new Failed(failureOf(error, method), { cause: error });
    }
  };
  const wait = async (ms: number) => {
    try {
      await delay(ms, undefined, { signal: end.signal });
    } catch (error) {
      throw new Failed(stopped('wait').failure, { cause: error });
    }
  };

  return {
    once,
    wait,
    async patient<T extends object>(method: string, args: Args): Promise<T> {
      for (let waited = 0; ; ) {
        try {
          return await once<T>(method, args);
        } catch (error) {
          const pause = retryAfterMs(error);
          if (pause === undefined || waited + pause > PATIENCE_MS) throw error;
          waited += pause;
          await wait(pause);
        }
      }
    },
    stop: () => end.abort(),
  };
}

/** How long Slack wants us to wait, milliseconds, if that is what the error says. */
export function retryAfterMs(error: unknown): number | undefined {
  const cause = error instanceof Failed ? error.cause : error;
  if (cause instanceof webApi.WebAPIRateLimitedError) return Math.max(cause.retryAfter, 1) * 1000;
  // Slack also says it in an answer 200, without a time.
  return /^rate_?limited$/.test(refusalOf(cause) ?? '') ? UNTIMED_PAUSE_S * 1000 : undefined;
}

/** The new id of a channel, where a refusal names it. */
function newChannelOf(error: unknown): string | undefined {
  if (!(error instanceof webApi.WebAPIPlatformError)) return undefined;
  const { new_channel_id: id } = error.data as { readonly new_channel_id?: unknown };
  return typeof id === 'string' && /^[CG][A-Z0-9]{2,}$/.test(id) ? id : undefined;
}

/** Slack's own word for a refusal, such as `not_in_channel`. */
export function refusalOf(error: unknown): string | undefined {
  const cause = error instanceof Failed ? error.cause : error;
  return cause instanceof webApi.WebAPIPlatformError ? cause.data.error : undefined;
}

/** The SDK takes a 429 without a usable Retry-After for an unknown failure; it gets one here. */
const fetchWithWait: webApi.FetchFunction = async (url, { body, ...init } = {}) => {
  if (typeof body === 'object') throw new Error('a file goes to its upload address, not to the Web API');
  const response = await httpPost(url, { ...init, body });
  if (response.status !== 429 || /^\d+$/.test(response.headers.get('retry-after') ?? '')) return response;
  const get = (name: string) => (name === 'retry-after' ? `${UNTIMED_PAUSE_S}` : response.headers.get(name));
  return { ...response, headers: { ...response.headers, get } };
};

const stopped = (method: string) =>
  new Failed(
    failure('unavailable', {
      what: `Slack was not asked: ${method}`,
      why: 'the connection to Slack was stopped',
      next: 'start it again',
      sent: 'no',
    }),
  );

/** Codes of a connection that never came to be, so that nothing was sent. */
const UNSENT = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'ENETUNREACH',
  'EHOSTUNREACH',
  'UND_ERR_CONNECT_TIMEOUT',
]);
function failureOf(error: unknown, method: string): Failure {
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
    const word = error.data.error;
    const messages = error.data.response_metadata?.messages?.join('; ') ?? '';
    const { kind = 'refused', why, next = 'check the log of the bot', unsure } = refusal(word) ?? {};
    return failure(kind, {
      what,
      why: `${why ? `${why} (Slack says ${word})` : `Slack says ${word}`}${messages && `: ${messages.slice(0, 300)}`}`,
      next,
      sent: unsure ? 'unknown' : 'refused',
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
  const tls = tlsProblem(codeOf(error));
  if (tls) return failure('unavailable', { what, why: `Slack was not asked: ${tls.why}`, next: tls.next, sent: 'no' });
  const unsent = UNSENT.has(codeOf(error));
  return failure('unavailable', {
    what,
    why: unsent ? `Slack cannot be reached (${codeOf(error)})` : `the answer of Slack was lost (${reasonOf(error)})`,
    next: 'check the network between the bot and Slack',
    sent: unsent ? 'no' : 'unknown',
  });
}

/** The system's code at the bottom of a chain of causes. */
function codeOf(error: unknown): string {
  for (let at = error; at instanceof Error; at = at instanceof webApi.WebAPIRequestError ? at.original : at.cause) {
    const { code } = at as NodeJS.ErrnoException;
    if (code && !code.startsWith('slack_')) return code;
    if (at instanceof AggregateError) return codeOf(at.errors[0]);
  }
  return '';
}
