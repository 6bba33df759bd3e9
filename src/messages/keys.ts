import type { Place } from '../core/chat.ts';
import { placeKey } from './places.ts';

/** These are the keys of messages in the outbox. They are stored, so a changed key would post a second message. */

/** The card of a request where it was asked for. */
export const requestKey = (id: string): string => `card/${id}`;
/** The same card on another platform, for those who may approve it. */
export const mirrorKey = (id: string, place: Place): string => `${requestKey(id)}/${placeKey(place)}`;
/** The same card where it is escalated because nobody answered. */
export const calledKey = (id: string, place: Place): string => `${requestKey(id)}/called/${placeKey(place)}`;

/** The keys of all messages about an incident begin with this. */
export const noticeOf = (incident: string): string => `incident/${incident}`;
export const messageKey = (incident: string, place: Place): string => `${noticeOf(incident)}/${placeKey(place)}`;
