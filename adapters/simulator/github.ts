import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { newSshKey } from './ssh-server.ts';

/**
 * A small GitHub beside the cluster, plain HTTP on loopback: accounts, their SSH keys by API (with ETags) and by the
 * pages LOGIN.keys and LOGIN.png. It has no rate limit and asks for no token.
 */
export interface SimulatedGithub {
  /** For `github.apiUrl` in the config; the pages are beside it. */
  readonly apiUrl: string;
  /** The paths requested so far, each with the status of its answer. */
  readonly asked: { readonly path: string; readonly status: number }[];
  /** While true everything answers 503. */
  down: boolean;
  readonly logins: readonly string[];
  /** Key lines as the account has them now. Throws for a login that is not there. */
  keys(login: string): readonly string[];
  /** Makes these the account's keys. A new login becomes an account. */
  setKeys(login: string, lines: readonly string[]): void;
  /** The private half of the account's first key, in OpenSSH's form. */
  privateKey(login: string): string;
  remove(login: string): void;
  close(): Promise<void>;
}

interface Account {
  readonly id: number;
  readonly login: string;
  keys: readonly string[];
  readonly private?: string;
}

/** An RSA key of 1024 bits whose private half was thrown away: nobody should take it. */
const weakKey =
  'ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQC9sr2YvUKH+QqeqACvWCIVtuviC1DCT5qrshE4xmWHcnS40ptsavyG8n+emNCZD0vfAXPOEF' +
  'ybVIkgfRIk61+RWzVDp8rcCtgoP7t1bBT0hvlbvnYx+aNdGiKjy2xIicwOE98ev3WUbF7ApB8cOqRjEh5byPyl9f9VGXzUCnmnzw==';

const API_PATH = '/api/v3';
const FIRST_ACCOUNT_ID = 583_000;
const NOT_FOUND = { message: 'Not Found', documentation_url: 'https://docs.github.com/rest', status: '404' };

interface GithubAnswer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly text?: string;
}

const jsonAnswer = (status: number, body: unknown, headers = {}): GithubAnswer => ({
  status,
  headers: { 'content-type': 'application/json; charset=utf-8', ...headers },
  text: JSON.stringify(body),
});

const textAnswer = (status: number, text: string): GithubAnswer => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  text,
});

/** Shortens a public key to what GitHub prints: type and base64, without the comment. */
export const withoutKeyComment = (line: string): string => line.trim().split(' ').slice(0, 2).join(' ');

/** Accounts are kept by their login in lower case. */
type Accounts = Map<string, Account>;

/** alice has two keys, oscar one, nina one and a weak one. */
export async function startGithub(host = '127.0.0.1'): Promise<SimulatedGithub> {
  const accounts: Accounts = new Map();
  const asked: SimulatedGithub['asked'] = [];
  const addAccount = (login: string, keys: readonly string[], secret?: string) =>
    accounts.set(login.toLowerCase(), { id: FIRST_ACCOUNT_ID + accounts.size, login, keys, private: secret });
  for (const [login, more] of [
    ['alice', [withoutKeyComment(newSshKey().public)]],
    ['oscar', []],
    ['nina', [weakKey]],
  ] as const) {
    const key = newSshKey();
    addAccount(login, [withoutKeyComment(key.public), ...more], key.private);
  }

  const requireAccount = (login: string): Account => {
    const account = accounts.get(login.toLowerCase());
    if (!account) throw new Error(`the simulated GitHub has no account ${login}`);
    return account;
  };

  const answer = (request: IncomingMessage): GithubAnswer => {
    const url = new URL(request.url ?? '/', 'http://github');
    if (github.down) return textAnswer(503, 'Unicorn!');
    if (request.method !== 'GET') return jsonAnswer(404, NOT_FOUND);
    const clientEtag = request.headers['if-none-match'];
    if (url.pathname.startsWith(`${API_PATH}/`)) return answerApi(accounts, url, clientEtag);
    return answerPage(accounts, url.pathname);
  };

  const server = createServer((request, response) => {
    const { status, headers, text = '' } = answer(request);
    asked.push({ path: request.url ?? '', status });
    response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(text) }).end(text);
  });
  await new Promise<void>((resolve) => server.listen(0, host, resolve));

  const github: SimulatedGithub = {
    apiUrl: `http://${host}:${(server.address() as AddressInfo).port}${API_PATH}`,
    asked,
    down: false,
    get logins() {
      return [...accounts.values()].map(({ login }) => login);
    },
    keys: (login) => requireAccount(login).keys,
    setKeys(login, lines) {
      const account = accounts.get(login.toLowerCase());
      if (account) account.keys = lines.map(withoutKeyComment);
      else addAccount(login, lines.map(withoutKeyComment));
    },
    privateKey(login) {
      const { private: secret } = requireAccount(login);
      if (secret === undefined) throw new Error(`the private key of ${login} is not here`);
      return secret;
    },
    remove: (login) => {
      accounts.delete(login.toLowerCase());
    },
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => resolve());
      }),
  };
  return github;
}

/** Serves the API: a user by login or id, and their keys page by page. */
function answerApi(accounts: Accounts, url: URL, clientEtag: string | undefined): GithubAnswer {
  const [, kind, name = '', keys] = /^\/api\/v3\/(users?)\/([\w-]+)(\/keys)?$/.exec(url.pathname) ?? [];
  const account =
    kind === 'user' ? [...accounts.values()].find(({ id }) => String(id) === name) : accounts.get(name.toLowerCase());
  if (!account) return jsonAnswer(404, NOT_FOUND);
  const { id, login } = account;
  if (!keys) return answerWithEtag({ login, id, type: 'User', site_admin: false }, clientEtag);
  const size = Math.min(Number(url.searchParams.get('per_page') ?? 30), 100);
  const page = Number(url.searchParams.get('page') ?? 1);
  const rows = account.keys.slice((page - 1) * size, page * size).map((key, n) => ({ id: page * 1000 + n, key }));
  const hasNextPage = page * size < account.keys.length;
  const link = `<${url.origin}${url.pathname}?per_page=${size}&page=${page + 1}>; rel="next"`;
  return answerWithEtag(rows, clientEtag, hasNextPage ? { link } : {});
}

/** Serves the public pages LOGIN.keys and LOGIN.png. */
function answerPage(accounts: Accounts, path: string): GithubAnswer {
  const [, login = '', ending] = /^\/([\w-]+)\.(keys|png)$/.exec(path) ?? [];
  const account = accounts.get(login.toLowerCase());
  if (!account) return textAnswer(404, 'Not Found');
  if (ending === 'keys') return textAnswer(200, account.keys.map((key) => `${key}\n`).join(''));
  return { status: 302, headers: { location: `https://avatars.githubusercontent.com/u/${account.id}?v=4` } };
}

/** Answers with an ETag, or with 304 when the client already has this version. */
function answerWithEtag(
  body: unknown,
  clientEtag: string | undefined,
  more: Readonly<Record<string, string>> = {},
): GithubAnswer {
  const etag = `W/"${createHash('sha256').update(JSON.stringify(body)).digest('hex')}"`;
  if (clientEtag === etag) return { status: 304, headers: { etag, ...more } };
  return jsonAnswer(200, body, { etag, ...more });
}
