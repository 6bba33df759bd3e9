import { joinWithOr, type People } from '../access/people.ts';
import type { PolicyNeed } from '../core/people/policy.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import type { Planning } from './planning.ts';
import { personLosingAccess } from './removal-rules.ts';

/** Lists the people whose approval would not count, whatever their role. */
export function excludedApprovers({ plan, requester, votes }: RequestRecord): readonly string[] {
  const haveApproved = votes.filter(({ kind }) => kind === 'approve').map(({ person }) => person);
  return [requester, ...haveApproved, personLosingAccess({ plan }) ?? []].flat();
}

interface ApproversParts {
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
