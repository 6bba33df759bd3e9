import { STATUS_CODES } from 'node:http';
import type { webApi } from '@slack/bolt';
import { request } from 'undici';

interface Post {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  readonly signal?: AbortSignal;
}

const REDIRECTS = [301, 302, 303, 307, 308];

/**
 * One POST, with its answer in the shape that Slack's SDK wants of a `fetch`. The real one would bring a second undici
 * and web streams into memory. A redirect is an error: nothing goes to another address.
 */
export async function httpPost(url: string | URL, { headers, body, signal }: Post): ReturnType<webApi.FetchFunction> {
  const answer = await request(url, { method: 'POST', headers: { 'User-Agent': 'bascule', ...headers }, body, signal });
  const bytes = await answer.body.arrayBuffer();
  const status = answer.statusCode;
  if (REDIRECTS.includes(status)) throw new Error('unexpected redirect');
  const fields = new Map(Object.entries(answer.headers).map(([name, value]) => [name, [value].flat().join(', ')]));
  const text = async () => new TextDecoder().decode(bytes);
  return {
    ok: status >= 200 && status < 300,
    status,
    statusText: STATUS_CODES[status] ?? '',
    url: String(url),
    headers: { get: (name) => fields.get(name.toLowerCase()) ?? null, entries: () => fields.entries() },
    arrayBuffer: async () => bytes,
    json: async () => JSON.parse(await text()),
    text,
  };
}
