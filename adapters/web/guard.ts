import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { isSameSecret } from '../../src/core/basics/same-secret.ts';

/**
 * Who may talk to the page. Other accounts of this machine reach the port as well, so a browser must first have brought
 * the key of this start, which only the printed address holds. And a web site that the same browser has open must not be
 * able to act here: the Host header stops DNS rebinding, Origin and the token stop posts from other sites (SameSite alone
 * does not: every port of 127.0.0.1 is the same site, and cookies do not know ports).
 */
export interface PageGuard {
  /** Returns the cookie for a browser that brings the key, and undefined for any other. */
  cookieForKey(key: string): string | undefined;
  /** Returns the token that this browser's posts must carry, or undefined when it never brought the key. */
  token(request: IncomingMessage): string | undefined;
  findRefusal(request: IncomingMessage): GuardRefusal | undefined;
}

export interface GuardRefusal {
  readonly status: 403 | 415 | 421;
  /** `session`: fetch a new token and try again. `key`: the printed address was never opened in this browser. */
  readonly reason: 'host' | 'origin' | 'type' | 'key' | 'session';
}

const TOKEN_HEADER = 'x-bascule-token';
const COOKIE_PATTERN = /^([a-f0-9]{32})\.[a-f0-9]{64}$/;

export const newPageKey = (): string => randomBytes(24).toString('base64url');

export function isLoopbackHost(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}

/** `hosts` are the Host headers that we answer to, with the port and in lower case. */
export function createPageGuard(hosts: ReadonlySet<string>, port: number, key: string): PageGuard {
  const cookieName = `bascule-${port}`;
  const sign = (purpose: 'cookie' | 'token', session: string) =>
    createHmac('sha256', key).update(`${purpose} ${session}`).digest('hex');
  const cookieOf = (session: string) => `${session}.${sign('cookie', session)}`;
  /** Returns the session of this browser, if its cookie is one of ours. */
  const sessionOf = (request: IncomingMessage): string | undefined => {
    const cookie = readCookie(request, cookieName) ?? '';
    const session = COOKIE_PATTERN.exec(cookie)?.[1];
    if (session === undefined || !isSameSecret(cookie, cookieOf(session))) return undefined;
    return session;
  };

  return {
    cookieForKey(given) {
      if (!isSameSecret(given, key)) return undefined;
      return `${cookieName}=${cookieOf(randomBytes(16).toString('hex'))}; Path=/; HttpOnly; SameSite=Strict`;
    },
    token(request) {
      const session = sessionOf(request);
      return session === undefined ? undefined : sign('token', session);
    },
    findRefusal(request) {
      const host = request.headers.host?.toLowerCase() ?? '';
      if (!hosts.has(host)) return { status: 421, reason: 'host' };
      if (isCrossSite(request)) return { status: 403, reason: 'origin' };
      if (request.method !== 'POST') return undefined;
      if (request.headers.origin?.toLowerCase() !== `http://${host}`) return { status: 403, reason: 'origin' };
      if (!/^application\/json\b/i.test(request.headers['content-type'] ?? '')) return { status: 415, reason: 'type' };
      const session = sessionOf(request);
      if (session === undefined) return { status: 403, reason: 'key' };
      const token = request.headers[TOKEN_HEADER];
      if (typeof token !== 'string' || !isSameSecret(token, sign('token', session)))
        return { status: 403, reason: 'session' };
      return undefined;
    },
  };
}

/** Browsers say where a request comes from; following a link to the page itself is fine, anything else is not. */
function isCrossSite(request: IncomingMessage): boolean {
  const site = request.headers['sec-fetch-site'];
  if (site === undefined || site === 'same-origin' || site === 'none') return false;
  return !(request.method === 'GET' && request.headers['sec-fetch-mode'] === 'navigate');
}

function readCookie(request: IncomingMessage, name: string): string | undefined {
  for (const part of (request.headers.cookie ?? '').split(';')) {
    const [key, value] = part.trim().split('=');
    if (key === name) return value;
  }
  return undefined;
}
