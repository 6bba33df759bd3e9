import type { NewsKind } from '../../../src/core/alerts/news.ts';
import type { Severity } from '../../../src/core/alerts/severity.ts';

/** One reason for which a kind is reported. Two severities are the lowest and the highest that it can have. */
export type AlertCase = readonly [when: string, severity: Severity | readonly [Severity, Severity], ends: string];

/**
 * A kind opens alerts, reports an event that is no problem of its own, or ends the alerts of other kinds. A name that
 * is only accepted says under which kind its event is reported.
 */
export type KindDescription =
  | readonly AlertCase[]
  | { readonly reports: string }
  | { readonly ends: readonly NewsKind[] }
  | { readonly reportedAs: NewsKind };

export type KindDescriptions = Readonly<Partial<Record<NewsKind, KindDescription>>>;

export const AFTER_A_DAY = 'After a day.';
