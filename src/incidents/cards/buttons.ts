import { expectedOffers } from '../../core/alerts/expected-offer.ts';
import type { Escalation, Incident } from '../../core/alerts/incident.ts';
import { applyOrdersToNews } from '../../core/alerts/keep-off.ts';
import { guestsWithProblem, openMembers } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { isKind, kindHasTrait, kindInfo } from '../../core/alerts/news-kinds.ts';
import { toSeconds } from '../../core/basics/time-units.ts';
import type { CommandOffer } from '../../core/chat/card.ts';
import { MAX_GUESTS_PER_REQUEST } from '../../core/commands/guest-selection.ts';
import { ACKNOWLEDGE_LABEL } from '../../core/text/common-words.ts';
import type { JudgeOffer } from '../../messages/offer-checks.ts';
import {
  disableReplicationOffer,
  moveHomeOffer,
  offersForCopies,
  returnOffers,
} from '../../monitoring/detectors/ha/lost-changes-advice.ts';
import { logBeforeBootOffer } from '../../monitoring/systems/hosts/crashes.ts';
import { excludeDestroyedOffers } from '../backups/destroyed-guests.ts';
import { failedBackupOffers, unlockOffers, withoutBackedUpGuests } from '../backups/failed-backups.ts';
import { copiesOfAlert, MOVE_HOME_OFFERED_MS } from '../failover/alert-copies.ts';
import { hasStepForGuest, reachDisksOffers } from '../failover/card.ts';
import { recoverGuestOffers } from '../failover/recovered-card.ts';
import { nodeOfAlertKey } from '../kinds.ts';
import { findRequestDoing } from '../requests-at-work.ts';
import type { AlertCardContext } from '../subjects/subject.ts';
import { distinctOffers } from './distinct-offers.ts';
import { narrowToEscalation } from './escalation-card.ts';
import { systemOffers } from './systems-card.ts';
import { ordersFromOtherAlerts } from './thread-lines.ts';

/** More buttons of one kind would push Acknowledge out of sight. */
const MAX_BUTTONS = 3;

/** Returns the commands that help, followed by those that answer the alert. Commands that this bot lacks are left out. */
export function incidentOffers(
  incident: Incident,
  scene: Pick<AlertCardContext, 'now' | 'nodeOfGuest' | 'mayHaveLock' | 'siteOffers' | 'orders' | 'requests'>,
  hasCommand: (command: string) => boolean,
  judge?: JudgeOffer,
  escalation?: Escalation,
): readonly CommandOffer[] {
  const isAvailable = (offer: CommandOffer) => hasCommand(offer.command) && !findRequestDoing(offer, scene.requests);
  if (incident.state === 'resolved') {
    const lost = lostChangesOffers(incident);
    // A move home is never urgent, and a later outage may forbid it. So its button waits for its check.
    const movesHome = moveHomeOffers(incident, scene.now, scene.nodeOfGuest).filter(
      (offer) => !lost.some(({ command }) => command === offer.command) && (!judge || judge(offer) === 'stands'),
    );
    const afterwards = [...inDetailsIf(lost.length > 0, outageLogOffers(incident)), ...expectedOffers(incident)];
    return [...lost, ...movesHome, ...afterwards].filter(isAvailable);
  }

  const { id, acknowledged, snoozed } = incident;
  const orders = ordersFromOtherAlerts(incident, scene.orders);
  const shownPart = escalation ? narrowToEscalation(incident, escalation) : incident;
  const open = openMembers(shownPart).map((news) => applyOrdersToNews(news, orders));
  const restoresAgain = ({ command, options }: CommandOffer) =>
    command.endsWith(' restore') && orders.restored?.some(({ vmid }) => String(vmid) === options['vmid']);
  const unlocks = unlockOffers(withoutBackedUpGuests(open, incident.news), scene);
  const fixes = offersToFix(incident, judge, scene.requests).filter((offer) => !restoresAgain(offer));
  const isLocked = ({ options }: CommandOffer) =>
    unlocks.some((one) => options['vmid']?.split(',').includes(one.options['vmid'] ?? ''));
  const helping = [
    ...distinctOffers([...unlocks, ...offersFromDetectors(open)]),
    ...(scene.siteOffers?.(open) ?? []),
    ...systemOffers(open),
    ...fixes.flatMap((offer) => inDetailsIf(isLocked(offer), [offer])),
  ];
  const isAboutBackups = open.some(({ kind }) => kindInfo(kind).topic === 'backup');
  const offers = isAboutBackups ? withTwoKindsInSight(helping) : helping;
  // It notifies nobody, so there is nothing to answer.
  if (incident.heldFor === 'silenced') return offers.filter(isAvailable);
  // A phone must show the next step of an outage. Without one, the node may be a standby, whose absence is expected.
  const isOutage = isAboutOutage(incident);
  const hasNextStep =
    isOutage && [...offers, ...recoverGuestOffers(incident)].some(({ command }) => command !== 'quorum');
  if (!acknowledged) offers.push({ label: ACKNOWLEDGE_LABEL, command: 'alert ack', options: { id } });
  const isSnoozed = snoozed && snoozed.until > scene.now;
  if (!isSnoozed && !kindHasTrait(incident.kind, 'unsilenceable'))
    offers.push(...inDetailsIf(isOutage, snoozeOffers(id)));
  return [...offers, ...inDetailsIf(hasNextStep, expectedOffers(incident))].filter(isAvailable);
}

const verbOf = ({ command }: CommandOffer) => command.replace(/^(ct|vm) /, '');

/** Each problem on a card brings its own buttons. Those of the step and of one other command stay, and Details has the rest. */
function withTwoKindsInSight(offers: readonly CommandOffer[]): CommandOffer[] {
  const inSight = offers.filter(({ isInDetails }) => !isInDetails);
  const steps = inSight.filter(({ style }) => style === 'primary');
  const kinds = [...new Set([...steps, ...inSight].map(verbOf))].slice(0, 2);
  return offers.flatMap((offer) => inDetailsIf(!kinds.includes(verbOf(offer)), [offer]));
}

/** Returns the request that does what the alert asks for, unless the same is left to do for another of its guests. */
export function findHandlingRequest(incident: Incident, { requests = [], ...scene }: AlertCardContext) {
  if (requests.length === 0) return undefined;
  const left = incidentOffers(incident, { ...scene, requests }, () => true).map(verbOf);
  const taken = incidentOffers(incident, scene, () => true).filter((offer) => !left.includes(verbOf(offer)));
  return taken.map((offer) => findRequestDoing(offer, requests)).find(Boolean);
}

const isAboutOutage = ({ key, kind }: Incident): boolean =>
  nodeOfAlertKey(key) !== undefined || isKind(kind, 'quorum-lost', 'votes-unexpected', 'failover-cleanup');

const inDetailsIf = (isFolded: boolean, offers: readonly CommandOffer[]): readonly CommandOffer[] =>
  isFolded ? offers.map((offer) => ({ ...offer, isInDetails: true })) : offers;

const snoozeOffers = (id: string): readonly CommandOffer[] => [
  { label: 'Snooze 1 h…', command: 'alert snooze', options: { id, for: '1h', reason: '' } },
  { label: 'Snooze until morning…', command: 'alert snooze', options: { id, for: 'morning', reason: '' } },
];

/** The log of a node that has failed can be read only once it is back. */
function outageLogOffers({ kind, news, openedAt }: Incident): readonly CommandOffer[] {
  const back = news.findLast((item) => item.kind === 'node-back');
  if (kind !== 'node-lost' || !back?.node || back.at === undefined || back.facts?.removed) return [];
  return [logBeforeBootOffer(`Log of ${back.node} before the outage`, back.node, toSeconds(openedAt), back.at)];
}

export function offersFromDetectors(open: readonly News[]): readonly CommandOffer[] {
  const all = distinctOffers(withJointReplications(open.flatMap(({ offers = [] }) => offers)));
  // The last button after an outage is the one that ends it.
  return open.some(({ kind }) => kind === 'failover-cleanup') ? all : all.slice(0, MAX_BUTTONS);
}

/** Guests that need a replica on the same node share one button, and so one request. */
function withJointReplications(offers: readonly CommandOffer[]): readonly CommandOffer[] {
  const byRequest = Map.groupBy(offers, (offer) =>
    offer.command === 'replication add' ? offer.options['target'] : offer,
  );
  return [...byRequest.values()].flatMap((same) => {
    const [first] = same;
    const vmids = [...new Set(same.map(({ options }) => options['vmid']))].slice(0, MAX_GUESTS_PER_REQUEST);
    const target = first?.options['target'];
    if (!first || !target || vmids.length < 2) return same;
    const label = `Replicate ${vmids.length} guests to ${target}`;
    return [{ ...first, label, options: { ...first.options, vmid: vmids.join(',') } }];
  });
}

export function offersToFix(
  incident: Incident,
  judge?: JudgeOffer,
  requests?: AlertCardContext['requests'],
): readonly CommandOffer[] {
  const forFailedNode = [
    ...inDetailsIf(hasStepForGuest(incident), lostChangesOffers(incident)),
    ...reachDisksOffers(incident).slice(0, MAX_BUTTONS),
    ...recoverGuestOffers(incident, judge, requests),
  ];
  if (forFailedNode.length > 0) return forFailedNode;

  const open = withoutBackedUpGuests(openMembers(incident), incident.news);
  const uncovered = open.filter(({ kind }) => kind === 'backup-not-covered' && incident.heldFor !== 'silenced');
  if (uncovered.length > 0) return [...addToBackupJobOffers(uncovered), ...failedBackupOffers(open)];
  if (isKind(incident.kind, 'replication-failed', 'replication-overdue', 'replication-never-run'))
    return replicationOffers(open);

  // A backup cannot be retried while its storage is away.
  if (open.some(({ kind, facts }) => kind === 'storage-offline' && facts?.server === undefined)) return [];

  const forBackups = [...excludeDestroyedOffers(open).slice(0, MAX_BUTTONS), ...failedBackupOffers(open)];
  if (forBackups.length > 0) return forBackups;

  if (kindInfo(incident.kind).topic === 'quorum') return [{ label: 'Show quorum', command: 'quorum', options: {} }];
  return [];
}

/** Once all that a failover left is done, the guests that are still away can go home. */
export function moveHomeOffers(
  incident: Incident,
  now: number,
  nodeOfGuest?: (vmid: number) => string | undefined,
): readonly CommandOffer[] {
  const { kind, news, resolvedAt = 0 } = incident;
  if (now - resolvedAt > MOVE_HOME_OFFERED_MS) return [];
  const offers =
    kind === 'failover-cleanup'
      ? (news.findLast(({ phase }) => phase === 'ends')?.offers ?? [])
      : copiesOfAlert(incident).flatMap((copy) => (copy.mayMoveHome ? moveHomeOffer(copy, copy.node) : []));
  const away = offers.filter(({ options }) => nodeOfGuest?.(Number(options['vmid'])) !== options['target']);
  return returnOffers(away[0]?.options['target'], away.slice(0, MAX_BUTTONS));
}

export function lostChangesOffers(incident: Incident): readonly CommandOffer[] {
  if (nodeOfAlertKey(incident.key) !== undefined) return offersForCopies(copiesOfAlert(incident));
  // The alert about a guest that runs twice names the enabled jobs that would overwrite its second copy.
  const jobs = openMembers(incident).flatMap(({ facts }) => facts?.rescue ?? []);
  return jobs.slice(0, MAX_BUTTONS).map(({ job }) => disableReplicationOffer(job));
}

function addToBackupJobOffers(open: readonly News[]): readonly CommandOffer[] {
  const vmids = [...new Set(open.flatMap(guestsWithProblem).map(({ vmid }) => vmid))];
  if (vmids.length === 0) return [];
  if (open.some(({ facts }) => facts?.noJobToJoin === true))
    return [{ label: 'Create a backup job', style: 'primary', command: 'backup add', options: {} }];
  const vmid = vmids.join(',');
  const guests = vmids.length === 1 ? vmid : `all ${vmids.length}`;
  return [{ label: `Add ${guests} to a backup job`, style: 'primary', command: 'backup cover', options: { vmid } }];
}

function replicationOffers(open: readonly News[]): readonly CommandOffer[] {
  const adviceByJob = new Map(open.flatMap(({ jobId, advice }) => (jobId ? [[jobId, advice?.id] as const] : [])));
  // Asking for a run only makes a job due, which cannot help one that waits for another or for its scheduler.
  const idleJobs = [...adviceByJob].filter(([, id]) => id !== 'check-running-job' && id !== 'check-scheduler');
  return idleJobs.slice(0, MAX_BUTTONS).map(([job, advice]): CommandOffer => {
    // Without a common snapshot, another run would only fail again.
    const verb = advice === 'renew-replication' ? 'Renew' : 'Run';
    const command = `replication ${verb.toLowerCase()}`;
    // Proxmox runs each job again by itself, and buttons for three of many would not be the next step.
    const isOneOfMany = verb === 'Run' && idleJobs.length > MAX_BUTTONS;
    // Where the cause is unknown, the step is to look.
    const isStep = !isOneOfMany && advice !== 'read-log' && advice !== 'check-pool';
    return {
      label: `${verb} replication ${job}`,
      command,
      options: { job },
      ...(isOneOfMany && { isInDetails: true }),
      ...(isStep && { style: 'primary' }),
    };
  });
}
