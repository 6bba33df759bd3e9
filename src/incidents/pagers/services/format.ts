import type { Config } from '../../../config/schema.ts';
import type { Severity } from '../../../core/alerts/news.ts';
import type { Tone } from '../../../core/chat/card.ts';

/** Each file of this folder knows what one service takes. These are the types that they share. */

export type Pager = Config['pagers'][string];
/** These settings say where a call goes. The others say which alerts are sent. */
export type PagerTarget = Pick<Pager, 'service' | 'url' | 'headers' | 'fields' | 'ca' | 'mentions'>;

/** What one call says. All text is untrusted and plain, with its hidden characters spelled out. */
export interface PagerMessage {
  readonly id: string;
  /** It is the same when a call is repeated, and differs for every other call. */
  readonly callId: string;
  /** Only `alerting` may make a sound. */
  readonly state: 'alerting' | 'acknowledged' | 'ok';
  /** The number of the escalation that last woke somebody, or 0. */
  readonly round: number;
  /** The service still has this earlier round open. */
  readonly replaces?: number;
  readonly title: string;
  readonly tone: Tone;
  readonly lines: readonly string[];
  /** These of the lines are the next step. */
  readonly stepIndices?: readonly number[];
  /** The lines of commands and of a table, for a fixed-width font. An empty line ends a block. */
  readonly code: readonly string[];
  /** It names the alert and its cluster. */
  readonly footer: string;
  /** The address of the alert's card in Slack or Discord. */
  readonly link?: string;
  readonly severity: Severity;
  readonly cluster: string;
  /** The alert opened or escalated at this time, in epoch milliseconds. */
  readonly at: number;
}

export interface PagerRequest {
  /** The default is POST. */
  readonly method?: 'GET' | 'POST' | 'PUT';
  readonly url: string;
  readonly json?: object;
}

export interface PagerFormat {
  /** The requests are sent one after the other, and all must succeed. */
  buildRequests(target: PagerTarget, page: PagerMessage): readonly PagerRequest[];
  /** Whether the body of a 2xx answer is this service's receipt. A login page in front of it answers 200 too. */
  isReceipt?(body: string): boolean;
}
