import { fail } from '../../src/core/failure.ts';

/** These functions check base URLs, the token and paths before anything is sent with them. */

export function baseUrl(text: string): string {
  const url = URL.parse(text);
  if (!url) return badAddress(text, 'it is not an URL');
  if (url.protocol !== 'https:')
    return badAddress(text, 'only https:// is spoken, since the token travels with each call');
  if (url.username || url.password) return badAddress(url.host, 'it holds a login; only tokens are used');
  if (url.pathname.replace(/\/$/, '') !== '' || url.search || url.hash)
    return badAddress(text, 'it must end after the port');
  return url.origin;
}

export function badAddress(text: string, why: string): never {
  return fail('bad-input', {
    what: `the address ${JSON.stringify(text.slice(0, 200))} cannot be used`,
    why,
    next: 'write it like https://ovh1.example:8006',
  });
}

export function checkToken(token: string): void {
  if (/^[^\s:/!=]+@[^\s:/!=]+![A-Za-z][\w.-]+=[\x21-\x7e]+$/.test(token)) return;
  fail('bad-input', {
    what: 'the API token cannot be used',
    why: 'it is not of the form user@realm!id=secret',
    next: 'copy it from `pveum user token add`: full-tokenid, an equals sign, value',
  });
}

export const isClean = (path: string): boolean =>
  /^(\/[A-Za-z0-9\-_.!~*'()%:@]+)+$/.test(path) && !/(^|\/)\.{1,2}(\/|$)/.test(path);

export function checkPath(path: string): void {
  if (isClean(path)) return;
  fail('internal', {
    what: 'the call was not sent',
    why: `its path is not clean: ${path}`,
    next: 'report this',
    sent: 'no',
  });
}
