import { either, type People } from '../access/people.ts';
import type { RequestRecord } from '../core/request.ts';
import type { Planning } from './planning.ts';

/** Whose approval would not count, whatever their role: who asked, who has approved, whose second factor it would end. */
export function cannotApprove({ action, plan, requester, votes }: RequestRecord): readonly string[] {
  const said = votes.filter(({ kind }) => kind === 'approve').map(({ person }) => person);
  return [requester, ...said, ...(action === 'factor.reset' ? [plan.target.id] : [])];
}

interface Deciders {
  readonly people: People;
  readonly planning: Pick<Planning, 'mayDecide'>;
}

/**
 * The same, and those whom a policy keeps from approving this one, as for its pool. Where it keeps everybody, it is
 * rather about the time or the channel, and nobody is singled out.
 */
export function notToCall(request: RequestRecord, role: string, { people, planning }: Deciders): readonly string[] {
  const except = cannotApprove(request);
  const holders = people.mayBeHere.filter(({ id, roles }) => roles.includes(role) && !except.includes(id));
  const able = holders.filter(
    (one) => planning.mayDecide('approve', request, one, request.place, true).answer !== 'denied',
  );
  if (able.length === 0) return except;
  const unable = new Set(holders.map(({ id }) => id)).difference(new Set(able.map(({ id }) => id)));
  return [...except, ...unable];
}

/** Who could still approve it: by name where they are known. */
export function approversOf(request: RequestRecord, role: string, parts: Deciders): string {
  const { people } = parts;
  const except = notToCall(request, role, parts);
  const names = people.namesWith(role, except);
  return names.length > 0 ? either(names) : people.whoHas(role, except);
}
