import { adviceLines, adviceOf, type Wording } from '../core/advice.ts';
import type { Advice, CardText } from '../core/card.ts';
import type { AdviceLine, Incident } from '../core/incident.ts';
import { applyOrdersToNews, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import { bodyOf } from './card-text.ts';
import { nodeOfAlertKey } from './kinds.ts';
import { jobsToDisable, type LostChangeSafeguards, mustStayOff, nodeUpSince, replicasAtRisk } from './lost-changes.ts';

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

/** Returns what should now stand below the title of a thread line. */
export function currentThreadLines(
  incident: Incident,
  line: Omit<AdviceLine, 'print'>,
  scene: LostChangeSafeguards & { readonly orders?: NodeOrders },
): readonly CardText[] {
  const statements = line.lines.filter((text) => !adviceOf(text));
  const isAboutNode = nodeOfAlertKey(incident.key) !== undefined;
  const allowed = applyOrdersToNews(line, ordersFromOtherAlerts(incident, scene.orders));
  // The thread of a resolved alert is never edited again, so no order may be left in it.
  if (incident.state === 'resolved' && (isAboutNode || allowed !== line)) return statements;
  if (isAboutNode && replicasAtRisk(incident).length > 0 && givesAdvice(line))
    return [...statements, ...adviceLines(currentStep(incident, scene))];
  return [...bodyOf(allowed), ...(allowed.advice?.shell ?? [])];
}

function currentStep(incident: Incident, safeguards: LostChangeSafeguards): Advice | undefined {
  const node = nodeOfAlertKey(incident.key) ?? incident.key;
  const jobs = jobsToDisable(incident, safeguards).join(', ');
  if (nodeUpSince(incident) !== undefined) {
    if (!jobs) return undefined;
    return {
      id: 'disable-replication',
      needs: [],
      says: `disable replication ${jobs} NOW, or it deletes the lost changes on ${node}.`,
    };
  }
  if (!mustStayOff(incident, safeguards)) return undefined;
  const threat = jobs ? `replication ${jobs}` : 'the HA failback';
  return {
    id: 'keep-off',
    needs: [],
    says: `keep ${node} OFF. When it starts, ${threat} deletes the lost changes there.`,
  };
}

/** Leaves out the order that this alert gives itself, since it has its own words for that. */
export const ordersFromOtherAlerts = ({ id }: Pick<Incident, 'id'>, orders = NO_ORDERS): NodeOrders => ({
  ...orders,
  keepOff: orders.keepOff.filter(({ alert }) => alert !== id),
});
