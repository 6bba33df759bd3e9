import type { Config } from '../config/schema.ts';
import type { Card, Link, Text } from '../core/card.ts';
import type { Chat, Place, Posted } from '../core/chat.ts';
import { PLATFORMS } from '../core/platforms.ts';
import type { Store } from '../core/store.ts';
import { calledKey, messageKey, mirrorKey, requestKey } from './keys.ts';
import { alertPlace, approvalPlaces, calledPlaces, isDirect, placeKey, places } from './places.ts';

/** Addresses of messages that a text leads to. */

export interface LinkParts {
  readonly config: Config;
  readonly store: Pick<Store, 'incident' | 'message' | 'request'>;
  readonly chats: readonly Pick<Chat, 'platform' | 'linkTo'>[];
}

type Reader = Pick<Place, 'platform' | 'channel'>;
export type FindLink = (to: Link['to'], reader: Reader) => Promise<string | undefined>;

/** The message that tells of it: in the reader's own channel, else on their platform, else on another one. */
export function linkFinder({ chats, config, store }: LinkParts): FindLink {
  const byPlatform = new Map(chats.map((chat) => [chat.platform, chat]));
  const keysOf = async (to: Link['to']): Promise<readonly string[]> => {
    if ('alert' in to) {
      const incident = await store.incident(to.alert);
      const cluster = incident?.cluster ?? '';
      const { alerts = [] } = config.clusters[cluster] ?? {};
      const told = alerts.length > 0 ? alerts.map(alertPlace) : places(config, cluster);
      return told.map((place) => messageKey(to.alert, place));
    }
    const request = await store.request(to.request);
    if (!request) return [];
    return [
      requestKey(request.id),
      ...approvalPlaces(config, request).map((place) => mirrorKey(request.id, place)),
      ...calledPlaces(config, request).map((place) => calledKey(request.id, place)),
    ];
  };
  return async (to, reader) => {
    const found: Posted[] = [];
    for (const key of new Set(await keysOf(to))) {
      const posted = (await store.message(key))?.posted;
      // Without an id it was given up.
      if (posted?.message) found.push(posted);
    }
    const far = (posted: Posted) =>
      placeKey(posted) === placeKey(reader) ? 0 : posted.platform === reader.platform ? 1 : 2;
    const [nearest] = found
      .filter((posted) => !isDirect(posted) || far(posted) === 0)
      .filter(({ platform }) => PLATFORMS[platform].hasPublicLinks || reader.platform === platform)
      .toSorted((one, other) => far(one) - far(other));
    return nearest && byPlatform.get(nearest.platform)?.linkTo?.(nearest);
  };
}

/** The card with the addresses that its links have for this reader. */
export async function withLinks(card: Card, reader: Reader, find: FindLink): Promise<Card> {
  const { details, facts, lines } = card;
  const texts = [...(lines ?? []), ...(details ?? []), ...(facts ?? []).map(({ value }) => value)];
  if (!texts.some(hasLink)) return card;
  const linked = async (text: Text): Promise<Text> => {
    if (typeof text === 'string') return text;
    const parts = text.map(async (part) => {
      if (typeof part === 'string' || !('says' in part)) return part;
      const url = await find(part.to, reader);
      return { says: part.says, to: part.to, ...(url === undefined ? {} : { url }) };
    });
    return Promise.all(parts);
  };
  const all = (some: readonly Text[]) => Promise.all(some.map(linked));
  return {
    ...card,
    ...(lines ? { lines: await all(lines) } : {}),
    ...(details ? { details: await all(details) } : {}),
    ...(facts
      ? { facts: await Promise.all(facts.map(async ({ label, value }) => ({ label, value: await linked(value) }))) }
      : {}),
  };
}

const hasLink = (text: Text): boolean =>
  typeof text !== 'string' && text.some((part) => typeof part !== 'string' && 'says' in part);
