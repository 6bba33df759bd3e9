import type { BasicParts } from '../config/basic-parts.ts';
import { toMs } from '../core/basics/time-units.ts';
import { isBeforeSetTime } from '../core/plans/due.ts';
import { describeWhatStepsMade, manualCleanupLines } from '../core/plans/leftover-lines.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { within } from '../core/waiting/within.ts';
import { isKeyOfRequest, requestCardKey } from '../messages/keys.ts';
import { NEVER_POSTED, type Outbox } from '../messages/outbox.ts';
import type { RequestMessages } from '../requests/messages.ts';
import { type CardEvidence, type CardReadingParts, readPostedCards } from './shown-cards.ts';

export interface ClosingParts extends Pick<BasicParts, 'store' | 'clock'> {
  readonly outbox: Outbox;
  readonly messages: RequestMessages;
}

/**
 * Ends a request of which the store may not know everything. Nothing is continued or undone. A run that may be half done
 * keeps its locks until a person has checked it.
 */
export async function closeAsUnknown(
  request: RequestRecord,
  card: CardEvidence,
  why: string,
  { store, messages, clock }: ClosingParts,
): Promise<void> {
  const { id, plan } = request;
  const keepsCard = card === 'ended' || card === 'unreadable';
  for (const { key, place, posted, version } of await store.undelivered())
    if (isKeyOfRequest(key, id) && (keepsCard || key !== requestCardKey(id)))
      await store.markDelivered(key, posted ?? { ...place, message: NEVER_POSTED }, version);

  const mayBeHalfDone = card === 'further' || (card !== 'ended' && request.startedAt !== undefined);
  const state = mayBeHalfDone ? 'in-doubt' : 'expired';
  const at = clock.now();
  const cannotHaveRun = !mayBeHalfDone && isBeforeSetTime(plan, at);
  const mayHaveRun = `It may have run or been ${plan.at ? 'cancelled' : 'denied'}. Check that before you ask again.`;
  const left = mayBeHalfDone || cannotHaveRun ? [] : [mayHaveRun];
  if (mayBeHalfDone) {
    left.push(...describeWhatStepsMade(plan.steps, await store.steps(id)));
    left.push(...plan.steps.filter(({ temporary }) => temporary).flatMap((step) => manualCleanupLines(step, id)));
  }
  let note = `${why}, so ${card === 'ended' ? 'only its card shows' : 'the bot does not know'} what became of this request`;
  if (cannotHaveRun) note = `${why}, so it may have forgotten ${card === 'voted' ? 'an approval' : 'a cancellation'}`;
  await store.changeRequestState(id, [request.state], state, { endedAt: at, note, left }, [
    { at, id, kind: 'outcome', who: 'bot', body: { state, note, left, isUnknown: true, keepsCard } },
  ]);

  // An edit notifies nobody, and an unreadable card gets none. One that shows the end has said all there is to say.
  const isNews = card === 'unreadable' || (card !== 'ended' && request.actor.platform !== 'bot');
  const closed = isNews && (await store.request(id));
  if (closed) await messages.showOutcome(closed, await store.steps(id), true);
}

const CARD_AWAITED_MS = toMs(10);

/**
 * A machine that is rolled back together with its memory has an older store without any start, so the card is read once
 * more at a set time. Resolves whether the request was closed.
 */
export async function closeIfCardIsAhead(
  request: RequestRecord,
  parts: CardReadingParts & ClosingParts,
): Promise<boolean> {
  const card = await within(CARD_AWAITED_MS, readPostedCards(request, parts));
  if (card !== 'ended' && card !== 'further') return false;
  await closeAsUnknown(request, card, 'The store of Bascule is older than the chat', parts);
  return true;
}
