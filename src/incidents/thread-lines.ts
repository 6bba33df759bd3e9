import type { AdviceLine, Incident } from '../core/incident.ts';
import { applyOrdersToNews, hasNextStep, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import { nodeOfAlertKey } from './kinds.ts';
import { jobsToDisable, type LostChangeSafeguards, mustStayOff, nodeUpSince, replicasAtRisk } from './lost-changes.ts';

/** A thread line reports what happened at the time. What it asks for or warns of must still be right now. */

/** Only this many of a thread's newest lines are kept up to date. */
const MAX_ADVISING_LINES = 20;

/** `When ovh2 starts, it deletes …` is no step, but it becomes outdated like one. */
const isAdvice = (line: string): boolean => hasNextStep(line) || /\bdeletes\b/.test(line);

/** Records in the incident those new thread lines that may need correcting, since later news replace theirs. */
export function withAdvisingLines(incident: Incident, lines: readonly AdviceLine[]): Incident {
  const newestByHash = new Map(lines.map((line) => [line.print, line]));
  const added = [...newestByHash.values()].filter(({ text }) => text.split('\n').slice(1).some(isAdvice));
  if (added.length === 0 && !incident.advising) return incident;
  const older = (incident.advising ?? []).filter(({ print }) => !newestByHash.has(print));
  return { ...incident, advising: [...older, ...added].slice(-MAX_ADVISING_LINES) };
}

/** Returns what should now stand below the title of a thread line. */
export function currentThreadLines(
  incident: Incident,
  line: Omit<AdviceLine, 'print'>,
  scene: LostChangeSafeguards & { readonly orders?: NodeOrders },
): readonly string[] {
  const [, ...original] = line.text.split('\n');
  const isAboutNode = nodeOfAlertKey(incident.key) !== undefined;
  if (isAboutNode && replicasAtRisk(incident).length > 0) {
    if (!original.some(isAdvice)) return original;
    return [...original.filter((text) => !isAdvice(text)), ...currentStep(incident, scene)];
  }
  const [, ...withOrders] = applyOrdersToNews(line, ordersFromOtherAlerts(incident, scene.orders)).text.split('\n');
  if (incident.state === 'open') return withOrders;
  // The thread of a resolved alert is never edited again, so no order may be left in it.
  return original.filter((text, index) => text === withOrders[index] && !(isAboutNode && isAdvice(text)));
}

function currentStep(incident: Incident, safeguards: LostChangeSafeguards): readonly string[] {
  if (incident.state === 'resolved') return [];
  const node = nodeOfAlertKey(incident.key) ?? incident.key;
  const jobs = jobsToDisable(incident, safeguards).join(', ');
  if (nodeUpSince(incident) !== undefined) {
    if (!jobs) return [];
    return [`Next: disable replication ${jobs} NOW, or it deletes the lost changes on ${node}.`];
  }
  if (!mustStayOff(incident, safeguards)) return [];
  const threat = jobs ? `replication ${jobs}` : 'the HA failback';
  return [`Next: keep ${node} OFF. When it starts, ${threat} deletes the lost changes there.`];
}

/** Leaves out the order that this alert gives itself, since it has its own words for that. */
export const ordersFromOtherAlerts = ({ id }: Pick<Incident, 'id'>, orders = NO_ORDERS): NodeOrders => ({
  ...orders,
  keepOff: orders.keepOff.filter(({ alert }) => alert !== id),
});
