import type { People } from '../access/people.ts';
import type { Person } from '../core/people/person.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { knownChanges } from '../runs/queue.ts';
import { personLosingAccess } from './removal-rules.ts';

/** Whether a request is about somebody's access, and this person neither made it nor gains or loses any by it. */
export function isAboutOthersAccess(request: RequestRecord, person: Person, people: People): boolean {
  const { target } = request.plan;
  const changes = knownChanges(request).filter((change) => change.kind === 'access');
  if (target.kind !== 'person' && changes.length === 0) return false;
  const subject = target.kind === 'person' ? target.id : personLosingAccess(request);
  const involved = [request.requester, subject, ...changes.map(({ givenTo }) => givenTo)];
  return !involved.some((id) => id !== undefined && people.currentId(id) === person.id);
}
