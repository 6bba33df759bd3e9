import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { CardDecision } from '../../src/core/chat/card.ts';
import type { ChatHistory, PostedMessage, ShownCard } from '../../src/core/chat/chat.ts';
import type { SlackApi } from './api.ts';

interface Element {
  readonly type?: string;
  readonly text?: string | { readonly text?: string };
  readonly value?: string;
  readonly elements?: readonly Element[];
}

interface Message {
  readonly ts: string;
  readonly thread_ts?: string;
  readonly latest_reply?: string;
  readonly bot_id?: string;
  readonly metadata?: { readonly event_payload?: CardDecision | { readonly key: string } };
  readonly blocks?: readonly Element[];
}

interface Page {
  readonly messages?: readonly Message[];
  readonly response_metadata?: { readonly next_cursor?: string };
}

const PAGE_SIZE = 200;
/** Only the first message of a thread shows that it has new replies, so the search goes so many messages further back. */
const EARLIER_MESSAGES = 1000;
/** Slack may give an emoji back by its name. */
const BUSY_MARK = /^(⏳|:hourglass_flowing_sand:)/;
const PROGRESS_BAR = /^[▓░]+ (\d+)\//;

/** Reads back what posting.ts and render.ts have written. */
export function createSlackHistory(api: SlackApi): ChatHistory {
  /** A channel is listed from its newest message, and a thread from its oldest. */
  async function* list(channel: string, thread?: string, range: object = {}): AsyncGenerator<Message> {
    const method = thread ? 'conversations.replies' : 'conversations.history';
    const query = { channel, ts: thread, ...range, limit: PAGE_SIZE, include_all_metadata: true };
    let cursor: string | undefined;
    do {
      const page = await api.callWithRateLimit<Page>(method, { ...query, cursor });
      yield* page.messages ?? [];
      cursor = page.response_metadata?.next_cursor;
    } while (cursor);
  }
  return {
    async card({ channel, message, thread }) {
      for await (const one of list(channel, thread, { oldest: message, latest: message, inclusive: true }))
        if (one.ts === message) return readCard(one, channel);
      return undefined;
    },
    async cardsAfter({ channel, thread }, { message, at }) {
      const oldest = message ?? toSeconds(at).toFixed(6);
      const isNewer = (ts?: string) => Number(ts) > Number(oldest);
      const threads = thread ? [thread] : [];
      const found: Message[] = [];
      let earlier = 0;
      for await (const one of thread ? [] : list(channel)) {
        if (isNewer(one.latest_reply)) threads.push(one.ts);
        if (isNewer(one.ts)) found.push(one);
        else if (++earlier >= EARLIER_MESSAGES) break;
      }
      for (const first of threads)
        for await (const one of list(channel, first, { oldest })) if (one.ts !== first) found.unshift(one);
      if (!found.some(({ bot_id }) => bot_id)) return [];
      const own = await api.callWithRateLimit<{ bot_id?: string }>('auth.test', {});
      return found.filter(({ bot_id }) => bot_id === own.bot_id).flatMap((one) => readCard(one, channel) ?? []);
    },
  };
}

/** A card whose blocks Slack has refused has neither a header nor buttons, so only its metadata can show its state. */
function readCard({ blocks = [], metadata, thread_ts: thread, ts }: Message, channel: string): ShownCard | undefined {
  const [header, body] = blocks;
  const payload = metadata?.event_payload;
  const decision = payload && 'stage' in payload ? payload : undefined;
  if (!decision && header?.type !== 'header') return undefined;
  const posted: PostedMessage = { platform: 'slack', channel, message: ts, thread: thread === ts ? undefined : thread };
  const buttons = blocks.filter(({ type }) => type === 'actions').flatMap(({ elements = [] }) => elements);
  const stepsDone = PROGRESS_BAR.exec(firstText(body))?.[1];
  return {
    posted,
    title: firstText(header).replace(/^:\w+: |\n.*/gs, ''),
    decision,
    footer: firstText(blocks.findLast(({ type }) => type === 'context')),
    refs: buttons.flatMap(({ value }) => value ?? []),
    isBusy: BUSY_MARK.test(firstText(header)),
    stepsDone: stepsDone === undefined ? undefined : Number(stepsDone),
  };
}

function firstText(element: Element | undefined): string {
  if (!element) return '';
  if (typeof element.text === 'string') return element.text;
  return element.text?.text ?? firstText(element.elements?.[0]);
}
