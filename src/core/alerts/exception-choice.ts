import {
  type AcceptedState,
  allowsAbsentNode,
  allowsAbsentStorage,
  type ExceptionSubject,
  isAbout,
} from './exceptions.ts';
import { describeSilence, type Incident, serverOfSilence } from './incident.ts';
import { openMembers } from './members.ts';
import { hasTrait, isKind, kindWithAliases } from './news-kinds.ts';
import { type Problem, problemsOfAlert, stateOf } from './problems.ts';

/** This file helps a person to make an exception: which one fits an alert, and what it will do. */

/** Whether it reports something that happened once, so that it can be closed by hand. */
export const isAboutPastEvent = (alert: Pick<Incident, 'news'>): boolean =>
  openMembers(alert).every(
    ({ kind, facts }) =>
      facts?.isUncheckable ||
      hasTrait(kind, 'failedRun') ||
      isKind(kind, 'backup-succeeded-with-warnings', 'guest-out-of-memory') ||
      (hasTrait(kind, 'oneOff') && facts?.disk === undefined && !facts?.stillDown),
  );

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

/** Both are phrases, to follow `Not posted:` and `Still posted:`. */
export function describeCoverage(subject: ExceptionSubject, hasEnd: boolean): { hidden: string; posted: string } {
  const name = describeSilence({ ...subject, kind: undefined });
  const later = hasEnd ? 'whatever is still wrong at the end' : 'any state that gets worse';
  if (allowsAbsentNode(subject)) {
    const isAll = hasEnd && !subject.kind;
    return {
      hidden: `${isAll ? `alerts about ${name}` : `that ${name} is off`}, and what its absence does to quorum, guests, links and replication`,
      posted: `a loss of quorum that makes HA reset a node, ${isAll ? '' : 'failovers, new faults while it runs, '}and ${later}`,
    };
  }
  if (!allowsAbsentStorage(subject))
    return {
      hidden: subject.alerts ? 'this alert, also when it comes back' : `alerts about ${describeSilence(subject)}`,
      posted: `all other problems, and ${later}`,
    };
  const hidden = `that ${name} is ${subject.kind ? '' : 'almost full or '}unreachable`;
  if (hasEnd && serverOfSilence(subject) && !subject.kind && !subject.datastore)
    return { hidden: `${hidden}, and the backups that fail because of it`, posted: later };
  return { hidden, posted: `backups that fail or become too old, and ${later}` };
}
