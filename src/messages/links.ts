import type { Config } from '../config/schema.ts';
import type { CardLink } from '../core/chat/card.ts';
import type { Chat, ChatPlace, PostedMessage } from '../core/chat/chat.ts';
import { PLATFORMS } from '../core/chat/platforms.ts';
import type { Store } from '../core/store/store.ts';
import { alertCardKey, allRequestCardKeys } from './keys.ts';
import { isDirectMessage, noticePlaces, placeKey, placeOfChannelSetting } from './places.ts';

/** A card can link to an alert or a request. This file finds the address of the message that shows it. */

export interface LinkParts {
  readonly config: Config;
  readonly store: Pick<Store, 'incident' | 'message' | 'request'>;
  readonly chats: readonly Pick<Chat, 'platform' | 'linkTo'>[];
}

type Reader = Pick<ChatPlace, 'platform' | 'channel'>;
export type FindLink = (to: CardLink['to'], reader: Reader) => Promise<string | undefined>;

/** Links to the message about an alert or a request: in the reader's channel, else on their platform, else on another. */
export function linkFinder(parts: LinkParts): FindLink {
  const byPlatform = new Map(parts.chats.map((chat) => [chat.platform, chat]));
  return async (to, reader) => {
    const messages: PostedMessage[] = [];
    for (const key of new Set(await messageKeysOf(to, parts))) {
      const posted = (await parts.store.message(key))?.posted;
      // A message without an id was given up.
      if (posted?.message && canOpen(posted, reader)) messages.push(posted);
    }
    const nearest =
      messages.find((posted) => placeKey(posted) === placeKey(reader)) ??
      messages.find((posted) => posted.platform === reader.platform) ??
      messages[0];
    return nearest && byPlatform.get(nearest.platform)?.linkTo?.(nearest);
  };
}

async function messageKeysOf(to: CardLink['to'], { config, store }: LinkParts): Promise<readonly string[]> {
  if ('alert' in to) {
    const incident = await store.incident(to.alert);
    const cluster = incident?.cluster ?? '';
    const { alerts = [] } = config.clusters[cluster] ?? {};
    const channels = alerts.length > 0 ? alerts.map(placeOfChannelSetting) : noticePlaces(config, cluster);
    return channels.map((place) => alertCardKey(incident ?? { id: to.alert }, place));
  }
  const request = await store.request(to.request);
  return request ? allRequestCardKeys(config, request) : [];
}

function canOpen(posted: PostedMessage, reader: Reader): boolean {
  if (isDirectMessage(posted)) return placeKey(posted) === placeKey(reader);
  return PLATFORMS[posted.platform].hasPublicLinks || posted.platform === reader.platform;
}
