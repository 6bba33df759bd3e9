import { z } from 'zod';
import { worded } from '../../../core/advice.ts';
import type { Advice, CardText, CommandOffer } from '../../../core/card.ts';
import { endFields, endsAs, type GuestName } from '../../../core/news.ts';
import { cardText, commandText } from '../../../core/text/card-text.ts';
import { guestList, jobList } from '../guest-names.ts';
import { willFailBack } from './failback.ts';
import type { FailoverAftermath, HaContext } from './memory.ts';

/** Writes the alert about what a failover has left to do once the node is back. It stays open until that is done. */

/** This is `facts.kept` of news, which says how the lost changes on a node are protected. */
export const lostChangesProtectionFact = z.object({
  /** These replication jobs are disabled. */
  disabled: z.array(z.string()),
  /** These of the disabled jobs no longer protect anything: they have run, or their guest is home. */
  overwritten: z.array(z.string()),
  /** The failback of these guests was switched off. */
  staying: z.array(z.number()),
  /** HA will move these guests home. */
  homeward: z.array(z.number()),
});
export type LostChangesProtection = z.output<typeof lostChangesProtectionFact>;

/** This is the status of a job whose run deletes, or has deleted, what only the failed node had. */
export interface EndangeredJobStatus {
  readonly job: string;
  readonly guest: GuestName;
  readonly since: number;
  /** The alert of the node itself has ended. */
  readonly isBack: boolean;
  /** `waiting` means that it is enabled again, and has not run yet. */
  readonly state: 'disabled' | 'waiting' | 'running';
  /** The lost changes are gone: the job has run, or its guest is home. */
  readonly isOverwritten: boolean;
  /** Somebody has switched off the failback of its guest. */
  readonly isStaying: boolean;
  /** HA will move its guest home. */
  readonly isHomeward: boolean;
}

const MAX_NAMED_JOBS = 8;

const distinctGuests = (jobs: readonly EndangeredJobStatus[]) => [
  ...new Map(jobs.map(({ guest }) => [guest.vmid, guest])).values(),
];
const listGuests = (jobs: readonly EndangeredJobStatus[]) => guestList(distinctGuests(jobs));

export function reportFailoverCleanup(
  context: HaContext,
  node: string,
  aftermath: FailoverAftermath,
  jobs: readonly EndangeredJobStatus[],
  kept: LostChangesProtection,
) {
  const { memory, at } = context;
  const isMember = node in memory.nodes;
  const disabled = jobs.filter(({ state }) => state === 'disabled');
  const waiting = jobs.filter(({ state }) => state === 'waiting');
  const staying = jobs.filter(({ isStaying }) => isStaying);
  const protecting = disabled.filter(({ isOverwritten }) => isMember && !isOverwritten);
  const enabledJobs = Object.values(memory.jobs).filter((job) => !job.disabled);
  const replicatedVmids = new Set(enabledJobs.map((job) => job.guest));
  const unreplicated = disabled.filter(({ guest }) => !replicatedVmids.has(guest.vmid));
  const { next, offers } = isMember ? nextAction(node, protecting, disabled, staying) : actionAfterRemoval(node);

  const title = cardText`Left to do after the outage of ${node}: ${mainProblem(disabled, waiting, staying)}`;
  const lines: CardText[] = [];
  if (unreplicated.length > 0)
    lines.push(cardText`NOT replicated: ${listGuests(unreplicated)}. No copy gets new changes.`);
  if (protecting.length > 0) {
    lines.push(cardText`${node} still has the lost changes of ${listGuests(protecting)}, until replication runs.`);
  }
  if (waiting.length > 0) {
    const ids = waiting.map(({ job }) => job);
    lines.push(cardText`Enabled again, and not run yet: replication ${jobList(ids, MAX_NAMED_JOBS)}.`);
  }
  if (staying.length > 0)
    lines.push(cardText`HA does not move ${listGuests(staying)} home to ${node}: failback is OFF.`);
  const wording = worded(title, lines, next);

  if (wording.text === aftermath.saidCleanup) return;
  const phase = aftermath.saidCleanup === undefined ? 'opens' : 'goes-on';
  aftermath.saidCleanup = wording.text;
  context.report({
    kind: 'failover-cleanup',
    severity: 'warning',
    incident: `failover/${node}`,
    phase,
    from: node,
    guests: distinctGuests(jobs),
    at,
    startedAt: Math.min(...jobs.map(({ since }) => since)),
    ...wording,
    offers,
    facts: { kept },
  });
}

function mainProblem(
  disabled: readonly EndangeredJobStatus[],
  waiting: readonly EndangeredJobStatus[],
  staying: readonly EndangeredJobStatus[],
): CardText {
  if (disabled.length > 0) return cardText`replication of ${listGuests(disabled)} is DISABLED`;
  if (staying.length > 0) return cardText`HA failback of ${listGuests(staying)} is OFF`;
  return cardText`replication of ${listGuests(waiting)} has not run yet`;
}

interface NextAction {
  readonly next?: Advice;
  readonly offers: readonly CommandOffer[];
}

/** First what only the node has is copied out, then replication runs again, and last the guest may go home. */
function nextAction(
  node: string,
  protecting: readonly EndangeredJobStatus[],
  disabled: readonly EndangeredJobStatus[],
  staying: readonly EndangeredJobStatus[],
): NextAction {
  const goingHome = distinctGuests(protecting.filter(({ isHomeward }) => isHomeward));
  if (goingHome.length > 0) {
    return {
      next: {
        id: 'stop-failback',
        says: cardText`stop the HA failback of ${guestList(goingHome)} NOW, or that move deletes them.`,
        needs: [],
        urgent: 'stop the HA failback NOW',
      },
      offers: goingHome.map(({ vmid }) => failbackOffer(vmid, false)),
    };
  }

  const [firstToEnable] = [...protecting, ...disabled];
  if (firstToEnable) {
    const offers: CommandOffer[] = [];
    for (const status of disabled) {
      const { guest, job } = status;
      if (protecting.includes(status) && guest.type !== 'qemu') offers.push(restoreLostFileOffer(guest.vmid, node));
      offers.push(enableReplicationOffer(job));
    }
    const enable = commandText('replication enable', { job: firstToEnable.job });
    if (protecting.length === 0) return { next: { id: 'enable-replication', says: enable, needs: [node] }, offers };
    const says = cardText`copy what you need from ${node}, then ${enable}`;
    return { next: { id: 'copy-lost-changes', says, needs: [node] }, offers };
  }

  const stayingGuests = distinctGuests(staying);
  const [firstStaying] = stayingGuests;
  if (!firstStaying) return { offers: [] };
  const says = commandText('ha set', { vmid: firstStaying.vmid, failback: 'yes' });
  return {
    next: { id: 'allow-failback', says, needs: [node] },
    offers: stayingGuests.map(({ vmid }) => failbackOffer(vmid, true)),
  };
}

const actionAfterRemoval = (node: string): NextAction => ({
  next: {
    id: 'replicate-elsewhere',
    says: `remove these jobs and replicate to another node, since ${node} has left the cluster: {root}replication list`,
    needs: [],
  },
  offers: [],
});

export const enableReplicationOffer = (job: string): CommandOffer => ({
  label: `Enable replication ${job}`,
  command: 'replication enable',
  options: { job },
});

export const restoreLostFileOffer = (vmid: number, node: string): CommandOffer => ({
  label: `Restore a file of ${vmid}…`,
  style: 'primary',
  command: 'file restore',
  options: { vmid: String(vmid), from: `${node}:live`, path: '' },
});

export function failbackOffer(vmid: number, isAllowed: boolean): CommandOffer {
  const command = 'ha set';
  const options = (failback: 'yes' | 'no') => ({ vmid: String(vmid), failback });
  if (isAllowed) return { label: `Allow failback of ${vmid}`, command, options: options('yes') };
  return { label: `Stop failback of ${vmid}`, style: 'danger', command, options: options('no') };
}

export function endFailoverCleanup(context: HaContext, node: string, aftermath: FailoverAftermath): void {
  const { saidCleanup, unproven, mayGoHome = [] } = aftermath;
  delete aftermath.mayGoHome;
  delete aftermath.saidCleanup;
  delete aftermath.unproven;
  if (saidCleanup === undefined) return;
  const offers = unproven ? [] : mayGoHome.flatMap((vmid) => moveHomeOffer(context, node, vmid) ?? []);
  context.report({
    ...endFields('failover-cleanup', `failover/${node}`, context.at),
    ...endsAs(!unproven),
    from: node,
    endedAt: context.at,
    ...worded(unproven ?? `nothing is left to do after the outage of ${node}`),
    offers: offers.length > 0 ? offers : undefined,
  });
}

/** A guest that HA brings home by itself needs no button. */
function moveHomeOffer({ memory, world }: HaContext, node: string, vmid: number): CommandOffer | undefined {
  const guest = world.guests[vmid];
  if (!guest || guest.node === node || willFailBack(memory, vmid, node) === true) return undefined;
  const command = guest.type === 'qemu' ? 'vm migrate' : 'ct migrate';
  return { label: `Move ${vmid} home to ${node}`, command, options: { vmid: String(vmid), target: node } };
}
