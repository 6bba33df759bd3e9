import { adviceOf } from '../core/alerts/advice.ts';
import { ALERT_KEYS } from '../core/alerts/alert-keys.ts';
import type { Incident } from '../core/alerts/incident.ts';
import {
  keepOffText,
  nodeInvitedBy,
  rejoinClaimsOf,
  removedNodeText,
  restoredCopyWarning,
} from '../core/alerts/keep-off.ts';
import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { CardText } from '../core/chat/card.ts';
import type { CardWithOffers } from '../core/commands/command.ts';
import { nodesWithOldCopies } from '../core/operations/old-copies.ts';
import type { GuestVisibility } from '../core/people/guest-visibility.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { uncheckedReceiveLines } from '../core/pve/unfinished-receive.ts';
import { cardText } from '../core/text/card-text.ts';
import { unmanagedGuests, unmanagedLines } from './failover/card.ts';
import { recoverOrRejoin, wasNodeRemoved } from './failover/lost-changes.ts';
import { recoverGuestOffers } from './failover/recovered-card.ts';
import { uncheckedMovesOf } from './failover/subject.ts';
import { ordersOfAlerts } from './keep-off-orders.ts';
import type { IncidentMessagesParts } from './parts.ts';
import { readRequestsAtWork } from './requests-at-work.ts';
import { visibleIncident } from './visible-incident.ts';

interface Parts extends Pick<IncidentMessagesParts, 'store' | 'clock' | 'commands' | 'offerChecks'> {
  readonly checkedForReceives: readonly string[];
  readonly sight: GuestVisibility;
}

/**
 * A run has checked only the disks of a failed node, but its result is the newest card. This adds what monitoring knows:
 * why the node must not return after all, and which of its guests are still down.
 */
export async function withStateOfOutage(result: CardWithOffers, request: RequestRecord, parts: Parts) {
  const { cluster, createdAt, plan } = request;
  const open = await parts.store.incidents({ cluster, states: ['open'] });
  const ended = await parts.store.incidents({ cluster, states: ['resolved'], since: createdAt });
  const orders = ordersOfAlerts(open);
  let card = result;
  for (const node of nodesWithOldCopies(plan)) {
    const outages = [...open, ...ended].filter(({ key }) => key === ALERT_KEYS.node.of({ node }));
    const isRemoved = outages.some(wasNodeRemoved);
    // The run has kept nothing of a later outage.
    const order = orders.keepOff.find((one) => one.node === node && (one.isForReceive || outages.length > 1));
    const warning = order ? keepOffText(order) : restoredCopyWarning(node, orders);
    const isInvited = card.lines?.some((line) => nodeInvitedBy(line) === node);
    const { unchecked, down, offers, toRecover = [] } = await workLeft(node, outages, request, parts);
    const first = [...(isInvited && !isRemoved ? uncheckedReceiveLines(unchecked) : []), ...down];
    const mustWait = (line: CardText) => (isRemoved || order || down[0]) && adviceOf(line)?.needs.includes(node);
    const rest = (card.lines ?? []).filter((line) => !mustWait(line));
    const asChoice = (line: CardText) =>
      toRecover[0] ? cardText`Next: ${recoverOrRejoin(node, toRecover, line)}` : line;
    const warned = rest.map((line) => (nodeInvitedBy(line) === node ? (warning ?? asChoice(line)) : line));
    card = {
      ...card,
      tone: card.tone === 'good' && (first.length > 0 || (isInvited && warning)) ? 'warning' : card.tone,
      lines: isRemoved ? afterRemoval(node, [...first, ...rest]) : [...first, ...warned],
      offers: [
        ...offers.map((offer, n) => (n === 0 ? { ...offer, style: 'primary' as const } : offer)),
        ...(card.offers ?? []),
      ],
    };
  }
  return card;
}

/** Even “not yet” or “after the other node” would invite a removed node back. */
function afterRemoval(node: string, lines: readonly CardText[]): CardText[] {
  const isAboutReturn = (line: CardText) =>
    rejoinClaimsOf(line).some((claim) => claim.node === node) || adviceOf(line)?.id === 'other-node-first';
  return [...new Set([removedNodeText(node), ...lines.filter((line) => !isAboutReturn(line))])];
}

async function workLeft(node: string, outages: readonly Incident[], { cluster, plan }: RequestRecord, parts: Parts) {
  const { checkedForReceives, clock, offerChecks, sight } = parts;
  // Once the node has been back, a later outage is not the business of this result.
  const [only, later] = outages;
  const alert = only?.state === 'open' && !later ? visibleIncident(only, sight) : undefined;
  const ofPlan = (only ? [] : (plan.guests ?? [])).flatMap(({ vmid, node: to }) =>
    !to || to === node || sight.hides(vmid) || checkedForReceives.includes(to) ? [] : { vmid, to },
  );
  // A recovery warns of its own guests, and the alert would still call them down.
  const recovered = changesOfPlan(plan).flatMap((change) => (change.kind === 'recover' ? change.vmid : []));
  const moves = alert ? uncheckedMovesOf(alert, { checkedForReceives, now: clock.now() }) : ofPlan;
  const unchecked = moves.filter(({ vmid }) => !recovered.includes(vmid));
  if (!alert || recovered.length > 0) return { unchecked, down: [], offers: [] };
  // A result is seldom drawn again, so it cannot wait for the check of a button.
  const check = offerChecks?.judgeFor(cluster, alert.id);
  const judge: NonNullable<typeof check> = (use) => {
    const verdict = check?.(use);
    return typeof verdict === 'object' ? verdict : 'stands';
  };
  const requests = await readRequestsAtWork(parts, cluster);
  const offers = recoverGuestOffers(alert, judge, requests).filter((offer) => judge(offer) === 'stands');
  const toRecover = offers.some(({ command }) => command.endsWith('recover')) ? unmanagedGuests(alert) : [];
  return { unchecked, down: unmanagedLines(alert, node), offers, toRecover };
}
