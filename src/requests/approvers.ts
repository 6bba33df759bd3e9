import { joinWithOr, type People } from '../access/people.ts';
import type { Config } from '../config/schema.ts';
import type { Chat, ChatPlace } from '../core/chat/chat.ts';
import { isChatService, PLATFORMS } from '../core/chat/platforms.ts';
import { unlessFailed } from '../core/failure.ts';
import type { PolicyNeed } from '../core/people/policy.ts';
import { rolesGiving } from '../core/people/roles.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { isDirectMessage } from '../messages/places.ts';
import type { Planning } from './planning.ts';
import { personLosingAccess } from './removal-rules.ts';

/** Lists the people whose approval would not count, whatever their role. */
export function excludedApprovers({ plan, requester, votes }: RequestRecord): readonly string[] {
  const haveApproved = votes.filter(({ kind }) => kind === 'approve').map(({ person }) => person);
  return [requester, ...haveApproved, personLosingAccess({ plan }) ?? []].flat();
}

export interface ApproversParts {
  readonly people: People;
  readonly planning: Pick<Planning, 'mayDecide'>;
}

/**
 * Lists the people whose approval would not count, and those whom a policy keeps from approving this request, as for its
 * pool. Where a policy keeps everybody, it is rather about the time or the channel, and nobody is singled out.
 */
export function peopleNotToMention(
  request: RequestRecord,
  role: string,
  { people, planning }: ApproversParts,
): readonly string[] {
  const except = excludedApprovers(request);
  const holders = people.possibleClickers.filter(({ id, roles }) => roles.includes(role) && !except.includes(id));
  const able = holders.filter(
    (holder) => planning.mayDecide('approve', request, holder, request.place, true).answer !== 'denied',
  );
  if (able.length === 0) return except;
  const unable = new Set(holders.map(({ id }) => id)).difference(new Set(able.map(({ id }) => id)));
  return [...except, ...unable];
}

/** Lists the accounts of those who could approve there. Only the requester reads a direct message. */
export function approversToMention(request: RequestRecord, role: string, place: ChatPlace, parts: ApproversParts) {
  if (isDirectMessage(place)) return [];
  return parts.people.mentionsForRole(role, place.platform, peopleNotToMention(request, role, parts));
}

/** Whether an admin must approve what the only admin has asked for. A chat group that gives the role may hold others. */
export function lacksOtherAdmin({ requester }: RequestRecord, needs: readonly PolicyNeed[], people: People): boolean {
  if (!needs.some((need) => need.kind === 'approvals' && need.role === 'admin')) return false;
  const admins = people.possibleClickers.filter(({ roles }) => roles.includes('admin'));
  return admins.length > 0 && admins.every(({ id }) => id === requester);
}

/** Says who could still approve the request: by name where they are known, and otherwise by the role. */
export function describeApprovers(request: RequestRecord, role: string, parts: ApproversParts): string {
  const { people } = parts;
  const except = peopleNotToMention(request, role, parts);
  const names = people.namesWithRole(role, except);
  return names.length > 0 ? joinWithOr(names) : people.describeRoleHolders(role, except);
}

export type CountingParts = { readonly config: Config; readonly people: People; readonly chats?: readonly Chat[] };

/** Whether too few people have a role that must approve. It only words the card, and never lowers what is needed. */
export async function lacksApprovers(request: RequestRecord, needs: readonly PolicyNeed[], parts: CountingParts) {
  for (const { role, need, have } of needs.filter((one) => one.kind === 'approvals')) {
    const isShort = () => hasFewerHolders(role, need - have, excludedApprovers(request), parts);
    if (await unlessFailed(isShort)) return true;
  }
  return false;
}

export async function examineDeparture(id: string, parts: CountingParts) {
  const { chats = [], config, people } = parts;
  const isShort = (role: string, wanted: number, gone: string[]) => hasFewerHolders(role, wanted, gone, parts);
  const leavesFewer = (role: string, wanted: number) =>
    unlessFailed(async () => (await isShort(role, wanted, [id])) && !(await isShort(role, wanted, [])));
  const platforms = chats.map(({ platform }) => platform);
  return {
    unlinked: platforms.filter((platform) => !people.accountsOf(id)[platform] && people.givesRolesOn(platform)),
    isLastAdmin: await leavesFewer('admin', 1),
    isLastApprover: !['solo', 'lead'].includes(config.policy.preset) && (await leavesFewer('operator', 2)),
  };
}

/** Somebody in two groups counts twice, so a shortage is certain. Throws Failed if a group cannot be read. */
async function hasFewerHolders(role: string, wanted: number, excluded: readonly string[], parts: CountingParts) {
  const { chats, config, people } = parts;
  if (!chats) return false;
  const except = [...new Set([...excluded, ...people.removed.ids].map((id) => people.currentId(id)))];
  const giving = rolesGiving(role, config);
  let count = Object.entries(config.people)
    .filter(([id, { roles }]) => !except.includes(id) && roles.some((held) => giving.has(held)))
    .filter(([, entry]) =>
      chats.some(({ platform }) => people.withoutDeparted([entry[platform] ?? []].flat(), platform)[0]),
    ).length;
  for (const chat of chats) {
    if (count >= wanted || !isChatService(chat.platform)) continue;
    const { groupsSetting } = PLATFORMS[chat.platform];
    const groups = [...new Set([...giving].flatMap((name) => config.roles[name]?.[groupsSetting] ?? []))];
    for (const group of groups) {
      count += (await chat.sizeOfGroup?.(group)) ?? Number.POSITIVE_INFINITY;
      for (const account of except.flatMap((id) => people.accountsOf(id)[chat.platform] ?? []))
        count -= (await chat.groupsOf(account, [group])).length;
    }
  }
  return count < wanted;
}
