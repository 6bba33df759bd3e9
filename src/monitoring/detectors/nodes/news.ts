import { worded } from '../../../core/alerts/advice.ts';
import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import type { GuestName, Severity } from '../../../core/alerts/news.ts';
import type { FactsToReport } from '../../../core/alerts/news-kinds.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { formatDuration } from '../../../core/text/format.ts';
import { agePart, vmidAndName } from '../../../core/text/parts.ts';
import { followEndangeredJobs, noteHaSwitchesOfOutage } from '../ha/aftermath.ts';
import { endFailoversOfRecovered } from '../ha/end-move.ts';
import type { HaContext, NodeMemory, NodeOutageMemory } from '../ha/memory.ts';
import { nodeOutageWording, SPLIT_OFF } from './alert-text.ts';
import { isCutOff, isGraceOver } from './evidence.ts';
import { guestsLeftDown, noteGuestsRecoveredByHand } from './guests.ts';
import { isQuorumMissed, summarizeHaOutlook, willHaveToStayOff } from './ha-outlook.ts';

/** Reports a node that is away, once for each stage of its outage. */

/** Fencing that takes more seconds than these is stuck: 50 to 70 s are normal (pve-ha-manager 5.2). */
const FENCING_STUCK_AFTER = 150;
/** A healthy node may answer without quorum for some seconds of its boot. */
const JOINS_WITHIN = 60;

/** Reports the outage as it stands, unless that was reported already. */
export function reportNodeOutage(context: HaContext, name: string, node: NodeMemory, outage: NodeOutageMemory): void {
  const isMaintenance = outage.kind === 'node-maintenance';
  if (!isMaintenance) noteGuestsRecoveredByHand(context, name, outage);
  endFailoversOfRecovered(context, name, outage);
  noteHaSwitchesOfOutage(context, name);
  followEndangeredJobs(context, name, outage.rescue);
  const isSplitOff = !isMaintenance && context.world.isSplitOff?.(name) === true;
  // Its guests go on running, so joining again before HA starts them a second time is the best that can happen.
  const mustSoonStayOff = !isSplitOff && willHaveToStayOff(context, name, outage);
  outage.stillDown = isMaintenance || outage.up ? [] : guestsLeftDown(context, name, outage);
  if (isSplitOff) outage.wasSplitOff = true;
  const state = isSplitOff ? SPLIT_OFF : outageState(node, outage, context.at);

  const summary = summarizeOutage(node, outage, state, mustSoonStayOff) + summarizeHaOutlook(context, name, outage);
  if (summary !== outage.said) {
    context.report({
      kind: outage.kind,
      // The alert of the split calls people. Only lost changes that are at stake are news beside it.
      severity: isSplitOff && outage.rescue.length === 0 ? 'notice' : outageSeverity(outage),
      incident: ALERT_KEYS.node.of({ node: name }),
      phase: outage.said === undefined ? 'opens' : 'goes-on',
      node: name,
      at: outage.at ?? context.at,
      startedAt: outage.startedAt,
      guests: outage.guests,
      ...nodeOutageWording(context, name, node, outage, state, mustSoonStayOff),
      facts: outageFacts(context, node, outage, state, mustSoonStayOff),
    });
    outage.said = summary;
    delete outage.instead;
  }
  checkStuckFencing(context, name, node, outage);
}

/** Without quorum nothing new is learnt of the nodes, but their alerts must stop promising a failover. */
export function withdrawFailoverPromises(context: HaContext): void {
  if (!isQuorumMissed(context)) return;
  for (const [name, node] of Object.entries(context.memory.nodes)) {
    const { open } = node;
    if (open?.said === undefined || open.said.endsWith(summarizeHaOutlook(context, name, open))) continue;
    reportNodeOutage(context, name, node, open);
  }
}

/** The outage is reported again whenever this text changes. It is stored, so its form must stay. */
function summarizeOutage(node: NodeMemory, outage: NodeOutageMemory, state: string, mustSoonStayOff: boolean): string {
  const listAll = (guests: readonly GuestName[]) => guests.map(vmidAndName).join(', ');
  const parts = [
    outage.kind,
    state,
    outage.fencedAt !== undefined,
    outage.cause,
    listAll(Object.values(node.evacuated ?? {})),
    outage.rescue.length,
    outage.movedStopped.length,
    outage.stillDown.map(({ vmid }) => vmid).join(),
    listAll(outage.guests),
  ];
  if (outage.isOverdue) parts.push('overdue');
  if (outage.restored) parts.push(`restored ${outage.restored.join()}`);
  if (mustSoonStayOff) parts.push('soon off');
  for (const { upAt } of outage.recovered ?? []) parts.push(upAt);
  for (const { dataLoss } of outage.recovered ?? []) if (dataLoss.backupAt) parts.push(dataLoss.backupAt);
  return parts.join(' ');
}

function outageFacts(
  { memory }: HaContext,
  node: NodeMemory,
  outage: NodeOutageMemory,
  state: string,
  mustSoonStayOff: boolean,
): FactsToReport<'node-lost'> {
  const { kind, cause, stillDown, movedStopped, rescue, recovered, fencedAt, up, instead } = outage;
  const facts: FactsToReport<'node-lost'> = { state };
  if (cause || kind === 'node-lost') facts.cause = cause ?? defaultCause(node);
  if (kind !== 'node-maintenance') facts.stillDown = stillDown;
  if (movedStopped.length > 0) facts.movedStopped = movedStopped;
  if (rescue.length > 0) facts.rescue = rescue;
  if (mustSoonStayOff) facts.soonOff = true;
  if (recovered) facts.recovered = recovered;
  if (fencedAt !== undefined) facts.fencedAt = fencedAt;
  if (up !== undefined) facts.up = up;
  if (outage.wasSplitOff && node.answeredAt !== undefined) facts.ranUntil = node.answeredAt;
  if (kind === 'node-maintenance') {
    facts.evacuated = Object.values(node.evacuated ?? {}).map((guest) => ({ guest }));
  }
  if (memory.disarm && kind === 'node-lost') facts.disarmed = true;
  if (instead) facts.instead = instead;
  return facts;
}

/** A planned reboot or shutdown is only a notice, as long as nothing goes wrong. */
function outageSeverity({ kind, confirmed, wasEmptied, isOverdue, recovered = [] }: NodeOutageMemory): Severity {
  if (isOverdue) return 'critical';
  // Somebody may have pulled its plug for a repair, and no guest is down: that is posted, but wakes nobody.
  if (wasEmptied) return 'error';
  if (kind === 'node-lost') return confirmed ? 'critical' : 'warning';
  return recovered.length > 0 ? 'warning' : 'notice';
}

function defaultCause(node: NodeMemory): string {
  return node.cutSince === undefined ? 'no sign of life' : 'cut off: it answers, but has no quorum';
}

function outageState(node: NodeMemory, outage: NodeOutageMemory, at: number): string {
  // The node's last answer counts however old it is, since a poll asks the other nodes first.
  const { answeredAt = at, cutSince = at } = node;
  const isLate = outage.isOverdue || answeredAt - cutSince >= JOINS_WITHIN;
  const hasBootedAlone = outage.wasAway && isLate && isCutOff(node, answeredAt);
  if (hasBootedAlone && (outage.kind === 'node-reboot' || outage.kind === 'node-shutdown')) return 'cut off';
  if (outage.kind !== 'node-lost') return outage.wasAway ? 'away' : 'begins';
  if (outage.up) return 'up';
  if (outage.fencedAt !== undefined) return 'fenced';
  if (isCutOff(node, at)) return 'cut off';
  if (outage.fenceSince !== undefined) return 'fencing';
  return outage.confirmed ? 'lost' : 'silent';
}

/** Reports that fencing is stuck, again if the node's return does not end that, and when it is fenced after all. */
function checkStuckFencing(context: HaContext, name: string, node: NodeMemory, outage: NodeOutageMemory): void {
  const { memory, at } = context;
  const { fenceSince, fencedAt, stalledSince, up = 0 } = outage;
  if (stalledSince !== undefined && fencedAt !== undefined) {
    const since = fenceSince ?? stalledSince;
    delete outage.stalledSince;
    outage.fenceSince = at;
    const text = `Node ${name} is fenced now, after ${formatDuration(fencedAt - since)}`;
    context.report({ ...stuckFencingFields(name, outage, at), startedAt: since, endedAt: at, ...worded(text) });
    return;
  }

  if (stalledSince !== undefined && stalledSince >= up) return;
  if (fencedAt !== undefined || fenceSince === undefined || at - fenceSince <= FENCING_STUCK_AFTER) return;
  // When the node with the lowest id rejoins, HA's wait for every lock begins anew (pve-cluster 9.1).
  const returns = Object.values(memory.nodes).flatMap(({ open, backAt, startedAll }) => [open?.up, backAt, startedAll]);
  if (returns.some((time = 0) => Math.abs(at - time) <= FENCING_STUCK_AFTER)) return;
  const services = Object.values(memory.services).filter((service) => service.node === name);
  const isFencing = services.some(({ crm }) => crm === 'fence') || (services.length === 0 && node.state === 'fence');
  if (!isFencing) return;
  // The first answer after a pause is not that of HA, which may have fenced the node long ago.
  const readAt = (services.length > 0 ? memory.currentAt : node.stateAt) ?? 0;
  if (readAt < (memory.resumedAt ?? 0) && !isGraceOver(context)) return;
  outage.stalledSince = at;
  const wording = worded(
    cardText`Fencing STUCK: ${name}${agePart(at - fenceSince)}`,
    ['HA will not start the guests elsewhere until the node is fenced.'],
    { id: 'switch-off', says: `make sure that ${name} is off.`, needs: [] },
  );
  context.report({ ...stuckFencingFields(name, outage, at), startedAt: fenceSince, ...wording });
}

function stuckFencingFields(name: string, outage: NodeOutageMemory, at: number) {
  const guests = outage.guests.filter(({ sid }) => sid !== undefined);
  const stuck = { kind: 'fencing-stalled', severity: 'critical', phase: 'goes-on' } as const;
  return { ...stuck, incident: ALERT_KEYS.node.of({ node: name }), node: name, at, guests, facts: {} };
}
