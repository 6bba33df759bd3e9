import { readFile } from 'node:fs/promises';
import { toMs, toSeconds } from '../core/basics/time-units.ts';
import { outsideConnector } from '../core/network/connectors.ts';
import { describeConnectionError } from '../core/network/explain.ts';
import { type HttpAnswer, HttpClient, type HttpRequest, requestShortAnswer } from '../core/network/http.ts';
import { describeFileError } from '../core/text/file-problem.ts';
import { formatDuration } from '../core/text/format.ts';
import { isUnknownCaCode } from '../core/text/tls-problem.ts';
import { basicLoginOf, describeAnswer, requestedWaitMs, saysFailure } from './pagers/answer.ts';
import type { PagerFormat, PagerMessage, PagerRequest, PagerTarget } from './pagers/services/format.ts';
import { pagerFormatOf } from './pagers/services/index.ts';

export interface PagerResult {
  readonly isTaken: boolean;
  /** What the service answered, or why it did not, as in `it answered HTTP 403 "forbidden"`. It holds no secret. */
  readonly says: string;
  readonly status?: number;
  /** The body of the answer may hold secrets, and is never shown. */
  readonly body?: string;
  /** The service asked not to be called for this long. */
  readonly waitMs?: number;
  /** No known CA has signed the certificate of the service. */
  readonly needsCa?: boolean;
}

interface CallOptions extends Pick<PagerFormat, 'isReceipt'> {
  readonly signal?: AbortSignal;
  readonly now?: number;
}

const TIMEOUT = 10;

/** Sends one message in the format of its service. */
export async function callPager(target: PagerTarget, page: PagerMessage, options?: CallOptions): Promise<PagerResult> {
  const { buildRequests, isReceipt } = pagerFormatOf(target);
  let result: PagerResult | undefined;
  for (const request of buildRequests(target, page)) {
    result = await sendPagerRequest(target, request, { ...options, isReceipt });
    if (!result.isTaken) break;
  }
  if (!result) throw new Error('the format of a pager built no request');
  return result;
}

/** Sends a request with the login and the CA of that service. */
export async function sendPagerRequest(
  target: PagerTarget,
  { method = 'POST', url, json }: PagerRequest,
  options: CallOptions = {},
): Promise<PagerResult> {
  let client: HttpClient | undefined;
  if (target.ca !== undefined) {
    try {
      client = new HttpClient({ connect: outsideConnector({ ca: await readFile(target.ca) }) });
    } catch (error) {
      return { isTaken: false, says: `its CA cannot be read: ${describeFileError(target.ca, error)}` };
    }
  }
  const signals = [AbortSignal.timeout(toMs(TIMEOUT))];
  if (options.signal) signals.push(options.signal);
  const body = json && JSON.stringify(json);
  const request: HttpRequest = { method, headers: headersOf(target), body, signal: AbortSignal.any(signals) };
  try {
    const answer = await (client ? client.send(url, request) : requestShortAnswer(url, request));
    return judgeAnswer(answer, target, options);
  } catch (error) {
    return judgeError(error, target);
  } finally {
    await client?.close();
  }
}

function headersOf({ url, headers }: PagerTarget): Record<string, string> {
  const all: Record<string, string> = { 'content-type': 'application/json' };
  const login = basicLoginOf(new URL(url));
  if (login) all['authorization'] = login;
  for (const [name, value] of Object.entries(headers)) all[name.toLowerCase()] = value;
  return all;
}

function judgeAnswer(
  answer: HttpAnswer,
  target: PagerTarget,
  { isReceipt, now = Date.now() }: CallOptions,
): PagerResult {
  const { status, text: body } = answer;
  let says = `it answered ${describeAnswer(answer, target)}`;
  if (status < 300 && !saysFailure(body)) {
    if (isReceipt?.(body) ?? true) return { isTaken: true, says, status, body };
    says += ', which is not the answer of that service';
  }
  if (status >= 300 && status < 400) says += ', and the bot follows no redirect';
  const waitMs = requestedWaitMs(answer, now);
  if (waitMs !== undefined) says += ` and asks to wait ${formatDuration(Math.ceil(toSeconds(waitMs)))}`;
  return { isTaken: false, says, status, waitMs };
}

const CONNECTION_PROBLEMS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens at its address',
  ENOTFOUND: 'its name is not in the DNS',
  EAI_AGAIN: 'the DNS does not answer',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another name',
};

/** The message of an unknown error is not used, since it may hold the address. */
function judgeError(error: unknown, { ca }: PagerTarget): PagerResult {
  const { code, name } = error as { code?: unknown; name?: string };
  if (name === 'TimeoutError') return { isTaken: false, says: `it did not answer within ${TIMEOUT} s` };
  const reason = typeof code === 'string' ? code : (name ?? 'no reason given');
  // The second code comes from a CA that was made anew under its old name.
  if (ca !== undefined && (isUnknownCaCode(reason) || reason === 'CERT_SIGNATURE_FAILURE'))
    return { isTaken: false, says: `its certificate is not signed by the CA in ${ca} (${reason})` };
  if (isUnknownCaCode(reason)) {
    return { isTaken: false, needsCa: true, says: `no known CA signed its certificate, so it needs ca: (${reason})` };
  }
  const problem = CONNECTION_PROBLEMS[reason] ?? 'it cannot be reached';
  return { isTaken: false, says: describeConnectionError(error) ?? `${problem} (${reason})` };
}
