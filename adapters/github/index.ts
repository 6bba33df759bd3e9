import type { Clock } from '../../src/core/clock.ts';
import { fail } from '../../src/core/failure.ts';
import type { AdapterEvent } from '../../src/core/log.ts';
import type { FetchedGithubKeys, Github } from '../../src/core/people/github.ts';
import { type GithubAccount, GithubApi, isGithubNotFound } from './api.ts';
import { type CachedLogin, type LoginCache, readCachedLogin } from './cache.ts';
import {
  describeKeyAge,
  failGithubUnreachable,
  failLoginChangedHands,
  failLoginGone,
  failNoSuchLogin,
  failNotAPerson,
  failNoUsableKey,
} from './failures.ts';
import { GithubHttp, isGithubUnavailable } from './http.ts';
import { applyKeyRules, type ParsedKeyList, parseKeyList, type SshKey } from './keys.ts';
import { verifySshSignature } from './signature.ts';
import { checkGithubLogin, resolveGithubUrls } from './urls.ts';
import { GithubWebPages } from './web-pages.ts';

export type { CachedLogin } from './cache.ts';
export { parseSshKey, type RefusedSshKey, type SshKey } from './keys.ts';

export interface GithubOptions {
  /** The default is https://api.github.com. GitHub Enterprise has https://host/api/v3. */
  readonly apiUrl?: string;
  /** Where the page LOGIN.keys is read; by default the web address that belongs to `apiUrl`. */
  readonly webUrl?: string;
  /** Any token will do. It needs no rights, and raises the limit from 60 to 5,000 requests an hour. */
  readonly token?: string;
  /** PEM of a private CA, for GitHub Enterprise. */
  readonly ca?: string;
  readonly clock: Clock;
  readonly remember: LoginCache;
  /** An event never holds the token. */
  readonly log: (event: AdapterEvent) => void;
}

/** A login's keys, with where and when they were confirmed. */
export interface GithubUserSshKeys extends FetchedGithubKeys {
  /** The login as GitHub spells it, or as it was typed when only the web page answered and nothing was stored. */
  readonly login: string;
  readonly keys: readonly SshKey[];
  /** Whether GitHub has just confirmed both the keys and whose they are. */
  readonly fresh: boolean;
  /** Where the keys were read: the API, the page LOGIN.keys, or what is stored. */
  readonly via: 'api' | 'page' | 'store';
}

export interface GithubClient extends Github {
  /**
   * The keys of a login. Throws Failed: bad-input (no login at all; an organization), not-found (no such login, or
   * no usable key), conflict (the login is somebody else's by now), unavailable (GitHub is out of reach and nothing
   * is stored). With `mayBeEmpty`, a login without a usable key is no failure, as the check for key drift needs.
   */
  keys(login: string, options?: { readonly mayBeEmpty?: boolean }): Promise<GithubUserSshKeys>;
}

export function openGithub(options: GithubOptions): GithubClient {
  const { api, web } = resolveGithubUrls(options.apiUrl, options.webUrl);
  const http = new GithubHttp(options.clock, options.ca);
  const lookup = new KeyLookup(
    options,
    api,
    new GithubApi(http, options.clock, api, options.token),
    new GithubWebPages(http, web),
  );
  const pending = new Map<string, Promise<GithubUserSshKeys>>();
  /** Callers who ask about the same login at the same time share one lookup. */
  const lookUpOnce = (login: string): Promise<GithubUserSshKeys> => {
    const name = login.toLowerCase();
    const result = pending.get(name) ?? lookup.keysOf(login).finally(() => pending.delete(name));
    pending.set(name, result);
    return result;
  };
  return {
    async keys(login, { mayBeEmpty = false } = {}) {
      const found = await lookUpOnce(checkGithubLogin(login));
      if (found.keys.length === 0 && !mayBeEmpty) failNoUsableKey(found);
      return found;
    },
    signer: verifySshSignature,
    close: () => http.close(),
  };
}

/** What GitHub has confirmed, before it is stored. */
interface Confirmed {
  readonly id: number;
  readonly login: string;
  readonly offer: ParsedKeyList;
  readonly accountEtag?: string;
  readonly keysEtag?: string;
}

class KeyLookup {
  readonly #options: GithubOptions;
  readonly #apiUrl: string;
  readonly #api: GithubApi;
  readonly #page: GithubWebPages;

  constructor(options: GithubOptions, apiUrl: string, api: GithubApi, page: GithubWebPages) {
    this.#options = options;
    this.#apiUrl = apiUrl;
    this.#api = api;
    this.#page = page;
  }

  async keysOf(login: string): Promise<GithubUserSshKeys> {
    const cached = await readCachedLogin(this.#options.remember, login, this.#apiUrl);
    const account = await this.#api.account(login, cached);
    if (isGithubNotFound(account)) return this.#failGone(login, cached);
    if (isGithubUnavailable(account)) return this.#readWebPage(login, cached, undefined, account.out);
    if (account.type !== 'User') failNotAPerson(account.login, account.type);
    await this.#assertSameAccount(cached, account.login, account.id);
    const listed = await this.#api.keys(account.login, cached?.keysEtag);
    if (listed === undefined) return this.#save({ ...requireCached(cached), ...identity(account) }, 'api');
    if (isGithubNotFound(listed)) return this.#failGone(login, cached);
    if (isGithubUnavailable(listed)) return this.#readWebPage(login, cached, account, listed.out);
    return this.#save({ ...identity(account), offer: parseKeyList(listed.texts), keysEtag: listed.etag }, 'api');
  }

  /**
   * Reads the web page when the API fails. Keys change only when it is certain whose they are: a login that was given
   * up can be taken by anyone within minutes. So the page counts when the account's id is confirmed too, or when it
   * shows the very keys that are stored.
   */
  async #readWebPage(
    login: string,
    cached: CachedLogin | undefined,
    account: GithubAccount | undefined,
    apiProblem: string,
  ): Promise<GithubUserSshKeys> {
    const { log } = this.#options;
    log({ level: 'warn', says: `GitHub's API ${apiProblem}; asking its web page`, login });
    const useStored = (pageProblem: string) =>
      this.#useStored(login, cached, `GitHub's API ${apiProblem}, and its web page ${pageProblem}`);

    const texts = await this.#page.keys(login);
    if (isGithubUnavailable(texts)) return useStored(texts.out);
    if (isGithubNotFound(texts)) {
      if (!cached) return failNoSuchLogin(login);
      return useStored(`has no ${login}`);
    }
    const offer = parseKeyList(texts);
    if (texts.length > 0 && offer.lines.length === 0 && offer.broken.length > 0)
      return useStored('has no readable keys');

    const id = account?.id ?? (await this.#page.accountId(login));
    const showsStoredKeys = cached !== undefined && hasSameKeys(cached, offer);
    if (id === undefined && !showsStoredKeys) return useStored(`does not show which account ${login} is now`);
    const name = account?.login ?? cached?.login ?? login;
    await this.#assertSameAccount(cached, name, id ?? cached?.id);
    return this.#save({ id: id ?? requireCached(cached).id, login: name, offer }, 'page');
  }

  async #save(confirmed: Confirmed, via: 'api' | 'page'): Promise<GithubUserSshKeys> {
    const { clock, remember } = this.#options;
    const at = clock.now();
    const { id, login, offer, accountEtag, keysEtag } = confirmed;
    const { lines, broken } = offer;
    const entry = { from: this.#apiUrl, login, id, at, lines, broken, accountEtag, keysEtag };
    await remember.write(login.toLowerCase(), entry);
    return { login, id, ...applyKeyRules(offer), at, fresh: true, via };
  }

  #useStored(login: string, cached: CachedLogin | undefined, why: string): GithubUserSshKeys {
    const { clock, log } = this.#options;
    if (!cached) return failGithubUnreachable(login, why);
    const stale = `${why}; these are the keys from ${describeKeyAge(clock.now() - cached.at)}`;
    log({ level: 'warn', says: stale, login });
    return {
      login: cached.login,
      id: cached.id,
      ...applyKeyRules(cached),
      at: cached.at,
      fresh: false,
      stale,
      via: 'store',
    };
  }

  async #failGone(login: string, cached: CachedLogin | undefined): Promise<never> {
    if (!cached) return failNoSuchLogin(login);
    return failLoginGone(login, cached.id, await this.#api.loginOf(cached.id));
  }

  async #assertSameAccount(cached: CachedLogin | undefined, login: string, id: number | undefined): Promise<void> {
    if (!cached || id === undefined || cached.id === id) return;
    this.#options.log({
      level: 'error',
      says: `the login ${login} now belongs to somebody else`,
      was: cached.id,
      is: id,
    });
    failLoginChangedHands(login, cached.id, id, await this.#api.loginOf(cached.id));
  }
}

const identity = ({ id, login, etag }: GithubAccount) => ({ id, login, accountEtag: etag });

/** It is called only after GitHub has confirmed something that is stored. */
function requireCached(cached: CachedLogin | undefined): Confirmed {
  if (cached) return { id: cached.id, login: cached.login, offer: cached, keysEtag: cached.keysEtag };
  return fail('internal', {
    what: 'GitHub keys not read',
    why: 'GitHub says that nothing changed, but no keys are stored',
    next: 'report this',
  });
}

function hasSameKeys(cached: CachedLogin, offer: ParsedKeyList): boolean {
  return (
    cached.lines.length === offer.lines.length && new Set([...cached.lines, ...offer.lines]).size === offer.lines.length
  );
}
