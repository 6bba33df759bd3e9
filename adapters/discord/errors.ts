import { DiscordAPIError, HTTPError, RateLimitError } from 'discord.js';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { Failed, type Failure, failure, plainFailure, type SentState } from '../../src/core/failure.ts';
import { explainConnectionError } from '../../src/core/network/explain.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import {
  discordRefusal,
  INVALID_WEBHOOK_TOKEN,
  MISSING_ACCESS,
  MISSING_PERMISSIONS,
  UNKNOWN_WEBHOOK,
} from './error-codes.ts';

/** Discord's own number of what went wrong, if it answered with one. */
export function discordErrorCode(error: unknown): number | undefined {
  return error instanceof DiscordAPIError && typeof error.code === 'number' ? error.code : undefined;
}

/** After 15 minutes Discord forgets an interaction; its message can then be edited only as the bot's own. */
export function isInteractionExpired(error: unknown): boolean {
  const code = discordErrorCode(error);
  if (code === INVALID_WEBHOOK_TOKEN || code === UNKNOWN_WEBHOOK) return true;
  return error instanceof DiscordAPIError && error.status === 401;
}

/** The bot itself may not do this there; an interaction's own token may. */
export function isMissingPermission(error: unknown): boolean {
  const code = discordErrorCode(error);
  return code === MISSING_ACCESS || code === MISSING_PERMISSIONS;
}

/** Whether another try may work: the request was fine, but Discord or the way to it was broken. */
export function isTransient(error: unknown): boolean {
  if (error instanceof DiscordAPIError)
    return error.status === 429 || discordRefusal(discordErrorCode(error))?.kind === 'unavailable';
  return error instanceof HTTPError || isNetworkError(error) || isTokenForgotten(error);
}

/** Discord, or a proxy, rejects something in the request, and names no cause that we know. */
export const isUnexplainedRefusal = (error: unknown): boolean =>
  error instanceof DiscordAPIError && [400, 403, 413].includes(error.status) && !discordRefusal(Number(error.code));

/** Errors of the connection carry a code, and time-outs a name; what has neither is a mistake of ours. */
function isNetworkError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return networkCode(error) !== error.name || error.name === 'AbortError' || error.name === 'TimeoutError';
}

/** discord.js forgets the token after a 401 and then refuses to send anything. */
function isTokenForgotten(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith('Expected token');
}

/**
 * Turns any error into a failure for people. The cause is left out on purpose: discord.js errors carry the URL of the call, and
 * with it the token of the interaction.
 */
export function failedFromDiscordError(error: unknown, what: string): Failed {
  if (error instanceof Failed) return error;
  if (error instanceof DiscordAPIError) return new Failed(explainApiError(error, what));
  if (error instanceof HTTPError)
    return new Failed(outage(what, `Discord answered ${error.status}`, 'unknown', error.status));
  if (error instanceof RateLimitError) {
    const why = `Discord takes no more of these calls for ${Math.ceil(error.retryAfter / toMs(MINUTE))} min`;
    return new Failed(failure('refused', { what, why, next: 'wait until then', sent: 'refused', status: 429 }));
  }
  const problem = explainConnectionError(error);
  if (problem)
    return new Failed(
      failure('unavailable', { what, why: `Discord was not asked: ${problem.why}`, next: problem.next, sent: 'no' }),
    );
  if (isTransient(error)) {
    return new Failed(outage(what, `Discord could not be reached (${networkCode(error)})`, wasSent(error)));
  }
  const why = `an error in Bascule (${networkCode(error)})`;
  return new Failed(failure('internal', { what, why, next: 'report this with the log', sent: 'unknown' }));
}

function outage(what: string, why: string, sent: SentState, status?: number): Failure {
  return failure('unavailable', {
    what,
    why,
    next: 'try again in a minute; status: https://discordstatus.com',
    sent,
    status,
  });
}

function explainApiError(error: DiscordAPIError, what: string): Failure {
  const listed = discordRefusal(discordErrorCode(error));
  const common = { what, sent: 'refused' as const, status: error.status };
  if (listed) {
    const why = `${listed.why} (Discord: ${error.message}, ${error.code})`;
    return failure(listed.kind, { ...common, why, next: listed.next });
  }
  // A proxy or firewall in front of Discord refuses without a code.
  const text = { ...common, why: `Discord says: ${error.message} (${error.code ?? error.status})` };
  if (isInteractionExpired(error) && error.code !== 0) {
    return failure('refused', { ...text, next: 'ask again: an answer must come within 15 minutes' });
  }
  if (error.status === 401)
    return failure('refused', {
      ...text,
      next: cardText`enter a new bot token: ${asCode('bascule init --replace discord.botToken')}`,
    });
  if (error.status === 429) return failure('unavailable', { ...text, next: 'try again in a minute' });
  return failure('refused', { ...text, next: 'report this with the log' });
}

/** With these codes no connection was ever made; after any other, the call may have reached Discord. */
const NEVER_CONNECTED = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'ENETUNREACH', 'UND_ERR_CONNECT_TIMEOUT']);

function wasSent(error: unknown): SentState {
  return isTokenForgotten(error) || NEVER_CONNECTED.has(networkCode(error)) ? 'no' : 'unknown';
}

/** `ECONNREFUSED`, or the name of the error when it has no code; never its message, which may hold a URL. */
export function networkCode(error: unknown): string {
  if (!(error instanceof Error)) return 'unknown error';
  if ('code' in error && typeof error.code === 'string') return error.code;
  if (error.cause instanceof Error) return networkCode(error.cause);
  return error.name;
}

/** The log gets our explanation of an error and, for a bug of ours, its stack. */
export function errorLogFields(error: unknown, what: string): { reason: string; stack?: string } {
  const { kind, why } = plainFailure(failedFromDiscordError(error, what).failure);
  const isOurBug = kind === 'internal' && error instanceof Error && !(error instanceof Failed);
  if (isOurBug && error.stack) return { reason: why, stack: error.stack };
  return { reason: why };
}
