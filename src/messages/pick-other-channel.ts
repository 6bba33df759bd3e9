import type { Config } from '../config/schema.ts';
import type { Chat, ChatPlace } from '../core/chat/chat.ts';
import { Failed, isLastingRefusal } from '../core/failure.ts';
import type { OutboxMessage, Store } from '../core/store/store.ts';
import { isAlertMessageKey, isNoticeMessageKey, isReminderKey, requestOfNoticeKey } from './keys.ts';
import { alertPlaces, coversAllGuests, escalationPlaces, placeKey, placeOfChannelSetting } from './places.ts';

export interface Fallback {
  readonly place: ChatPlace;
  /** The key that the same alert has there, in case it is posted there anyway. */
  readonly twinKey?: string;
}

export type FindFallback = (
  key: string,
  place: ChatPlace,
  refuses?: (place: ChatPlace) => boolean,
) => Fallback | undefined;

/**
 * Lists the alert channels that can stand in for one, those on another platform first. A channel for commands cannot,
 * since its readers may not be meant to see every guest.
 */
export function substitutesOf(config: Pick<Config, 'clusters'>, failing: ChatPlace): readonly ChatPlace[] {
  const isFailing = (place: ChatPlace) => placeKey(place) === placeKey(failing);
  const clusters = Object.values(config.clusters).filter(({ alerts }) =>
    alerts.map(placeOfChannelSetting).some(isFailing),
  );
  const places = clusters[0]?.alerts.map(placeOfChannelSetting) ?? [];
  const seesAll = (place: ChatPlace) =>
    clusters.every(({ alerts }) =>
      alerts.some((rule) => placeKey(placeOfChannelSetting(rule)) === placeKey(place) && coversAllGuests(rule)),
    );
  return [
    ...places.filter(({ platform }) => platform !== failing.platform),
    ...places.filter((place) => place.platform === failing.platform && !isFailing(place) && seesAll(place)),
  ];
}

/**
 * Finds where an alert is posted while its channel refuses it, or its platform is unreachable. Replies in threads are not
 * moved, since the card holds what they say.
 */
export function createFallbackFinder(config: Pick<Config, 'clusters'>): FindFallback {
  return (key, failing, refuses = () => false) => {
    if (!isAlertMessageKey(key) || failing.thread !== undefined) return undefined;
    const place = substitutesOf(config, failing).find(
      (other) => !refuses(other) && (other.platform !== failing.platform || refuses(failing)),
    );
    return place && { place, twinKey: key.replace(placeKey(failing), placeKey(place)) };
  };
}

/**
 * Commands also work in channels where the bot can only answer, and only for some minutes. News of a request that nothing
 * else takes goes where that request would be escalated, on the platform that knows the requester's account.
 */
export async function findOutcomeFallback(
  key: string,
  config: Config,
  store: Pick<Store, 'request'>,
): Promise<Fallback | undefined> {
  const id = requestOfNoticeKey(key);
  const request = id && (await store.request(id));
  if (!request) return undefined;
  const { platform, channel } = request.place;
  const place = escalationPlaces(config, request).find((one) => one.platform === platform && one.channel !== channel);
  return place && { place };
}

/** An alert or a notice waits for its channel as long as the config names it. Its reminders would only pile up. */
export function waitsForChannel(config: Config, key: string, place: ChatPlace): boolean {
  if (!(isAlertMessageKey(key) || isNoticeMessageKey(key)) || isReminderKey(key) || place.thread !== undefined)
    return false;
  return Object.keys(config.clusters).some((name) => alertPlaces(config, name).map(placeKey).includes(placeKey(place)));
}

/** Only a certain refusal leads to the next place, so the message is never posted in two. */
export async function postInFirstOpenPlace(chat: Chat, { card, key, place }: OutboxMessage, mayBePosted: boolean) {
  let refusal: Failed | undefined;
  for (const candidate of [place, ...(card.otherPlaces ?? [])]) {
    try {
      return await chat.post(candidate, card, key, mayBePosted);
    } catch (error) {
      if (!(error instanceof Failed) || !isLastingRefusal(error.failure)) throw error;
      refusal ??= error;
    }
  }
  throw refusal;
}
