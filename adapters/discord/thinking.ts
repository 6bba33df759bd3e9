import { type APIInteraction, PermissionFlagsBits } from 'discord.js';
import type { Calls, Handle } from './api.ts';

/** The message that says "thinking…". Its id is needed only by an answer that outlasts the token of its command. */

const PAGE = 100;
const READS = PermissionFlagsBits.ViewChannel | PermissionFlagsBits.ReadMessageHistory;

/** Where it cannot, the acknowledgement has to ask for the id, and takes longer. */
export const canBeFound = ({ app_permissions }: Pick<APIInteraction, 'app_permissions'>): boolean =>
  (BigInt(app_permissions) & READS) === READS;

/** Its id, unless somebody has deleted it. Ids grow with time, so the search ends at that of the command. */
export async function findThinking(calls: Calls, room: string, to: Handle): Promise<string | undefined> {
  let before: string | undefined;
  do {
    const messages = await calls.recent(room, PAGE, before);
    const found = messages.findLast((message) => message.interaction_metadata?.id === to.id);
    if (found) return found.id;
    before = messages[PAGE - 1]?.id;
  } while (before !== undefined && BigInt(before) > BigInt(to.id));
  return undefined;
}
