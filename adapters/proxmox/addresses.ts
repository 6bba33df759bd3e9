import { fail } from '../../src/core/failure.ts';

/** These functions check base URLs, the token and paths before anything is sent with them. */

export function parseBaseUrl(text: string): string {
  const url = URL.parse(text);
  if (!url) return failOnBadAddress(text, 'it is not an URL');
  if (url.protocol !== 'https:')
    return failOnBadAddress(text, 'only https:// is spoken, since the token travels with each call');
  if (url.username || url.password) return failOnBadAddress(url.host, 'it holds a login; only tokens are used');
  if (url.pathname.replace(/\/$/, '') !== '' || url.search || url.hash)
    return failOnBadAddress(text, 'it must end after the port');
  return url.origin;
}

export function failOnBadAddress(text: string, why: string): never {
  return fail('bad-input', {
    what: `the address ${JSON.stringify(text.slice(0, 200))} cannot be used`,
    why,
    next: 'write it like https://ovh1.example:8006',
  });
}

export function assertTokenForm(token: string): void {
  if (/^[^\s:/!=]+@[^\s:/!=]+![A-Za-z][\w.-]+=[\x21-\x7e]+$/.test(token)) return;
  fail('bad-input', {
    what: 'the API token cannot be used',
    why: 'it is not of the form user@realm!id=secret',
    next: 'copy it from `pveum user token add`: full-tokenid, an equals sign, value',
  });
}

export const isCleanApiPath = (path: string): boolean =>
  /^(\/[A-Za-z0-9\-_.!~*'()%:@]+)+$/.test(path) && !/(^|\/)\.{1,2}(\/|$)/.test(path);

export function assertCleanApiPath(path: string): void {
  if (isCleanApiPath(path)) return;
  fail('internal', {
    what: 'the call was not sent',
    why: `its path is not clean: ${path}`,
    next: 'report this',
    sent: 'no',
  });
}
