import { fail } from '../../src/core/failure.ts';

/** The base URLs of GitHub, both without a slash at the end. */
export interface GithubUrls {
  readonly api: string;
  readonly web: string;
}

/**
 * Checks the two base URLs. An Enterprise API without its web address gets the one beside it, never github.com:
 * the same login there is somebody else.
 */
export function resolveGithubUrls(apiUrl = 'https://api.github.com', webUrl?: string): GithubUrls {
  const api = parseBaseUrl(apiUrl, 'https://api.github.com or https://github.example/api/v3');
  const web = parseBaseUrl(webUrl ?? webUrlFor(api), 'https://github.com');
  return { api: withoutFinalSlash(api), web: withoutFinalSlash(web) };
}

function webUrlFor(api: URL): string {
  if (api.pathname === '/api/v3' || api.pathname === '/api/v3/') return api.origin;
  // This covers api.github.com, and api.SUBDOMAIN.ghe.com of Enterprise Cloud with data residency.
  if (api.hostname.startsWith('api.')) return `${api.protocol}//${api.host.slice('api.'.length)}`;
  return fail('bad-input', {
    what: 'GitHub cannot be used',
    why: `the web address that belongs to ${withoutFinalSlash(api)} is unknown`,
    next: 'set the web address as well, like https://github.example',
  });
}

const withoutFinalSlash = (url: URL): string => `${url.origin}${url.pathname.replace(/\/+$/, '')}`;

function parseBaseUrl(text: string, example: string): URL {
  const url = URL.parse(text);
  if (!url) return failBadUrl(text, 'it is not an URL', example);
  if (url.username || url.password) return failBadUrl(url.host, 'it holds a login', example);
  if (url.search || url.hash) return failBadUrl(text, 'it must end after the path', example);
  // Anyone who can change an answer can log in everywhere, so plain HTTP must never cross a network.
  const isLoopback = ['127.0.0.1', '[::1]', 'localhost'].includes(url.hostname);
  if (url.protocol !== 'https:' && !(url.protocol === 'http:' && isLoopback))
    return failBadUrl(text, 'it must be https://', example);
  return url;
}

function failBadUrl(text: string, why: string, example: string): never {
  return fail('bad-input', {
    what: `the GitHub address ${JSON.stringify(text.slice(0, 200))} cannot be used`,
    why,
    next: `write it like ${example}`,
  });
}

/**
 * Logins are letters, digits and hyphens, at most 39; those of Enterprise Managed Users end in `_shortcode`, and old
 * accounts with doubled or final hyphens still exist. Nothing else may ever reach an address or a Linux user name.
 * Throws Failed bad-input.
 */
export function checkGithubLogin(login: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9_-]{0,38}$/.test(login)) return login;
  return fail('bad-input', {
    what: 'GitHub was not asked',
    why: `${JSON.stringify(login.slice(0, 60))} is not a GitHub login (letters, digits and hyphens, at most 39)`,
    next: 'give the login as in the address of the profile: github:octocat',
  });
}
