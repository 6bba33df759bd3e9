import type { People } from '../access/people.ts';
import type { Person } from '../core/people/person.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { knownChanges } from '../runs/queue.ts';
import { personLosingAccess } from './removal-rules.ts';

/** Whether a request is about somebody's access, and this person neither made it nor gains or loses any by it. */
export function isAboutOthersAccess(request: RequestRecord, person: Person, people: People): boolean {
  const { target, risks } = request.plan;
  const changes = knownChanges(request).filter((change) => change.kind === 'access');
  // A clone, restore or rollback lists the people whose keys are on its disks.
  const onDisks = risks.flatMap(({ code, items = [] }) =>
    ['access-returns', 'access-lost'].includes(code) ? items : [],
  );
  if (target.kind !== 'person' && changes.length === 0 && onDisks.length === 0) return false;
  const subject = target.kind === 'person' ? target.id : personLosingAccess(request);
  const involved = [request.requester, subject, ...onDisks, ...changes.map(({ givenTo }) => givenTo)];
  return !involved.some((id) => id !== undefined && people.currentId(id) === person.id);
}
