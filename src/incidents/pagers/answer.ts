import { isPublicPagerField } from '../../config/schema-pagers.ts';
import { asText, parseJson } from '../../core/basics/json.ts';
import { HOUR, toMs } from '../../core/basics/time-units.ts';
import type { HttpAnswer } from '../../core/network/http.ts';
import { truncate, visibleLine } from '../../core/text/untrusted.ts';
import type { PagerTarget } from './services/format.ts';
import { isWebPage } from './services/text.ts';

/** Reads what a service answered. Its words are untrusted, and may repeat the address or the login. */

type JsonObject = Readonly<Record<string, unknown>>;

const MAX_WORDS_LENGTH = 200;
/** A service that asks for a longer wait is tried again after this, since somebody may have to be woken. */
const LONGEST_WAIT_MS = toMs(HOUR);

const asObject = (value: unknown): JsonObject => (typeof value === 'object' && value !== null ? { ...value } : {});

/** Many services answer with plain text, or with nothing. */
const parseObject = (text: string): JsonObject => asObject(parseJson(text));

/** Whether the body says that the call failed, whatever its status. */
export function saysFailure(body: string): boolean {
  const { ok, success, status, errcode, error } = parseObject(body);
  if (ok === true || success === true) return false;
  const hasError = typeof error === 'string' ? !/^(|none|ok|0)$/i.test(error) : 'message' in asObject(error);
  return ok === false || success === false || hasError || Boolean(errcode) || /^(error|fail)/i.test(asText(status));
}

/** Returns the status and the service's own words: `HTTP 403 "forbidden"`. */
export function describeAnswer({ status, text }: HttpAnswer, target: PagerTarget): string {
  const words = maskPagerSecrets(wordsOf(text, status), target).replace(/\s+/g, ' ').trim();
  if (words === '') return `HTTP ${status}`;
  return `HTTP ${status} "${truncate(visibleLine(words), MAX_WORDS_LENGTH)}"`;
}

function wordsOf(text: string, status: number): string {
  if (isWebPage(text)) return /<title>([^<]*)/i.exec(text)?.[1] ?? 'a web page';
  const json = parseObject(text);
  const { error, errors, errcode, errorDescription, description, message } = json;
  // A receipt repeats the whole message, of which only the id is news.
  const receipt = json['event_id'] ?? asObject(json['result'])['message_id'] ?? json['id'];
  if (status < 300 && receipt !== undefined && !saysFailure(text)) return `message ${asText(receipt)}`;
  const parts = [errcode, asObject(error)['message'] ?? error, errorDescription, description, message, errors];
  const newChat = asObject(json['parameters'])['migrate_to_chat_id'];
  if (newChat !== undefined) parts.push(`its chat_id is now ${asText(newChat)}`);
  const said = parts.flat().filter(Boolean).map(asText);
  return said.length > 0 ? said.join(': ') : text;
}

/** Returns how long the service wants to be left alone. Telegram and Matrix say that in the body. */
export function requestedWaitMs({ header, text }: HttpAnswer, now: number): number | undefined {
  const json = parseObject(text);
  const retryAfter = header('retry-after') ?? '';
  const waits = [
    /^\d+$/.test(retryAfter) ? toMs(Number(retryAfter)) : Date.parse(retryAfter) - now,
    toMs(Number(asObject(json['parameters'])['retry_after'])),
    Number(json['retry_after_ms']),
  ].filter((waitMs) => waitMs > 0);
  return waits.length > 0 ? Math.min(Math.max(...waits), LONGEST_WAIT_MS) : undefined;
}

const MASK = '[secret]';
/** These parts of a path open no door, and are ordinary words in the text of an error. */
const PLAIN_SEGMENT = /^(.{0,3}|message|sendMessage|enqueue|hooks?|webhooks?|workflows|triggers|manual|paths|invoke)$/i;

/** Takes every part of the address, the headers and the fields out of a text, also where it is encoded or cut short. */
export function maskPagerSecrets(text: string, target: PagerTarget): string {
  const secrets = secretsOf(target).flatMap(spellingsOf).filter(Boolean);
  const patterns = [...secrets, new URL(target.url).hostname]
    .toSorted((one, other) => other.length - one.length)
    .map((secret) => secret.replace(/[^\w]/g, '\\$&'))
    .map((pattern) => (pattern.length < 4 ? `\\b${pattern}\\b` : pattern));
  const masked = text.replace(new RegExp(patterns.join('|'), 'gi'), MASK);
  return masked.replace(/[\w-]{8,}/g, (word) => (secrets.some((secret) => secret.includes(word)) ? MASK : word));
}

function secretsOf({ url, headers, fields }: PagerTarget): readonly string[] {
  const address = new URL(url);
  const parameters = address.search.slice(1).split('&');
  const logins = [
    ...Object.values(headers),
    basicLoginOf(address) ?? '',
    Buffer.from(address.searchParams.get('auth') ?? '', 'base64url').toString(),
  ].map((value) => value.replace(/^(Basic|Bearer|Token) +/i, ''));
  const passwords = logins.map(
    (login) => /^[ -9;-~]*:([ -~]+)$/.exec(Buffer.from(login, 'base64').toString())?.[1] ?? '',
  );
  return [
    address.password || address.username,
    ...address.pathname.split('/').filter((segment) => !PLAIN_SEGMENT.test(segment)),
    ...parameters.map((parameter) => parameter.slice(parameter.indexOf('=') + 1)),
    ...logins,
    ...passwords,
    ...Object.entries(fields).flatMap(([name, value]) => (isPublicPagerField(name) ? [] : [String(value)])),
  ];
}

function spellingsOf(secret: string): readonly string[] {
  const decoded = decodePercents(secret);
  const inJson = JSON.stringify(decoded).slice(1, -1);
  return [secret, decoded, encodeURIComponent(decoded.toWellFormed()), inJson, inJson.replaceAll('/', '\\/')];
}

/** A password may hold a % that stands for itself. */
const decodePercents = (text: string): string =>
  text.replace(/(%[0-9a-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());

/** Turns the `user:password@` of an address into the value of an Authorization header, which undici does not do. */
export function basicLoginOf({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined;
  return `Basic ${Buffer.from(`${decodePercents(username)}:${decodePercents(password)}`).toString('base64')}`;
}
