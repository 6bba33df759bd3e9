import { adviceOf, type Wording } from '../../core/alerts/advice.ts';
import type { AdviceLine, Incident } from '../../core/alerts/incident.ts';
import { applyOrdersToNews, NO_ORDERS, type NodeOrders } from '../../core/alerts/keep-off.ts';
import type { News } from '../../core/alerts/news.ts';
import type { CardText } from '../../core/chat/card.ts';
import { copiesOfAlert } from '../failover/alert-copies.ts';
import { nodeOfAlertKey } from '../kinds.ts';
import { bodyOf, shellOnCard } from '../news-text.ts';

/** A thread line reports what happened at the time. What it asks for or warns of must still be right now. */

/** Only this many of a thread's newest lines are kept up to date. */
const MAX_ADVISING_LINES = 20;

const givesAdvice = (line: Wording): boolean => bodyOf(line).some(adviceOf);

/** Records in the incident those new thread lines that may need correcting, since later news replace theirs. */
export function withAdvisingLines(incident: Incident, lines: readonly AdviceLine[]): Incident {
  const newestByHash = new Map(lines.map((line) => [line.print, line]));
  const added = [...newestByHash.values()].filter(givesAdvice);
  if (added.length === 0 && !incident.advising) return incident;
  const older = (incident.advising ?? []).filter(({ print }) => !newestByHash.has(print));
  return { ...incident, advising: [...older, ...added].slice(-MAX_ADVISING_LINES) };
}

/** The state of lost changes and the next step soon change again, so they stand only on the card. */
export const showsOnlyTitle = ({ kind, phase }: Pick<News, 'kind' | 'phase'>): boolean =>
  kind === 'failover-cleanup' && phase !== 'ends';

/** Returns what should now stand below the title of a thread line. */
export function currentThreadLines(
  incident: Incident,
  line: Omit<AdviceLine, 'print'>,
  scene: { readonly orders?: NodeOrders },
): readonly CardText[] {
  if (showsOnlyTitle({ kind: incident.kind, phase: line.phase })) return [];
  const statements = line.lines.filter((text) => !adviceOf(text));
  const isAboutNode = nodeOfAlertKey(incident.key) !== undefined;
  const allowed = applyOrdersToNews(line, ordersFromOtherAlerts(incident, scene.orders));
  // The thread of a resolved alert is never edited again, so no order may be left in it.
  if (incident.state === 'resolved' && (isAboutNode || allowed !== line)) return statements;
  // Once the node holds lost changes, they decide the next step, and the card has it.
  if (isAboutNode && copiesOfAlert(incident).length > 0) return statements;
  return [...bodyOf(allowed), ...shellOnCard(allowed)];
}

/** Leaves out the order that this alert gives itself, since it has its own words for that. */
export const ordersFromOtherAlerts = ({ id }: Pick<Incident, 'id'>, orders = NO_ORDERS): NodeOrders => ({
  ...orders,
  keepOff: orders.keepOff.filter(({ alert }) => alert !== id),
});
