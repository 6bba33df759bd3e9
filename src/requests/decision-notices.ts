import { HOUR, toMs } from '../core/basics/time-units.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import type { Store } from '../core/store/store.ts';
import { approvalNoticeKey, requestCardKey } from '../messages/keys.ts';
import type { Outbox } from '../messages/outbox.ts';
import { placeKey, threadOf } from '../messages/places.ts';
import { approvalNotice } from './cards/approval-notice.ts';
import { asReply, withoutHiddenGuests } from './cards/as-posted.ts';
import { denialCard } from './cards/denial-notice.ts';
import type { SharedScene } from './cards/plan-card.ts';
import { placesOfRequester } from './end-notices.ts';

/** Mentions the requester for a decision after which nothing runs. */

type Parts = { readonly outbox: Outbox; readonly store: Store };

/** After this time the requester knows of a decision, or has asked again. So an upgrade announces no old ones. */
const FRESH_MS = toMs(HOUR);

/** What is due follows from the store alone, so every drawing of a card calls this, also the first after a crash. */
export async function notifyOfDecision(request: RequestRecord, scene: SharedScene, parts: Parts): Promise<void> {
  const { actor, endedAt, id, plan, requester, state, votes } = request;
  if (actor.platform === 'bot') return;
  const isFresh = (at: number | undefined) => at !== undefined && scene.now - at < FRESH_MS;
  const isDeniedByOther = votes.some(({ kind, person }) => kind === 'deny' && person !== requester);
  if (state === 'denied' && isDeniedByOther && isFresh(endedAt)) return notifyOfDenial(request, scene, parts);
  // A request that waits for its requester would expire unnoticed, so that notice is never too late.
  if (state === 'waiting') return notifyOfApproval(request, scene, parts);
  if (state !== 'approved' || !plan.at || plan.at.epochMs <= scene.now) return;
  // A request that was on hold is approved long after its last vote.
  const approval = (await parts.store.auditOf(id)).findLast(({ kind }) => kind === 'approved');
  if (isFresh(approval?.at)) await notifyOfApproval(request, scene, parts);
}

async function notifyOfDenial(request: RequestRecord, { nameOf }: SharedScene, { outbox, store }: Parts) {
  const posted = (await store.message(requestCardKey(request.id)))?.posted;
  if (!posted?.message) return;
  const place = threadOf(posted);
  const card = { ...denialCard(request, nameOf, place), otherPlaces: placesOfRequester(request) };
  await outbox.show(`denied/${request.id}`, place, asReply(card, request));
}

async function notifyOfApproval(request: RequestRecord, scene: SharedScene, { outbox, store }: Parts) {
  const key = approvalNoticeKey(request.id, request.state);
  const card = approvalNotice(request, scene);
  if (!card || (await store.message(key))) return;
  // Earlier releases left this to the reminder.
  const reminder = await store.message(`reminder/${request.id}/${placeKey(request.place)}`);
  if (request.state === 'waiting' && reminder?.card.mentions?.includes(request.actor.id)) return;
  const [place = request.place, ...otherPlaces] = placesOfRequester(request, scene.now);
  await outbox.show(key, place, { ...asReply(withoutHiddenGuests(card, request), request), otherPlaces });
}
