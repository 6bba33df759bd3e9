import type { AdvisingLine, Incident } from '../core/incident.ts';
import { hasStep, heededNews, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import { jobsToDisable, mustStayOff, replicasAtRisk, type Since, upSince } from './lost-changes.ts';

/** A line of a thread tells what happened then. What it asks for, or warns of, must still be right now. */

/** So many lines of one thread are kept true, the newest. */
const MOST = 20;

/** `When ovh2 starts, it deletes …` is no step, and yet is outdated like one. */
const advises = (line: string): boolean => hasStep(line) || /\bdeletes\b/.test(line);

/** The incident with those of its new thread lines that may need correcting: later news take the place of theirs. */
export function withAdvisingLines(incident: Incident, lines: readonly AdvisingLine[]): Incident {
  const newest = [...new Map(lines.map((line) => [line.print, line])).values()];
  const fresh = newest.filter(({ text }) => text.split('\n').slice(1).some(advises));
  if (fresh.length === 0 && !incident.advising) return incident;
  const older = (incident.advising ?? []).filter(({ print }) => newest.every((line) => line.print !== print));
  return { ...incident, advising: [...older, ...fresh].slice(-MOST) };
}

/** What stands below the title of a thread line now. */
export function linesNow(
  incident: Incident,
  line: Omit<AdvisingLine, 'print'>,
  scene: Since & { readonly orders?: NodeOrders },
): readonly string[] {
  const [, ...said] = line.text.split('\n');
  if (incident.key.startsWith('node/') && replicasAtRisk(incident).length > 0) {
    const facts = said.filter((one) => !advises(one));
    return said.some(advises) ? [...facts, ...stepNow(incident, scene)] : said;
  }
  const [, ...heeded] = heededNews(line, ordersOfOthers(incident, scene.orders)).text.split('\n');
  if (incident.state === 'open') return heeded;
  // Nobody edits the thread of an alert that is over, so an order must not be left in it.
  const isOutdated = (one: string) => incident.key.startsWith('node/') && advises(one);
  return said.filter((one, n) => one === heeded[n] && !isOutdated(one));
}

function stepNow(incident: Incident, since: Since): readonly string[] {
  const node = incident.key.slice('node/'.length);
  const jobs = jobsToDisable(incident, since).join(', ');
  if (incident.state === 'resolved') return [];
  if (upSince(incident) !== undefined)
    return jobs ? [`Next: disable replication ${jobs} NOW, or it deletes the lost changes on ${node}.`] : [];
  if (!mustStayOff(incident, since)) return [];
  const what = jobs ? `replication ${jobs}` : 'the HA failback';
  return [`Next: keep ${node} OFF. When it starts, ${what} deletes the lost changes there.`];
}

/** The alert that gives an order has its own words for it. */
export const ordersOfOthers = ({ id }: Pick<Incident, 'id'>, orders = NO_ORDERS): NodeOrders => ({
  ...orders,
  keepOff: orders.keepOff.filter(({ alert }) => alert !== id),
});
