import type { GithubNotFound } from './api.ts';
import { MAX_KEYS_PER_LOGIN } from './cache.ts';
import { type GithubHttp, type GithubUnavailable, isGithubUnavailable } from './http.ts';

/**
 * GitHub's web pages about a login, for when the API is out of reach: they have no rate limit of 60 an hour.
 * They get no token.
 */
export class GithubWebPages {
  readonly #http: GithubHttp;
  readonly #base: string;

  constructor(http: GithubHttp, base: string) {
    this.#http = http;
    this.#base = base;
  }

  /** Reads {web}/{login}.keys, which has one key on each line. */
  async keys(login: string): Promise<readonly string[] | GithubNotFound | GithubUnavailable> {
    const reply = await this.#http.get(`${this.#base}/${login}.keys`, { accept: 'text/plain' });
    if (isGithubUnavailable(reply)) return reply;
    if (reply.status === 404) return { gone: true };
    if (reply.status !== 200) return { out: `answered ${reply.status}` };
    // A login page of a private Enterprise or a captive portal is no list of keys.
    if (!/^text\/plain\b/i.test(reply.header('content-type') ?? ''))
      return { out: 'sent an answer that cannot be read' };
    const lines = reply.text.split(/\r?\n/).filter((line) => line !== '');
    if (lines.length > MAX_KEYS_PER_LOGIN) return { out: `lists more than ${MAX_KEYS_PER_LOGIN} keys` };
    return lines;
  }

  /**
   * Finds the account behind a login. {web}/{login}.png leads to the avatar, whose address holds the account's id
   * (https://avatars.githubusercontent.com/u/583231?v=4). The result is undefined where it does not.
   */
  async accountId(login: string): Promise<number | undefined> {
    const reply = await this.#http.get(`${this.#base}/${login}.png`, { accept: 'image/png' });
    if (isGithubUnavailable(reply) || reply.status < 300 || reply.status > 399) return undefined;
    const id = /\/u\/([1-9]\d{0,14})(?:[?#]|$)/.exec(reply.header('location') ?? '')?.[1];
    return id === undefined ? undefined : Number(id);
  }
}
