import type { Dispatcher } from 'undici';

/** What a call looks like on the wire: its parameters there, its answer back. */

export interface Raw {
  readonly status: number;
  readonly reason: string;
  readonly body: unknown;
}

export type Params = Readonly<Record<string, string | number | boolean>>;

/** Booleans as 1 and 0: `True` is refused. */
export function encode(params: Params): string {
  if (Object.keys(params).length === 0) return '';
  const form = new URLSearchParams();
  for (const [name, value] of Object.entries(params))
    form.append(name, typeof value === 'boolean' ? (value ? '1' : '0') : String(value));
  return form.toString();
}

/** The result is undefined for what is not JSON: 401 and 595 to 599 have none, and the caller refuses a 200 without it. */
export function parseBody(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

const decoder = new TextDecoder();

/** One call and its whole answer, without a stream between: most answers are smaller than what a stream costs. */
export function exchange(dispatcher: Dispatcher, call: Dispatcher.DispatchOptions): Promise<Raw> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let [status, reason] = [0, ''];
    dispatcher.dispatch(call, {
      onRequestStart: () => undefined,
      onResponseStart(_, code, _headers, text = '') {
        status = code;
        reason = text;
      },
      onResponseData(_, chunk) {
        chunks.push(chunk);
      },
      onResponseEnd() {
        const body = parseBody(decoder.decode(Buffer.concat(chunks)));
        resolve({ status, reason: status === 200 ? reason : utf8(reason), body });
      },
      onResponseError: (_, error) => reject(error),
    });
  });
}

export const statusOf = (response: Dispatcher.ResponseData) => ({
  status: response.statusCode,
  reason: utf8(response.statusText),
});

/** Node reads the status line as latin1; Proxmox writes UTF-8. */
function utf8(reason: string): string {
  const text = Buffer.from(reason, 'latin1').toString('utf8');
  return text.includes('\ufffd') ? reason : text;
}
