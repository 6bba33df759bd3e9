import type { Incident } from './incident.ts';
import { openMembers } from './members.ts';
import type { NewsKind } from './news.ts';
import type { Outcome } from './outcome.ts';

const DOWN_KINDS: readonly NewsKind[] = ['guest-down', 'guest-unresponsive'];

/**
 * Lists the guests that should run and do not. The outcomes also have those that the alert of their node or of HA names,
 * and the alerts also those that somebody has silenced.
 */
export function guestsDownByAlerts(
  open: readonly Pick<Incident, 'news'>[],
  outcomes: readonly Pick<Outcome, 'question' | 'state' | 'guest'>[],
): ReadonlySet<number> {
  const news = open.flatMap(openMembers).filter(({ kind }) => DOWN_KINDS.includes(kind));
  const bad = outcomes.filter(({ question, state }) => question === 'guest-runs' && state === 'bad');
  return new Set([...news, ...bad].flatMap(({ guest }) => guest?.vmid ?? []));
}
