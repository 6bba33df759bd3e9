import { type Chat, GROUP_MEMORY_MS } from '../../src/core/chat/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import { checkSnowflake, type DiscordApi } from './api.ts';
import { UNKNOWN_MEMBER, UNKNOWN_USER } from './error-codes.ts';
import { discordErrorCode, failedFromDiscordError } from './errors.ts';

/** An approval never counts by a membership older than this. */
const FRESH_MS = 10_000;

interface Lookup {
  /** When the request was sent; its answer is no older than that. */
  readonly at: number;
  readonly roles: Promise<ReadonlySet<string>>;
}

/** Looks up which roles people have on the server: once in 10 s for each person, shared by all who ask. */
export function createRoleLookup(
  api: DiscordApi,
  guildId: string,
  clock: Clock,
): Pick<Chat, 'groupsOf' | 'lastKnownGroupsOf' | 'sizeOfGroup'> {
  const lookups = new Map<string, Lookup>();
  const lastAnswers = new Map<string, { readonly at: number; readonly roles: ReadonlySet<string> }>();

  async function fetchRoles(userId: string): Promise<ReadonlySet<string>> {
    const at = clock.now();
    try {
      const { roles } = await api.member(guildId, userId);
      // Everybody in a server has the role that carries the server's own id.
      const held = new Set([...roles, guildId]);
      lastAnswers.set(userId, { at, roles: held });
      return held;
    } catch (error) {
      const code = discordErrorCode(error);
      if (code === UNKNOWN_MEMBER || code === UNKNOWN_USER) {
        lastAnswers.delete(userId);
        return new Set();
      }
      lookups.delete(userId);
      throw failedFromDiscordError(error, 'Discord roles of this person not read');
    }
  }

  function forgetExpired(): void {
    for (const [user, { at }] of lookups) if (Math.abs(clock.now() - at) > FRESH_MS) lookups.delete(user);
    for (const [user, { at }] of lastAnswers) if (clock.now() - at > GROUP_MEMORY_MS) lastAnswers.delete(user);
  }

  return {
    async sizeOfGroup(group) {
      const counts = await api.roleMemberCounts(guildId).catch((error) => {
        throw failedFromDiscordError(error, 'Members of Discord roles not counted');
      });
      return group === guildId ? undefined : counts[group];
    },
    async groupsOf(userId, groups) {
      checkSnowflake(userId);
      forgetExpired();
      const lookup = lookups.get(userId) ?? { at: clock.now(), roles: fetchRoles(userId) };
      lookups.set(userId, lookup);
      const roles = await lookup.roles;
      return groups.filter((group) => roles.has(group));
    },
    lastKnownGroupsOf(userId, groups) {
      forgetExpired();
      const roles = lastAnswers.get(userId)?.roles;
      return groups.filter((group) => roles?.has(group));
    },
  };
}

/** Reads what somebody is called on the server, or on Discord if they have left the server. */
export async function fetchMemberName(api: DiscordApi, guildId: string, userId: string): Promise<string> {
  try {
    const { nick, user } = await api.member(guildId, userId);
    return nick ?? user.global_name ?? user.username;
  } catch (error) {
    if (discordErrorCode(error) !== UNKNOWN_MEMBER) throw error;
    const user = await api.user(userId);
    return user.global_name ?? user.username;
  }
}

export async function hasLeftServer(api: DiscordApi, guildId: string, userId: string): Promise<boolean> {
  try {
    await api.member(guildId, userId);
    return false;
  } catch (error) {
    const code = discordErrorCode(error);
    if (code === UNKNOWN_MEMBER || code === UNKNOWN_USER) return true;
    throw failedFromDiscordError(error, 'Discord member not read');
  }
}
