import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { GROUP_MEMORY_MS } from '../../src/core/chat/chat.ts';
import { hasElapsed } from '../../src/core/clock.ts';
import { fail } from '../../src/core/failure.ts';
import { retryAfterMs, type SlackApi } from './api.ts';
import { redactedReason } from './log.ts';

const FRESH_MS = 10_000;
const LOOKUPS_A_MINUTE = 20;

/** How long an answer serves, so that all groups together stay within what Slack allows. */
const cacheTimeMs = (groups: number): number =>
  Math.max(FRESH_MS, toMs(MINUTE) / Math.max(1, Math.floor(LOOKUPS_A_MINUTE / groups)));

/**
 * Looks up who is in a user group, with one lookup shared by all who ask meanwhile. While Slack says to wait, every
 * lookup fails at once.
 */
export function groupLookup(api: SlackApi, now: () => number) {
  const lookups = new Map<string, { at: number; members: Promise<ReadonlySet<string>> }>();
  const lastAnswers = new Map<string, { at: number; members: ReadonlySet<string> }>();
  const groupsInUse = new Set<string>();
  let rateLimit = { at: 0, pauseMs: 0 };

  const fetchMembers = async (group: string): Promise<ReadonlySet<string>> => {
    if (!hasElapsed(rateLimit.pauseMs, rateLimit.at, now())) return failAsRateLimited(group);
    const at = now();
    try {
      const { users } = await api.call<{ users?: readonly string[] }>('usergroups.users.list', { usergroup: group });
      const members = new Set(users ?? []);
      lastAnswers.set(group, { at, members });
      return members;
    } catch (error) {
      lookups.delete(group);
      const pauseMs = retryAfterMs(error);
      if (pauseMs === undefined)
        return fail(
          'unavailable',
          {
            what: `Members of the Slack group ${group} not read`,
            why: redactedReason(error),
            next: 'try again, or list the people in the config',
          },
          error,
        );
      rateLimit = { at: now(), pauseMs };
      return failAsRateLimited(group);
    }
  };

  const membersOf = (group: string): Promise<ReadonlySet<string>> => {
    groupsInUse.add(group);
    const last = lookups.get(group);
    if (last) {
      const ageMs = now() - last.at;
      if (ageMs >= 0 && ageMs < cacheTimeMs(groupsInUse.size)) return last.members;
    }
    const members = fetchMembers(group);
    lookups.set(group, { at: now(), members });
    members.catch(() => {
      if (lookups.get(group)?.members === members) lookups.delete(group);
    });
    return members;
  };

  return {
    sizeOfGroup: async (group: string) => (await membersOf(group)).size,
    async groupsOf(userId: string, groups: readonly string[]): Promise<readonly string[]> {
      const isMember = await Promise.all(groups.map(async (group) => (await membersOf(group)).has(userId)));
      return groups.filter((_, index) => isMember[index]);
    },
    lastKnownGroupsOf(userId: string, groups: readonly string[]): readonly string[] {
      return groups.filter((group) => {
        const last = lastAnswers.get(group);
        return last !== undefined && now() - last.at <= GROUP_MEMORY_MS && last.members.has(userId);
      });
    },
  };
}

const failAsRateLimited = (group: string): never =>
  fail('unavailable', {
    what: `Members of the Slack group ${group} not read`,
    why: 'Slack limits how often user groups may be read',
    next: 'try again in a minute',
    sent: 'refused',
    status: 429,
  });
