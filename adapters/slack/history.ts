import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { ChatHistory, ShownCard } from '../../src/core/chat/chat.ts';
import type { SlackApi } from './api.ts';

interface Element {
  readonly type?: string;
  readonly text?: string | { readonly text?: string };
  readonly value?: string;
  readonly elements?: readonly Element[];
}

interface Message {
  readonly ts: string;
  readonly bot_id?: string;
  readonly blocks?: readonly Element[];
}

interface Page {
  readonly messages?: readonly Message[];
  readonly response_metadata?: { readonly next_cursor?: string };
}

const PAGE_SIZE = 200;
const MAX_PAGES = 5;
/** Slack may give an emoji back by its name. */
const BUSY_MARK = /^(⏳|:hourglass_flowing_sand:)/;
const PROGRESS_BAR = /^[▓░]+ (\d+)\//;

/** A channel is listed from its newest message, and a thread from its oldest. */
const methodFor = (thread: string | undefined) => (thread ? 'conversations.replies' : 'conversations.history');

/** Reads back what render.ts has written. */
export function createSlackHistory(api: SlackApi): ChatHistory {
  return {
    async card({ channel, message, thread }) {
      const range = { oldest: message, latest: message, inclusive: true };
      const { messages } = await api.callWithRateLimit<Page>(methodFor(thread), { channel, ts: thread, ...range });
      const found = messages?.find(({ ts }) => ts === message);
      return found && readCard(found);
    },
    async cardsAfter({ channel, thread }, { message, at }) {
      const query = { channel, ts: thread, oldest: message ?? toSeconds(at).toFixed(6), limit: PAGE_SIZE };
      const ofBots: Message[] = [];
      let cursor: string | undefined;
      for (let pages = 0; pages < MAX_PAGES; pages++) {
        const page = await api.callWithRateLimit<Page>(methodFor(thread), { ...query, cursor });
        ofBots.push(...(page.messages ?? []).filter(({ bot_id }) => bot_id !== undefined));
        cursor = page.response_metadata?.next_cursor;
        if (!cursor) break;
      }
      if (ofBots.length === 0) return [];
      if (thread) ofBots.reverse();
      const own = await api.callWithRateLimit<{ bot_id?: string }>('auth.test', {});
      return ofBots.filter(({ bot_id }) => bot_id === own.bot_id).flatMap((one) => readCard(one) ?? []);
    },
  };
}

/** A card whose blocks Slack has refused has neither a header nor buttons, so its state cannot be read. */
function readCard({ blocks = [] }: Message): ShownCard | undefined {
  const [header, body] = blocks;
  if (header?.type !== 'header') return undefined;
  const buttons = blocks.filter(({ type }) => type === 'actions').flatMap(({ elements = [] }) => elements);
  const stepsDone = PROGRESS_BAR.exec(firstText(body))?.[1];
  return {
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
