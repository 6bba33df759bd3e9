import { adviceLines, adviceOf } from '../../core/alerts/advice.ts';
import { type Incident, withoutAge } from '../../core/alerts/incident.ts';
import { newestPerMember, openMembers } from '../../core/alerts/members.ts';
import { isRefusal } from '../../core/alerts/problems.ts';
import { severityRank } from '../../core/alerts/severity.ts';
import type { Card, CardText, CommandOffer } from '../../core/chat/card.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { countOf, formatDuration, listAtMost } from '../../core/text/format.ts';
import { layOutTable } from '../../core/text/table.ts';
import { hasEndedWithoutProof, newsHeadline } from '../grouping/ending.ts';
import { returnedProblem } from '../muting/mutes.ts';
import { isClusterSilence } from './shared-causes.ts';

/** A card that several alerts share is the card of one of them, its lead, with a row for each. */

const MAX_ROWS = 40;
const MAX_NAMES_IN_TITLE = 3;

const isOpen = ({ state }: Incident): boolean => state === 'open';
const clustersOf = (alerts: readonly Incident[]): string[] => [...new Set(alerts.map(({ cluster }) => cluster))].sort();

/** The worst problem comes first, then what is back, then what has ended without proof. */
function rankOf(incident: Incident): number {
  if (!isOpen(incident)) return returnedProblem(incident) ? 2 : Number(hasEndedWithoutProof(incident));
  return Math.max(3, ...openMembers(incident).map(({ severity }) => 4 + severityRank(severity)));
}

/** Returns for how many seconds a cluster that answers again was not monitored, and undefined for any other alert. */
function gapOf(alert: Incident): number | undefined {
  const { kind, startedAt, endedAt } = alert.news.at(-1) ?? {};
  if (rankOf(alert) > 1 || kind !== 'cluster-seen' || startedAt === undefined || endedAt === undefined)
    return undefined;
  return Math.max(0, endedAt - startedAt);
}

const worstFirst = (alerts: readonly Incident[]) =>
  alerts.toSorted((one, other) => rankOf(other) - rankOf(one) || (gapOf(other) ?? 0) - (gapOf(one) ?? 0));

/** Returns the alert that speaks for the card. It is acknowledged, snoozed or resolved only if all of them are. */
export function leadOf(alerts: readonly Incident[], now: number): Incident {
  const [lead] = worstFirst(alerts);
  if (!lead) throw new Error('a card has no alert');
  if (alerts.length === 1) return lead;
  const open = alerts.filter(isOpen);
  if (open.length === 0) {
    const openedAt = Math.min(...alerts.map((alert) => alert.openedAt));
    return { ...lead, openedAt, resolvedAt: Math.max(...alerts.map(({ resolvedAt = 0 }) => resolvedAt)) };
  }
  return {
    ...lead,
    acknowledged: open.every(({ acknowledged }) => acknowledged) ? lead.acknowledged : undefined,
    snoozed: open.every(({ snoozed }) => snoozed && snoozed.until > now) ? lead.snoozed : undefined,
  };
}

/** Turns a message about `lead` into one about all `alerts`. Its title begins with `prefix`, such as `WORSE: `. */
export function withAllAlerts(card: Card, lead: Incident, alerts: readonly Incident[], prefix = ''): Card {
  if (alerts.length === 1) return card;
  const { table, code = [] } = card;
  const rows = worstFirst(alerts).map((alert) => [alert.cluster, alert.id, describeState(alert)]);
  const more = rows.length > MAX_ROWS ? [[`… ${rows.length - MAX_ROWS} more`, '', '']] : [];
  const blocks = table ? [layOutTable(table).join('\n'), ...code] : code;
  return {
    ...card,
    title: sharedTitle(card.title, lead, alerts, prefix),
    lines: sharedLines(card.lines ?? [], lead, alerts),
    table: { columns: ['Cluster', 'Alert', 'State'], rows: [...rows.slice(0, MAX_ROWS), ...more] },
    code: blocks.length > 0 ? blocks : undefined,
  };
}

/** Returns the clusters that do not answer, or at the end those that did not. It is empty if `lead` is about another thing. */
export function silentClusters(lead: Incident, alerts: readonly Incident[]): string[] {
  const isSilent = (alert: Incident) =>
    (isOpen(lead) ? openMembers(alert) : alert.news).some((news) => isClusterSilence(news) && !isRefusal(news));
  return isSilent(lead) && !hasEndedWithoutProof(lead) ? clustersOf(alerts.filter(isSilent)) : [];
}

export function sharedTitle(title: string, lead: Incident, alerts: readonly Incident[], prefix = ''): string {
  const silent = silentClusters(lead, alerts);
  if (returnedProblem(lead)) return title;
  if (silent.length > 1 && !isOpen(lead)) return `Resolved: ${silent.length} clusters answer again`;
  if (silent.length > 1)
    return `${prefix}NO ANSWER from ${silent.length} clusters: ${listAtMost(silent, MAX_NAMES_IN_TITLE)}`;
  const all = clustersOf(alerts);
  if (all.length === 1) return title;
  const left = clustersOf(alerts.filter(isOpen));
  const isPartlyOver = left.length > 0 && left.length < all.length;
  return `${title} (${isPartlyOver ? `${left.length} of ` : ''}${countOf(all.length, 'cluster')})`;
}

function sharedLines(lines: readonly CardText[], lead: Incident, alerts: readonly Incident[]): readonly CardText[] {
  if (clustersOf(alerts).length === 1) return lines;
  if (gapOf(lead) !== undefined)
    return lines.toSpliced(1, 0, `That is the longest gap, of cluster ${lead.cluster}. The table has each one.`);
  if (!isOpen(lead)) return lines;
  const others = cardText`${asCode('{root}alert show')} tells more about each alert in the table.`;
  const adviceIndex = lines.findIndex(adviceOf);
  if (silentClusters(lead, alerts).length < 2 || !alerts.every(isOpen) || adviceIndex < 0) {
    const whose = cardText`This is what cluster ${lead.cluster} sees. ${others}`;
    return lines.toSpliced(adviceIndex < 0 ? lines.length : adviceIndex + 1, 0, whose);
  }
  const says = 'check the network of Bascule’s own machine, then what these sites share, such as a VPN or power.';
  return [
    'These clusters stopped answering at the same time, so the connection to them has most likely failed.',
    cardText`Their guests may be down, or run as before. No alert about them is posted. ${others}`,
    ...adviceLines({ id: 'reach-cluster', says, needs: [] }),
    ...lines.slice(adviceIndex + 1),
  ];
}

function describeState(alert: Incident): string {
  if (returnedProblem(alert)) return 'open again';
  const open = openMembers(alert);
  const shown = open.length > 0 ? open : newestPerMember(alert.news).slice(0, 1);
  const [first = '', ...rest] = new Set(shown.map((news) => newsHeadline(withoutAge(news))));
  const notes = rest.length > 0 ? [countOf(rest.length, 'more problem')] : [];
  const gap = gapOf(alert);
  if (gap !== undefined) notes.push(`not monitored for ${formatDuration(gap)}`);
  if (isOpen(alert) && alert.heldFor) notes.push(alert.heldFor);
  if (isOpen(alert) && alert.acknowledged) notes.push('acknowledged');
  return [first, ...notes].join('; ');
}

/** A button that helps does so in the lead's cluster alone, and says that. The alert commands are for the whole card. */
export function withClusterLabels(
  offers: readonly CommandOffer[],
  lead: Incident,
  alerts: readonly Incident[],
): readonly CommandOffer[] {
  if (clustersOf(alerts).length === 1) return offers;
  const isForWholeCard = ({ command }: CommandOffer) => command.startsWith('alert ');
  return offers.map((offer) =>
    isForWholeCard(offer) ? offer : { ...offer, label: `${lead.cluster}: ${offer.label}` },
  );
}
