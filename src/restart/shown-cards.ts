import type { BasicParts } from '../config/basic-parts.ts';
import { DAY, toMs } from '../core/basics/time-units.ts';
import type { CardDecision } from '../core/chat/card.ts';
import type { Chat, ChatHistory, ChatPlace, ShownCard } from '../core/chat/chat.ts';
import { platformOfChannel } from '../core/chat/platforms.ts';
import { Failed } from '../core/failure.ts';
import { isApprovedForSetTime } from '../core/plans/due.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import type { OutboxMessage, Store } from '../core/store/store.ts';
import { readDecisionFooter } from '../messages/decision-footer.ts';
import { allRequestCardKeys } from '../messages/keys.ts';
import { placeKey, sharedPlaces } from '../messages/places.ts';

/** The store is written before the chat, so a card that is ahead of the store proves that the store is an older copy. */

export type CardReadingParts = Pick<BasicParts, 'config' | 'chats' | 'store'>;

/**
 * - `ended`: the card shows a result or a decision that the store lacks.
 * - `further`: it shows a run that has got further than the journal.
 * - `voted`: it shows a vote or an approval that the store lacks, but no run.
 * - `agrees`: it shows nothing that the store lacks.
 * - `unreadable`: it was deleted, or the bot may not read it.
 * - `no-answer`: the chat cannot be reached.
 */
export type CardEvidence = (typeof STRONGEST_FIRST)[number];
const STRONGEST_FIRST = ['ended', 'further', 'voted', 'agrees', 'no-answer', 'unreadable'] as const;
/** A cancellation may have reached only the copy that cannot be read. */
const MOST_DOUBTFUL_FIRST = ['ended', 'further', 'unreadable', 'no-answer', 'agrees'] as const;

/** Tells a chat that is away, and is worth asking again, from one that refuses. */
export async function askChat<T>(
  chats: readonly Chat[],
  { platform }: ChatPlace,
  read: (history: ChatHistory) => Promise<T | undefined>,
): Promise<T | 'no-answer' | 'unreadable'> {
  const history = chats.find((chat) => chat.platform === platform)?.history;
  try {
    return (history && (await read(history))) ?? 'unreadable';
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return error.failure.kind === 'unavailable' || error.failure.sent === 'unknown' ? 'no-answer' : 'unreadable';
  }
}

/** The channels of the config, and those in which people have lately asked for something or still wait for it. */
export async function channelsWithDecisions({ chats, config, store }: CardReadingParts): Promise<readonly ChatPlace[]> {
  const configured = Object.entries(config.clusters).flatMap(([cluster, { channels }]) => [
    ...channels.map((channel) => ({ platform: platformOfChannel(channel, config), channel })),
    ...sharedPlaces(config, cluster),
  ]);
  const requests = [...(await store.requests({})), ...(await store.requests({ states: ['approved'] }))];
  const used = requests.map(({ place: { platform, channel } }) => ({ platform, channel }));
  const places = new Map([...configured, ...used].map((place) => [placeKey(place), place]));
  return [...places.values()].filter((place) => chats.some((chat) => chat.platform === place.platform && chat.history));
}

/** Reads every copy of a request's card. It is undefined if none is known to have been posted. */
export async function readPostedCards(
  request: RequestRecord,
  parts: CardReadingParts,
  onCard?: (card: ShownCard) => void,
): Promise<CardEvidence | undefined> {
  const { chats, config, store } = parts;
  const keys = allRequestCardKeys(config, request);
  const found = await Promise.all(
    keys.map(async (key) => {
      const message = await store.message(key);
      const shown = message && (await readShownCard(chats, message, request.id));
      if (typeof shown !== 'object') return shown;
      onCard?.(shown);
      return compareCard(shown, request.id, store, message);
    }),
  );
  const order = isApprovedForSetTime(request) ? MOST_DOUBTFUL_FIRST : STRONGEST_FIRST;
  return order.find((evidence) => found.includes(evidence));
}

/** The clocks of the bot and of the chat are taken to differ by no more than this. */
const CLOCK_ERROR_MS = toMs(DAY);

/**
 * The store may have been copied before the chat's answer to a post was noted. The card is then older than the store's
 * last sign of life, so no search for later cards meets it, and yet the outbox may find it and edit it.
 */
async function readShownCard(
  chats: readonly Chat[],
  { at, perhaps, place, posted }: OutboxMessage,
  id: string,
): Promise<ShownCard | 'no-answer' | 'unreadable' | undefined> {
  if (posted?.message) return askChat(chats, posted, (history) => history.card(posted));
  if (!perhaps) return undefined;
  const cards = await askChat(chats, place, (history) => history.cardsAfter(place, { at: at - CLOCK_ERROR_MS }));
  if (cards === 'no-answer') return cards;
  // A channel that refuses to be read may well have refused the post.
  return cards === 'unreadable' ? undefined : cards.findLast((card) => subjectOf(card)?.id === id);
}

export const subjectOf = ({ decision, footer }: ShownCard) => decision ?? readDecisionFooter(footer);

/** Without typed data, the stage is told from how the card looks. A card as plain text may not show it. */
export function stageOf({ decision, refs, isBusy, stepsDone }: ShownCard): CardDecision['stage'] | undefined {
  if (decision) return decision.stage;
  if (stepsDone !== undefined && isBusy !== false) return 'running';
  if (isBusy) return 'approved';
  if (refs.some((ref) => /^\w+\.(approve|confirm|deny|withdraw)\./.test(ref))) return 'waiting';
  return isBusy === false ? 'ended' : undefined;
}

/** A card may also be behind the store, since a process can die before it has edited it. That proves nothing. */
export async function compareCard(
  shown: ShownCard,
  id: string,
  store: Pick<Store, 'auditOf' | 'request' | 'steps'>,
  message?: OutboxMessage,
): Promise<CardEvidence> {
  const request = await store.request(id);
  if (!request || request.endedAt !== undefined) return 'agrees';
  const stage = stageOf(shown);
  const count = shown.decision?.count ?? shown.stepsDone ?? 0;
  if (stage === 'running') {
    const ended = (await store.steps(id)).filter(({ state }) => state !== 'pending' && state !== 'intent');
    return request.startedAt === undefined || count > ended.length ? 'further' : 'agrees';
  }
  // A request that was sent back has lost its votes, which its card shows until it is edited.
  const isEdited = message?.card.decision?.stage === 'waiting' && message.shows >= message.version;
  const wasSentBack = !isEdited && (await store.auditOf(id)).some(({ kind }) => kind === 'asks-again');
  const mayShowVotes = request.state !== 'waiting' || wasSentBack;
  if (stage === 'waiting') return mayShowVotes || count <= request.votes.length ? 'agrees' : 'voted';
  if (stage === 'approved' && mayShowVotes) return 'agrees';
  // Without a set time, its run has begun a moment later.
  if (stage === 'approved') return request.plan.at ? 'voted' : 'further';
  // Policies can leave a waiting card without any button.
  if (!shown.decision && message && message.card.tone !== 'busy' && !message.card.actions?.length) return 'unreadable';
  return stage === 'ended' || !mayShowVotes ? 'ended' : 'unreadable';
}
