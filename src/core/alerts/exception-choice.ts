import { type AcceptedState, type ExceptionSubject, isAbout } from './exceptions.ts';
import type { Incident } from './incident.ts';
import { isKind, kindWithAliases } from './news-kinds.ts';
import { type Problem, problemsOfAlert, stateOf } from './problems.ts';

/** This file chooses the exception that fits an alert. */

/** Returns the narrowest subject that covers the alert and what follows from it. `allNodes` are those of its cluster. */
export function subjectOfAlert(alert: Pick<Incident, 'news'>, allNodes: readonly string[]): ExceptionSubject {
  const problems = problemsOfAlert(alert, allNodes);
  const subjects = [...new Map(problems.map(subjectOf).map((one) => [JSON.stringify(one), one])).values()];
  return (subjects.length === 1 && subjects[0]) || { alerts: [...new Set(problems.map(({ key }) => key))] };
}

function subjectOf(problem: Problem): ExceptionSubject | undefined {
  const { kind, vmid, needs, storages, server, datastore, news } = problem;
  if (problem.isRefusal) return undefined;
  if (problem.swappedOutOf) return { storage: problem.swappedOutOf, kind: 'storage-offline' };
  if (needs[0] && (problem.isNodeAbsence || isKind(kind, 'cluster-blind', 'quorum-lost')))
    return { node: needs[0], kind: 'node-lost' };
  const storage = server ?? storages[0];
  if (storage && kindWithAliases(kind).includes('storage-offline'))
    return {
      storage,
      ...(datastore && { datastore }),
      ...(news?.node && { node: news.node }),
      kind: 'storage-offline',
    };
  return vmid !== undefined && isKind(kind, 'backup-not-covered', 'guest-down', 'guest-unresponsive')
    ? { vmid, kind }
    : undefined;
}

/** Returns how bad the subject is now, by the open alerts of its cluster. */
export function acceptedStates(subject: ExceptionSubject, open: readonly Pick<Incident, 'news'>[]): AcceptedState[] {
  const problems = open.flatMap((alert) => problemsOfAlert(alert, [])).filter((problem) => isAbout(subject, problem));
  return [...new Set(problems.flatMap(({ news }) => news ?? []))].map(stateOf);
}
