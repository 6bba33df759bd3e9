import type { CardText } from '../chat/card.ts';
import { worded } from './advice.ts';
import { type Incident, withoutAge } from './incident.ts';
import { openMembers } from './members.ts';
import { type News, NO_LONGER_SEEN } from './news.ts';
import type { ClosedFor } from './news-facts.ts';
import { isKind, isKnownKind, kindHasTrait } from './news-kinds.ts';

/** “This is expected…” closes an alert about a past event, such as a cancelled backup, instead of silencing it. */
export const isAboutPastEvent = (alert: Pick<Incident, 'news'>): boolean =>
  openMembers(alert).every(
    ({ kind, facts }) =>
      facts?.isUncheckable ||
      // A later release has raised it, and no detector of this one will end it.
      !isKnownKind(kind) ||
      kindHasTrait(kind, 'failedRun') ||
      isOver({ kind, facts }),
  );

/** It has happened, and nothing is still wrong because of it. After a failed backup, the backup is still missing. */
export const isOver = ({ kind, facts }: Pick<News, 'kind' | 'facts'>): boolean =>
  isKind(kind, 'backup-succeeded-with-warnings', 'guest-out-of-memory') ||
  (kindHasTrait(kind, 'oneOff') && facts?.disk === undefined && !facts?.stillDown);

/**
 * Ends a problem that no detector will end. Its page is resolved, its card turns grey and gives the reason, and nobody is
 * notified. `problem` is its newest news, and `at` is in epoch seconds.
 */
export function closingNews(problem: News, closedFor: ClosedFor, reason: CardText, at: number): News {
  const { title, advice: _advice, offers: _offers, picture: _picture, facts, ...about } = withoutAge(problem);
  const end = { ...NO_LONGER_SEEN, severity: 'info', at: Math.floor(at) } as const;
  return { ...about, ...end, ...worded(title, [reason]), facts: { ...facts, closedFor } };
}

/** The bot's alerts about itself belong to a cluster only for the sake of its channels. Schedules check SSH access. */
export const isFromMonitoring = ({ kind }: News): boolean =>
  !isKind(kind, 'bot-trouble', 'store-outdated', 'schedule-blocked', 'ssh-access-wrong');
