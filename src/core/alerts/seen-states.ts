import { toMs } from '../basics/time-units.ts';
import { type AcceptedState, type Exception, isSpent, LONGEST_REBOOT } from './exception-record.ts';
import { kindWithAliases, type NewsKind } from './news-kinds.ts';
import { isKeyOf, type Problem, stateOf } from './problems.ts';

/**
 * Silences are stored in three forms. This file translates them into one, so that no rule has to tell them apart.
 *
 * 1. Without states: up to 0.5.0, and still if it is typed while nothing is wrong. The history of the alert stands in.
 * 2. With states that lack `declared` and all that follows it: 0.6.0. They apply whenever the problem comes back.
 * 3. With whole states: since 0.7.0, which left out the absence if its alert had already ended.
 */

/** What the author of a silence saw, as far as it bears on one problem. */
export interface Seen {
  /** The states of the problem's own key that are still in force. */
  readonly own: readonly AcceptedState[];
  /** The states to compare with. For an absence and what follows from it, these are the states of that absence. */
  readonly states: readonly AcceptedState[];
  /** The silence names a subject, and `states` has all that was wrong with it then. */
  readonly isTyped: boolean;
  readonly wasOpen: boolean;
  /** The alert was open then and has changed since, so nothing says how it stood. */
  readonly isUnknown: boolean;
}

export const isStorageAbsence = (kind: NewsKind): boolean => kindWithAliases(kind).includes('storage-offline');

export const hasGuests = ({ guests }: AcceptedState, wanted: AcceptedState['guests']): boolean =>
  wanted.every(({ vmid }) => guests.some((guest) => guest.vmid === vmid));

export function whatWasSeen(silence: Exception, problem: Problem, followsFromAbsence = false): Seen {
  const { accepted, alerts, since = 0 } = silence;
  const { history, news, openedAt, isAbsence } = problem;
  const wasOpen = openedAt !== undefined && Math.max(openedAt, toMs(news?.startedAt ?? 0)) <= since;
  const before = history.filter(({ at }) => at !== undefined && toMs(at) <= since);
  // The older forms know these facts only for as long as the same problem lasts.
  const implied = {
    cause: wasOpen || !alerts ? problem.cause : undefined,
    ...(wasOpen && before.length === history.length && { alert: '', alwaysTold: problem.alwaysTold }),
  };
  const own = (accepted ?? before.slice(-1).map(stateOf))
    .filter((state) => isKeyOf(state.key, problem) && !isSpent(state))
    .map((state) => (state.declared ? state : { ...state, ...implied }));
  const states = followsFromAbsence || isAbsence ? absencesSeen(silence, problem) : own;
  const isTyped = !alerts && (accepted?.some(({ declared }) => declared === 'typed') ?? (isAbsence || !wasOpen));
  return { own, states, isTyped, wasOpen, isUnknown: !accepted && wasOpen && own.length === 0 };
}

function absencesSeen({ accepted, alerts }: Exception, { key, isAbsence, absence, news }: Problem): AcceptedState[] {
  if (!accepted) return [];
  const stored = accepted
    .filter((state) => !alerts || state.key === key)
    .map((state) => (wasLineDrop(state) ? { isOrderly: false, ...state } : state))
    .filter(({ kind, isOrderly }) => isOrderly !== undefined || (!isAbsence && isStorageAbsence(kind)));
  if (stored.length > 0 || !absence?.isOrderly || !news) return stored;
  // A button that stored no absence accepts a shutdown with the guests that it names. For a single host, 0.6.0 named none.
  const isOfOnlyHost = accepted.length === 0 && news.kind === 'cluster-blind';
  return (isOfOnlyHost ? [{ ...stateOf(news), guests: absence.guests }] : accepted)
    .filter((state) => state.declared !== 'typed' && hasGuests(state, absence.guests))
    .map((state) => ({ ...state, isOrderly: true }));
}

/** A shutdown that is over so soon is never posted, so nobody has declared one. */
const wasLineDrop = ({ key, cause, lasted = Infinity }: AcceptedState): boolean =>
  key === 'blind' && cause === undefined && lasted < LONGEST_REBOOT;
