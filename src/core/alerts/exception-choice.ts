import { DAY, toMs } from '../basics/time-units.ts';
import type { KeptRecords } from '../store/kept-records.ts';
import { isOngoing, isSpent } from './exception-record.ts';
import { type AcceptedState, allowsAbsentNode, type ExceptionSubject, isAbout } from './exceptions.ts';
import { type Incident, readActiveSilences } from './incident.ts';
import { isKind, kindWithAliases } from './news-kinds.ts';
import { type JudgedAlert, type Problem, problemsOfAlert, stateOf } from './problems.ts';
import { hasGuests } from './seen-states.ts';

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
  if (needs[0] && problem.isAbsence) return { node: needs[0], kind: 'node-lost' };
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

/** Whether the problem is one for which that subject is named: its own, or the sign of its absence. */
const concerns = (subject: ExceptionSubject, problem: Problem): boolean =>
  isAbout(subject, problem) ||
  (problem.isAbsence === true && allowsAbsentNode(subject) && problem.needs.includes(subject.node)) ||
  (problem.swappedOutOf !== undefined && problem.swappedOutOf === subject.storage);

/** Returns how bad the subject is by these alerts, or was before they ended. */
export function acceptedStates(
  subject: ExceptionSubject,
  alerts: readonly JudgedAlert[],
  declared: AcceptedState['declared'] = 'typed',
  allNodes: readonly string[] = [],
): AcceptedState[] {
  return alerts.flatMap((alert) => {
    const problems = problemsOfAlert(alert, allNodes).filter((problem) => concerns(subject, problem));
    return [...Map.groupBy(problems, ({ news }) => news)].flatMap(([news, ofNews]) => {
      if (!news || !ofNews[0]) return [];
      const { cause, alwaysTold } = ofNews[0];
      const away = ofNews.flatMap(({ absence }) => absence ?? []);
      const isOrderly = away.every((absence) => absence.isOrderly);
      return {
        ...stateOf(news),
        declared,
        ...(alert.id && { alert: alert.id }),
        ...(cause !== undefined && { cause }),
        ...(alwaysTold.length > 0 && { alwaysTold }),
        ...(away.length > 0 && { isOrderly, guests: away.flatMap(({ guests }) => guests) }),
      };
    });
  });
}

/** A new declaration of a habit replaces the earlier one. A line drop and a shutdown are two habits, with one key. */
export function replaces(next: AcceptedState, earlier: AcceptedState): boolean {
  if (next.declared !== 'regular' || next.key !== earlier.key || next.cause !== earlier.cause) return false;
  if (isOngoing(earlier) && earlier.alert !== next.alert) return false;
  if (next.isOrderly !== undefined) return next.isOrderly === (earlier.isOrderly ?? next.isOrderly);
  const hasParts = earlier.parts.every((part) => next.parts.includes(part));
  return next.kind === earlier.kind && hasParts && hasGuests(next, earlier.guests);
}

/** What comes back within this time may be a monthly habit. */
const HABIT_WITHIN_MS = toMs(40 * DAY);

/** Whether somebody has lately accepted this problem for one time, and it is back. `now` is in epoch milliseconds. */
export async function wasAcceptedBefore(alert: Incident, kept: Pick<KeptRecords, 'entries'>, now: number) {
  const recent = await readActiveSilences(kept, alert.cluster, now - HABIT_WITHIN_MS);
  return problemsOfAlert(alert, []).some(
    ({ key, vmid, alwaysTold }) =>
      alwaysTold.length === 0 &&
      recent.some(
        (silence) =>
          (silence.vmid ?? vmid) === vmid && silence.accepted?.some((state) => isSpent(state) && state.key === key),
      ),
  );
}
