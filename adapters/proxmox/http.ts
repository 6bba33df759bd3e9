import type { Dispatcher } from 'undici';
import { rereadAsUtf8 } from '../../src/core/pve/reread-as-utf8.ts';
import { parseAnswerWithinLimits } from './answer-limits.ts';

/** This file puts the parameters of a call on the wire, and takes its answer off it. */

export interface ApiResponse {
  readonly status: number;
  readonly reason: string;
  readonly body: unknown;
}

export type ApiParams = Readonly<Record<string, string | number | boolean>>;

/** Booleans are sent as 1 and 0, since Proxmox refuses `True`. */
export function encodeApiParams(params: ApiParams): string {
  const form = new URLSearchParams();
  for (const [name, value] of Object.entries(params))
    form.append(name, String(typeof value === 'boolean' ? Number(value) : value));
  return form.toString();
}

const decoder = new TextDecoder();

/**
 * This collects the whole answer to a call without a stream between: most answers are smaller than what a stream costs.
 */
export function dispatchApiCall(dispatcher: Dispatcher, call: Dispatcher.DispatchOptions): Promise<ApiResponse> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let status = 0;
    let reason = '';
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
        try {
          // 401 and 595 to 599 have no JSON, and the caller refuses a 200 without it.
          const body = parseAnswerWithinLimits(decoder.decode(Buffer.concat(chunks)), call.path);
          resolve({ status, reason: status === 200 ? reason : rereadAsUtf8(reason), body });
        } catch (error) {
          reject(error);
        }
      },
      onResponseError: (_, error) => reject(error),
    });
  });
}

export const statusLineOf = (response: Dispatcher.ResponseData) => ({
  status: response.statusCode,
  reason: rereadAsUtf8(response.statusText),
});
