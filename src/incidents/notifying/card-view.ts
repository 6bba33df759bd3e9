import type { Escalation, Incident } from '../../core/alerts/incident.ts';
import { openMembers } from '../../core/alerts/members.ts';
import type { Card, CardButton } from '../../core/chat/card.ts';
import type { StoredOffer } from '../../core/store/store.ts';
import { alertCardKey, incidentKeyPrefix, reminderKey } from '../../messages/keys.ts';
import { storedOffer } from '../../messages/notices.ts';
import { withoutRefusedOffers } from '../../messages/offer-checks.ts';
import { withClusterLabels } from '../across-clusters/shared-card.ts';
import { withoutAdviceToUnlock } from '../backups/failed-backups.ts';
import { findHandlingRequest, incidentOffers } from '../cards/buttons.ts';
import { withCureFirst, withoutKeepCommand } from '../cards/cure-first.ts';
import { offersFromConfig } from '../cards/script-and-restart-buttons.ts';
import { isRecoveryRefused, judgingNodeByItsGuests, withRecoveryAsStep } from '../failover/recovered-card.ts';
import type { IncidentMessagesParts } from '../parts.ts';
import { type AlertRoute, clusterAlertRoutes } from '../routes.ts';
import type { AlertCardContext } from '../subjects/subject.ts';

/** What the card of an alert shows at one place. Mostly that is the alert alone. */
export interface CardView {
  readonly alerts: readonly Incident[];
  /** The one that speaks for them. The scene is its own. */
  readonly lead: Incident;
  readonly scene: AlertCardContext;
  /** It mentions the people of all of them. */
  readonly route: AlertRoute;
}

type ClusterScene = Pick<AlertCardContext, 'zone' | 'orders' | 'outage' | 'requests' | 'spareRecoveries'>;

export function sceneOf(parts: IncidentMessagesParts, incident: Incident, known: ClusterScene): AlertCardContext {
  const { clock, nameOf, lastGood } = parts;
  const { cluster } = incident;
  const scene: AlertCardContext = {
    ...known,
    nameOf,
    now: clock.now(),
    checkedForReceives: parts.checkedForReceives?.(cluster),
    isRecoveryRefused: () => isRecoveryRefused(incident, parts.offerChecks?.judgeFor(cluster, incident.id)),
    nodeOfGuest: (vmid) => parts.marks?.(cluster, vmid)?.node,
    // Proxmox's list of guests is up to ten seconds behind.
    mayHaveLock: (vmid, lock, at) =>
      parts.marks?.(cluster, vmid)?.lock === lock || (parts.lastSeen?.(cluster)?.at ?? 0) <= at + 10,
    lastBackupAt: (vmid) => lastGood?.(cluster, vmid),
    readOutcomes: () => parts.outcomes?.(cluster)?.all ?? [],
    siteOffers: (open) => offersFromConfig(open, cluster, parts.config),
  };
  return { ...scene, handledBy: findHandlingRequest(incident, scene) };
}

/** A card that could not be posted in time arrives when all is over, and must call nobody then. */
export function callsNobody({ alerts, lead }: CardView): boolean {
  const problems = alerts.flatMap(openMembers);
  return lead.state === 'resolved' || (problems.length > 0 && problems.every(({ isQuiet }) => isQuiet));
}

/** The offers say which command each button of the card stands for. */
export interface AlertCardWithOffers {
  readonly card: Card;
  readonly offers: readonly StoredOffer[];
}

export async function withOffers(
  parts: IncidentMessagesParts,
  { alerts, lead: incident, scene }: CardView,
  written: Card,
  about?: Escalation,
) {
  // The check of an offer is a plan every five minutes, which lists storages. An alert about the set-up may stay for
  // months, and monitoring has just found its cure itself.
  const judge =
    incident.kind === 'ha-may-not-start' ? undefined : parts.offerChecks?.judgeFor(incident.cluster, incident.id);
  const wanted = { ...written, offers: incidentOffers(incident, scene, parts.known, judge, about) };
  const standing = judge ? withoutRefusedOffers(wanted, judgingNodeByItsGuests(incident, judge)) : wanted;
  const checked = withRecoveryAsStep(standing, incident);
  const { offers: possible, ...card } = (await parts.setups?.fit(incident.cluster, checked)) ?? checked;
  const offers: StoredOffer[] = [];
  const actions: CardButton[] = [];
  for (const offer of withClusterLabels(withCureFirst(possible, parts), incident, alerts)) {
    const stored = { ...storedOffer(incident.cluster, incidentKeyPrefix(incident.id), offer), at: scene.now };
    offers.push(stored);
    actions.push({ ref: stored.ref, label: offer.label, style: offer.style, isInDetails: offer.isInDetails });
  }
  if (actions.length === 0) return { card, offers };
  const lines = withoutAdviceToUnlock(card.lines, possible)?.flatMap((line) => withoutKeepCommand(line, possible));
  return { card: { ...card, lines, actions }, offers };
}

export async function isOfferOnAlert(
  { config, store }: IncidentMessagesParts,
  { cluster, notice, ref }: StoredOffer,
): Promise<boolean> {
  const id = notice.slice(incidentKeyPrefix('').length);
  const incident = (await store.incident(id)) ?? { id, cluster };
  // The button may act in another cluster than that of its alert.
  for (const { place } of clusterAlertRoutes(config, incident.cluster)) {
    const reminderKeys = [1, 2, 3].map((number) => reminderKey(incident, place, number));
    for (const key of [alertCardKey(incident, place), ...reminderKeys]) {
      const message = await store.message(key);
      if (message?.card.actions?.some((action) => action.ref === ref)) return true;
    }
  }
  return false;
}
