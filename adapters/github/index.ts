import type { Clock } from '../../src/core/clock.ts';
import { fail } from '../../src/core/failure.ts';
import { type Account, Api, isGone } from './api.ts';
import { type Remember, type Remembered, recall } from './cache.ts';
import { isOut, Line } from './http.ts';
import { type Judged, judge, type KeyRules, type Offer, type Refused, readOffer, type SshKey } from './keys.ts';
import { ago, nobody, noKeys, notPerson, renamed, somebodyElse, unreachable } from './messages.ts';
import { signerOf } from './signature.ts';
import { addresses, checkLogin } from './urls.ts';
import { Page } from './web-pages.ts';

export { type Remember, type Remembered, rememberedSchema } from './cache.ts';
export { type KeyDiff, keyDiff, type Refused, readKey, type SshKey } from './keys.ts';
export { checkLogin } from './urls.ts';

/** An event for the log. It never holds the token. */
export interface GithubEvent {
  readonly level: 'info' | 'warn' | 'error';
  readonly says: string;
  readonly [fact: string]: unknown;
}

export interface GithubOptions extends KeyRules {
  /** The default is https://api.github.com. GitHub Enterprise has https://host/api/v3. */
  readonly apiUrl?: string;
  /** Where the page LOGIN.keys is read; by default the web address that belongs to `apiUrl`. */
  readonly webUrl?: string;
  /** Any token will do. It needs no rights, and raises the limit from 60 to 5,000 requests an hour. */
  readonly token?: string;
  /** PEM of a private CA, for GitHub Enterprise. */
  readonly ca?: string;
  readonly clock: Clock;
  readonly remember: Remember;
  readonly log: (event: GithubEvent) => void;
}

/** A login's keys, with where and when they were confirmed. */
export interface KeysOf {
  /** The login as GitHub spells it, or as it was typed when only the web page answered and nothing was stored. */
  readonly login: string;
  /** The id of the account, which stays when the account is renamed. */
  readonly id: number;
  readonly keys: readonly SshKey[];
  readonly refused: readonly Refused[];
  /** When GitHub last confirmed it, in epoch milliseconds. */
  readonly at: number;
  /** Whether GitHub has just confirmed both the keys and whose they are. */
  readonly fresh: boolean;
  /** Why these are old and how old, when they are not fresh. */
  readonly stale?: string;
  /** Where the keys were read: the API, the page LOGIN.keys, or what is stored. */
  readonly via: 'api' | 'page' | 'store';
}

export interface Github {
  /**
   * The keys of a login. Throws Failed: bad-input (no login at all; an organization), not-found (no such login, or
   * no usable key), conflict (the login is somebody else's by now), unavailable (GitHub is out of reach and nothing
   * is stored). With `mayBeEmpty`, a login without a usable key is no failure, as the check for key drift needs.
   */
  keys(login: string, options?: { readonly mayBeEmpty?: boolean }): Promise<KeysOf>;
  /**
   * Returns the fingerprint of the key that signed `message`, or undefined for an invalid signature. It never throws.
   */
  signer(message: string, signature: string): string | undefined;
  close(): Promise<void>;
}

export function openGithub(options: GithubOptions): Github {
  const { api, web } = addresses(options.apiUrl, options.webUrl);
  const http = new Line(options.clock, options.ca);
  const lookup = new KeyLookup(options, api, new Api(http, options.clock, api, options.token), new Page(http, web));
  const pending = new Map<string, Promise<KeysOf>>();
  /** Callers who ask about the same login at the same time share one lookup. */
  const lookUpOnce = (login: string): Promise<KeysOf> => {
    const name = login.toLowerCase();
    const result = pending.get(name) ?? lookup.keysOf(login).finally(() => pending.delete(name));
    pending.set(name, result);
    return result;
  };
  return {
    async keys(login, { mayBeEmpty = false } = {}) {
      const found = await lookUpOnce(checkLogin(login));
      if (found.keys.length === 0 && !mayBeEmpty) noKeys(found);
      return found;
    },
    signer: signerOf,
    close: () => http.close(),
  };
}

/** What GitHub has confirmed, before it is stored. */
interface Confirmed {
  readonly id: number;
  readonly login: string;
  readonly offer: Offer;
  readonly accountEtag?: string;
  readonly keysEtag?: string;
}

class KeyLookup {
  readonly #options: GithubOptions;
  readonly #apiUrl: string;
  readonly #api: Api;
  readonly #page: Page;

  constructor(options: GithubOptions, apiUrl: string, api: Api, page: Page) {
    this.#options = options;
    this.#apiUrl = apiUrl;
    this.#api = api;
    this.#page = page;
  }

  async keysOf(login: string): Promise<KeysOf> {
    const cached = await recall(this.#options.remember, login, this.#apiUrl);
    const account = await this.#api.account(login, cached);
    if (isGone(account)) return this.#failGone(login, cached);
    if (isOut(account)) return this.#readWebPage(login, cached, undefined, account.out);
    if (account.type !== 'User') notPerson(account.login, account.type);
    await this.#assertSameAccount(cached, account.login, account.id);
    const listed = await this.#api.keys(account.login, cached?.keysEtag);
    if (listed === undefined) return this.#save({ ...requireCached(cached), ...identity(account) }, 'api');
    if (isGone(listed)) return this.#failGone(login, cached);
    if (isOut(listed)) return this.#readWebPage(login, cached, account, listed.out);
    return this.#save({ ...identity(account), offer: readOffer(listed.texts), keysEtag: listed.etag }, 'api');
  }

  /**
   * Reads the web page when the API fails. Keys change only when it is certain whose they are: a login that was given
   * up can be taken by anyone within minutes. So the page counts when the account's id is confirmed too, or when it
   * shows the very keys that are stored.
   */
  async #readWebPage(
    login: string,
    cached: Remembered | undefined,
    account: Account | undefined,
    apiProblem: string,
  ): Promise<KeysOf> {
    const { log } = this.#options;
    log({ level: 'warn', says: `GitHub's API ${apiProblem}; asking its web page`, login });
    const useStored = (pageProblem: string) =>
      this.#useStored(login, cached, `GitHub's API ${apiProblem}, and its web page ${pageProblem}`);

    const texts = await this.#page.keys(login);
    if (isOut(texts)) return useStored(texts.out);
    if (isGone(texts)) {
      if (!cached) return nobody(login);
      return useStored(`has no ${login}`);
    }
    const offer = readOffer(texts);
    if (texts.length > 0 && offer.lines.length === 0 && offer.broken.length > 0)
      return useStored('has no readable keys');

    const id = account?.id ?? (await this.#page.accountId(login));
    const showsStoredKeys = cached !== undefined && hasSameKeys(cached, offer);
    if (id === undefined && !showsStoredKeys) return useStored(`does not show which account ${login} is now`);
    const name = account?.login ?? cached?.login ?? login;
    await this.#assertSameAccount(cached, name, id ?? cached?.id);
    return this.#save({ id: id ?? requireCached(cached).id, login: name, offer }, 'page');
  }

  async #save(confirmed: Confirmed, via: 'api' | 'page'): Promise<KeysOf> {
    const { clock, remember } = this.#options;
    const at = clock.now();
    const { id, login, offer, accountEtag, keysEtag } = confirmed;
    const { lines, broken } = offer;
    const entry = { from: this.#apiUrl, login, id, at, lines, broken, accountEtag, keysEtag };
    await remember.write(login.toLowerCase(), entry);
    return { login, id, ...this.#applyRules(offer), at, fresh: true, via };
  }

  #useStored(login: string, cached: Remembered | undefined, why: string): KeysOf {
    const { clock, log } = this.#options;
    if (!cached) return unreachable(login, why);
    const stale = `${why}; these are the keys from ${ago(clock.now() - cached.at)}`;
    log({ level: 'warn', says: stale, login });
    return {
      login: cached.login,
      id: cached.id,
      ...this.#applyRules(cached),
      at: cached.at,
      fresh: false,
      stale,
      via: 'store',
    };
  }

  async #failGone(login: string, cached: Remembered | undefined): Promise<never> {
    if (!cached) return nobody(login);
    return renamed(login, cached.id, await this.#api.loginOf(cached.id));
  }

  async #assertSameAccount(cached: Remembered | undefined, login: string, id: number | undefined): Promise<void> {
    if (!cached || id === undefined || cached.id === id) return;
    this.#options.log({
      level: 'error',
      says: `the login ${login} now belongs to somebody else`,
      was: cached.id,
      is: id,
    });
    somebodyElse(login, cached.id, id, await this.#api.loginOf(cached.id));
  }

  #applyRules(offer: Offer): Judged {
    return judge(offer, { weakRsa: this.#options.weakRsa });
  }
}

const identity = ({ id, login, etag }: Account) => ({ id, login, accountEtag: etag });

/** It is called only after GitHub has confirmed something that is stored. */
function requireCached(cached: Remembered | undefined): Confirmed {
  if (cached) return { id: cached.id, login: cached.login, offer: cached, keysEtag: cached.keysEtag };
  return fail('internal', {
    what: 'GitHub keys not read',
    why: 'GitHub says that nothing changed, but no keys are stored',
    next: 'report this',
  });
}

function hasSameKeys(cached: Remembered, offer: Offer): boolean {
  return (
    cached.lines.length === offer.lines.length && new Set([...cached.lines, ...offer.lines]).size === offer.lines.length
  );
}
