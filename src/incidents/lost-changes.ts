import { nextStep } from '../core/advice.ts';
import type { CardText, CommandOffer } from '../core/card.ts';
import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { isKind } from '../core/news-kinds.ts';
import { cardText, commandText } from '../core/text/card-text.ts';
import { listFirstNames } from '../core/text/format.ts';
import {
  enableReplicationOffer,
  failbackOffer,
  restoreLostFileOffer,
} from '../monitoring/detectors/ha/cleanup-news.ts';
import { clockWithZone } from './card-text.ts';

/**
 * A failed node may still hold changes that no replica got. Once it is back, replication deletes them, and so does HA's
 * failback. This file works out what is still at risk, and has the lines and buttons that say how to keep the changes.
 */

/** This is what has been done about the lost changes since the node failed, in chat or in Proxmox. */
export interface LostChangeSafeguards {
  /** These replication jobs are disabled. */
  readonly disabled: ReadonlySet<string>;
  /** These of the disabled jobs had already run, and deleted the changes. */
  readonly overwritten?: ReadonlySet<string>;
  /** The failback of these guests was switched off. */
  readonly failbackOff?: ReadonlySet<number>;
  /** HA will move these guests back. It is undefined unless monitoring has reported that since their failover. */
  readonly failingBack?: ReadonlySet<number>;
  /** These guests run on the failed node again. */
  readonly movedBack?: ReadonlySet<number>;
}

export interface ReplicaAtRisk {
  /** This replication job, such as `103-0`, deletes the changes on the node once that is back. */
  readonly job: string;
  /** This is the name of the failed node. */
  readonly returns: string;
}

type WithNews = Pick<Incident, 'news'>;

/** A line holds this many names and counts the rest. */
const MAX_NAMES = 8;
const MAX_BUTTONS_PER_KIND = 3;

const listNames = (names: readonly (string | number)[]): string => listFirstNames(names.map(String), MAX_NAMES);

export const vmidOfJobId = (job: string): number => Number(job.split('-')[0]);

const guestsOfJobs = (jobs: readonly string[]): number[] => [...new Set(jobs.map(vmidOfJobId))];

export function replicasAtRisk({ news }: WithNews): readonly ReplicaAtRisk[] {
  const nodesByJob = new Map<string, string>();
  for (const { facts } of news) {
    for (const { job, returns } of facts?.rescue ?? []) nodesByJob.set(job, returns);
  }
  return [...nodesByJob].map(([job, returns]) => ({ job, returns })).sort((a, b) => (a.job < b.job ? -1 : 1));
}

const jobsAtRisk = (incident: WithNews): readonly string[] => replicasAtRisk(incident).map(({ job }) => job);

const disabledJobs = (incident: WithNews, { disabled }: LostChangeSafeguards): readonly string[] =>
  jobsAtRisk(incident).filter((job) => disabled.has(job));

export const jobsToDisable = (incident: WithNews, { disabled }: LostChangeSafeguards): readonly string[] =>
  jobsAtRisk(incident).filter((job) => !disabled.has(job));

/**
 * Returns the guests that HA moves back as soon as their node is up. A move replicates first, by any job to that node,
 * even a disabled one (PVE::LXC::Migrate, PVE::QemuMigrate). So disabling alone does not keep what the node holds.
 */
export function guestsFailingBack(news: readonly News[], safeguards: LostChangeSafeguards): readonly number[] {
  const guestsAtRisk = guestsOfJobs(jobsAtRisk({ news }));
  const vmids = new Set<number>();
  for (const { facts, guest } of news) {
    if (!guest) continue;
    const isTracked = safeguards.failingBack !== undefined && guestsAtRisk.includes(guest.vmid);
    const hasFailback = isTracked ? safeguards.failingBack.has(guest.vmid) : facts?.failback === true;
    if (hasFailback) vmids.add(guest.vmid);
  }
  return [...vmids].filter((vmid) => !safeguards.failbackOff?.has(vmid) && !safeguards.movedBack?.has(vmid));
}

/** Returns the guests whose failback would delete lost changes. */
function riskyFailbacks(incident: WithNews, safeguards: LostChangeSafeguards): readonly number[] {
  const guestsAtRisk = guestsOfJobs(jobsAtRisk(incident));
  return guestsFailingBack(incident.news, safeguards).filter((vmid) => guestsAtRisk.includes(vmid));
}

/** Whether starting the node would delete changes that only it has. */
export const mustStayOff = (incident: WithNews, safeguards: LostChangeSafeguards): boolean =>
  jobsToDisable(incident, safeguards).length > 0 || riskyFailbacks(incident, safeguards).length > 0;

/** Returns epoch seconds, or undefined while the node is away. */
export function nodeUpSince({ news }: WithNews): number | undefined {
  return news.findLast(({ kind }) => isKind(kind, 'node-lost', 'node-back'))?.facts?.up;
}

/** Whether the node was taken out of the cluster, so that no button can reach it. */
export const wasNodeRemoved = ({ news }: WithNews): boolean =>
  news.some(({ kind, facts }) => kind === 'node-back' && facts?.removed === true);

/** These buttons switch a failback off, so that the move does not delete what only the failed node has. */
export const stopFailbackOffers = (incident: WithNews, safeguards: LostChangeSafeguards): readonly CommandOffer[] =>
  riskyFailbacks(incident, safeguards)
    .slice(0, MAX_BUTTONS_PER_KIND)
    .map((vmid) => failbackOffer(vmid, false));

/** Returns the guests whose failback is still switched off, although no lost changes of theirs are kept any more. */
function failbacksLeftOff(incident: WithNews, safeguards: LostChangeSafeguards): readonly number[] {
  const withDisabledJob = guestsOfJobs(disabledJobs(incident, safeguards));
  const hasKeptChanges = (vmid: number) => !safeguards.movedBack?.has(vmid) && withDisabledJob.includes(vmid);
  return guestsOfJobs(jobsAtRisk(incident)).filter(
    (vmid) => safeguards.failbackOff?.has(vmid) && !hasKeptChanges(vmid),
  );
}

/** Once the node is back, people first copy out what only it has. Then they enable replication, which deletes it. */
export function offersAfterNodeReturn(
  incident: Pick<Incident, 'news' | 'state'>,
  safeguards: LostChangeSafeguards,
): readonly CommandOffer[] {
  if (incident.state !== 'resolved' || wasNodeRemoved(incident)) return [];
  const { movedBack, overwritten } = safeguards;
  const disabled = replicasAtRisk(incident).filter(({ job }) => safeguards.disabled.has(job));
  const kept = disabled.filter(({ job }) => !movedBack?.has(vmidOfJobId(job)) && !overwritten?.has(job));
  const restorable = kept.filter(({ job }) => !isVm(incident, vmidOfJobId(job)));

  const offers: CommandOffer[] = [];
  if (kept.length > 0) offers.push(...stopFailbackOffers(incident, safeguards));
  for (const { job, returns } of restorable.slice(0, MAX_BUTTONS_PER_KIND)) {
    offers.push(restoreLostFileOffer(vmidOfJobId(job), returns));
  }
  for (const { job } of disabled.slice(0, MAX_BUTTONS_PER_KIND)) offers.push(enableReplicationOffer(job));
  for (const vmid of failbacksLeftOff(incident, safeguards).slice(0, MAX_BUTTONS_PER_KIND)) {
    offers.push(failbackOffer(vmid, true));
  }
  return offers;
}

function isVm({ news }: WithNews, vmid: number): boolean {
  const mentioned = news.flatMap(({ guest, guests = [] }) => [guest, ...guests]);
  return mentioned.some((guest) => guest?.vmid === vmid && guest.type === 'qemu');
}

/** Says for a title what is left to do once the node is back, such as `replication 103-0 DISABLED`. */
export function describeWorkLeft(incident: WithNews, safeguards: LostChangeSafeguards): string | undefined {
  if (wasNodeRemoved(incident)) return undefined;
  const disabled = disabledJobs(incident, safeguards);
  if (disabled.length > 0) return `replication ${listNames(disabled)} DISABLED`;
  const leftOff = failbacksLeftOff(incident, safeguards);
  if (leftOff.length > 0) return `HA failback of ${listNames(leftOff)} still OFF`;
  return undefined;
}

/** Says whether the node still has the lost changes, and how to keep them. */
export function lostChangesLines(
  incident: Incident,
  node: string,
  zone: string,
  safeguards: LostChangeSafeguards,
): readonly CardText[] {
  if (replicasAtRisk(incident).length === 0) return [];
  if (wasNodeRemoved(incident)) return [`Only the disks of ${node} may still have the lost changes.`];
  if (incident.state === 'resolved') return linesAfterReturn(incident, node, zone, safeguards);

  const disabled = disabledJobs(incident, safeguards);
  const failbacks = riskyFailbacks(incident, safeguards);
  const unsafe = disabled.filter((job) => failbacks.includes(vmidOfJobId(job)));
  const tooLate = disabled.filter((job) => safeguards.overwritten?.has(job));
  const safe = disabled.filter((job) => !unsafe.includes(job) && !tooLate.includes(job));
  const isAtRisk = mustStayOff(incident, safeguards);

  const lines: CardText[] = [];
  if (isAtRisk) lines.push(...atRiskLines(incident, node, zone, safeguards));
  if (unsafe.length > 0) {
    const guests = listNames(failbacks.filter((vmid) => guestsOfJobs(unsafe).includes(vmid)));
    lines.push(`Disabled: ${listNames(unsafe)}, but the HA failback of ${guests} deletes them too: stop it as well.`);
  }
  if (safe.length > 0) lines.push(`Disabled: ${listNames(safe)}. What ${node} has of them is kept.`);
  if (tooLate.length > 0) lines.push(`Disabled too late: ${listNames(tooLate)} had deleted them already.`);
  if (!isAtRisk && nodeUpSince(incident) === undefined) {
    lines.push(`${node} may be started now. Until these jobs are enabled again, they copy nothing.`);
  }
  return lines;
}

function atRiskLines(
  incident: Incident,
  node: string,
  zone: string,
  safeguards: LostChangeSafeguards,
): readonly CardText[] {
  const jobs = jobsToDisable(incident, safeguards);
  const remedy = describeRemedy(jobs, riskyFailbacks(incident, safeguards));
  const threat = jobs.length > 0 ? 'replication' : 'the HA failback';
  const upAt = nodeUpSince(incident);
  if (upAt === undefined) {
    return [
      `Only ${node} may still have them.`,
      urgentStep('keep-off', `keep ${node} OFF`, ` When it starts, ${threat} deletes them.`),
      `If it must start: first ${remedy}.`,
    ];
  }
  return [
    `Only ${node} may still have them. It is up since ${clockWithZone(upAt, zone)}: ${threat} deletes them within 1 min.`,
    urgentStep('disable-replication', `${remedy} NOW`),
  ];
}

const urgentStep = (id: string, urgent: string, reason = ''): CardText =>
  nextStep({ id, urgent, says: `${urgent}.${reason}`, needs: [] });

function describeRemedy(jobs: readonly string[], failbacks: readonly number[]): string {
  const failback = `the HA failback of ${listNames(failbacks)}`;
  if (jobs.length === 0) return `stop ${failback}`;
  if (failbacks.length === 0) return `disable replication ${listNames(jobs)}`;
  return `disable replication ${listNames(jobs)} and ${failback}`;
}

function linesAfterReturn(
  incident: Incident,
  node: string,
  zone: string,
  safeguards: LostChangeSafeguards,
): readonly CardText[] {
  const disabled = disabledJobs(incident, safeguards);
  const movedBack = disabled.filter((job) => safeguards.movedBack?.has(vmidOfJobId(job)));
  const tooLate = disabled.filter((job) => !movedBack.includes(job) && safeguards.overwritten?.has(job));
  const kept = disabled.filter((job) => !movedBack.includes(job) && !tooLate.includes(job));
  const overwritten = [...jobsToDisable(incident, safeguards), ...tooLate];
  const listGuests = (jobs: readonly string[]) => listNames(guestsOfJobs(jobs));

  const lines: CardText[] = [];
  if (overwritten.length > 0) {
    const end = incident.news.findLast(({ phase }) => phase === 'ends');
    const upAt = end?.endedAt ?? end?.at;
    const since = upAt === undefined ? '' : ` since ${clockWithZone(upAt, zone)}`;
    lines.push(`${node} is up${since}: the lost changes of ${listGuests(overwritten)} can no longer be recovered.`);
  }
  if (movedBack.length > 0) {
    lines.push(
      `${listGuests(movedBack)} moved back to ${node}, which deleted the lost changes there. ${listNames(movedBack)} is still disabled.`,
    );
  }

  const enable = (job: string) => commandText('replication enable', { job });
  const [firstKept] = kept;
  const [firstDisabled] = disabled;
  if (firstKept !== undefined) {
    const keptGuests = guestsOfJobs(kept);
    const failbacks = guestsFailingBack(incident.news, safeguards).filter((vmid) => keptGuests.includes(vmid));
    const staying = keptGuests.filter((vmid) => safeguards.failbackOff?.has(vmid));
    lines.push(
      `${node} has the lost changes of ${listGuests(kept)} until ${listNames(kept)} runs or the guest moves there.`,
    );
    if (failbacks.length > 0) {
      lines.push(
        cardText`HA moves ${listNames(failbacks)} there by itself. ${urgentStep('stop-failback', 'stop its failback NOW')}`,
      );
    } else {
      const says = cardText`copy what you need from ${node}, then ${enable(firstKept)}`;
      lines.push(nextStep({ id: 'copy-lost-changes', says, needs: [node] }));
    }
    if (staying.length > 0) lines.push(`After that, allow the HA failback of ${listNames(staying)} again.`);
  } else if (firstDisabled !== undefined) {
    lines.push(nextStep({ id: 'enable-replication', says: enable(firstDisabled), needs: [node] }));
  }
  return [...lines, ...failbackStillOffLines(failbacksLeftOff(incident, safeguards))];
}

function failbackStillOffLines(vmids: readonly number[]): readonly CardText[] {
  const [first] = vmids;
  if (first === undefined) return [];
  const pronoun = vmids.length === 1 ? 'it' : 'them';
  return [
    `HA failback of ${listNames(vmids)} is still OFF: HA does not move ${pronoun} home.`,
    nextStep({ id: 'allow-failback', says: commandText('ha set', { vmid: first, failback: 'yes' }), needs: [] }),
  ];
}
