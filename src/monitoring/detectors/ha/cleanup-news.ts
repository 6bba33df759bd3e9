import { z } from 'zod';
import type { Offer } from '../../../core/card.ts';
import type { GuestName } from '../../../core/news.ts';
import { guestNames, someOf } from '../guest-names.ts';
import type { Aftermath, Saying } from './memory.ts';

/** The alert of what a failover has left to do once the node is back. It is open for as long as that is so. */

/** `facts.kept` of news: jobs that are disabled, of those the ones that ran all the same, and where HA takes guests. */
export const keptFact = z.object({
  disabled: z.array(z.string()),
  overwritten: z.array(z.string()),
  staying: z.array(z.number()),
  homeward: z.array(z.number()),
});
export type Kept = z.output<typeof keptFact>;

/** One job whose run deletes, or has deleted, what only the failed node had. */
export interface Left {
  readonly job: string;
  readonly guest: GuestName;
  readonly since: number;
  /** The alert of the node itself is over. */
  readonly isBack: boolean;
  /** waiting: it is enabled again, and has not run yet. */
  readonly state: 'disabled' | 'waiting' | 'running';
  readonly isOverwritten: boolean;
  readonly isStaying: boolean;
  readonly isHomeward: boolean;
}

const NAMED = 8;

const guestsOf = (some: readonly Left[]) => [...new Map(some.map(({ guest }) => [guest.vmid, guest])).values()];
const namesOf = (some: readonly Left[]): string => guestNames(guestsOf(some));
const jobsOf = (some: readonly Left[]): string =>
  someOf(
    some.map(({ job }) => job),
    NAMED,
  );
const lineOf = (some: readonly Left[], line: (some: readonly Left[]) => string) =>
  some.length > 0 ? [line(some)] : [];

export function sayCleanup(saying: Saying, node: string, aftermath: Aftermath, open: readonly Left[], kept: Kept) {
  const { memory, at, say } = saying;
  const isMember = node in memory.nodes;
  const disabled = open.filter(({ state }) => state === 'disabled');
  const waiting = open.filter(({ state }) => state === 'waiting');
  const staying = open.filter(({ isStaying }) => isStaying);
  const holding = disabled.filter(({ isOverwritten }) => isMember && !isOverwritten);
  const copied = new Set(Object.values(memory.jobs).flatMap((job) => (job.disabled ? [] : [job.guest])));
  const uncopied = disabled.filter(({ guest }) => !copied.has(guest.vmid));
  const { next, offers } = isMember ? stepOf(node, holding, disabled, staying) : stepWithout(node);
  const text = [
    `Left to do after the outage of ${node}: ${stateOf(disabled, waiting, staying)}`,
    ...lineOf(uncopied, (some) => `NOT replicated: ${namesOf(some)}. No copy gets new changes.`),
    ...lineOf(holding, (some) => `${node} still has the lost changes of ${namesOf(some)}, until replication runs.`),
    ...lineOf(waiting, (some) => `Enabled again, and not run yet: replication ${jobsOf(some)}.`),
    ...lineOf(staying, (some) => `HA does not move ${namesOf(some)} home to ${node}: failback is OFF.`),
    ...(next ? [`Next: ${next}`] : []),
  ].join('\n');
  if (text === aftermath.saidCleanup) return;
  const phase = aftermath.saidCleanup === undefined ? 'opens' : 'goes-on';
  aftermath.saidCleanup = text;
  say({
    kind: 'failover-cleanup',
    severity: 'warning',
    incident: `failover/${node}`,
    phase,
    from: node,
    guests: guestsOf(open),
    at,
    startedAt: Math.min(...open.map(({ since }) => since)),
    text,
    offers,
    facts: { kept },
  });
}

function stateOf(disabled: readonly Left[], waiting: readonly Left[], staying: readonly Left[]): string {
  if (disabled.length > 0) return `replication of ${namesOf(disabled)} is DISABLED`;
  if (staying.length > 0) return `HA failback of ${namesOf(staying)} is OFF`;
  return `replication of ${namesOf(waiting)} has not run yet`;
}

interface Step {
  readonly next?: string;
  readonly offers: readonly Offer[];
}

/** First what only the node has is copied out, then replication runs again, and last the guest may go home. */
function stepOf(node: string, holding: readonly Left[], disabled: readonly Left[], staying: readonly Left[]): Step {
  const leaving = guestsOf(holding.filter(({ isHomeward }) => isHomeward));
  if (leaving.length > 0)
    return {
      next: `stop the HA failback of ${guestNames(leaving)} NOW, or that move deletes them.`,
      offers: leaving.map(({ vmid }) => failbackOffer(vmid, false)),
    };
  const [first] = [...holding, ...disabled];
  if (first) {
    const enable = `{root}replication enable job:${first.job}`;
    const offers = disabled.flatMap((one) => [
      ...(holding.includes(one) && one.guest.type !== 'qemu' ? [restoreOffer(one.guest.vmid, node)] : []),
      enableOffer(one.job),
    ]);
    return { next: holding.length > 0 ? `copy what you need from ${node}, then ${enable}` : enable, offers };
  }
  const guests = guestsOf(staying);
  if (!guests[0]) return { offers: [] };
  return {
    next: `{root}ha set vmid:${guests[0].vmid} failback:yes`,
    offers: guests.map(({ vmid }) => failbackOffer(vmid, true)),
  };
}

const stepWithout = (node: string): Step => ({
  next: `remove these jobs and replicate to another node, since ${node} has left the cluster: {root}replication list`,
  offers: [],
});

export const enableOffer = (job: string): Offer => ({
  label: `Enable replication ${job}`,
  command: 'replication enable',
  options: { job },
});

export const restoreOffer = (vmid: number, node: string): Offer => ({
  label: `Restore a file of ${vmid}…`,
  style: 'primary',
  command: 'file restore',
  options: { vmid: String(vmid), from: `${node}:live`, path: '' },
});

export const failbackOffer = (vmid: number, isAllowed: boolean): Offer => ({
  label: `${isAllowed ? 'Allow' : 'Stop'} failback of ${vmid}`,
  ...(isAllowed ? {} : { style: 'danger' }),
  command: 'ha set',
  options: { vmid: String(vmid), failback: isAllowed ? 'yes' : 'no' },
});

export function sayCleanupOver({ at, say }: Saying, node: string, aftermath: Aftermath): void {
  const { saidCleanup, unproven } = aftermath;
  delete aftermath.saidCleanup;
  delete aftermath.unproven;
  if (saidCleanup === undefined) return;
  say({
    kind: 'failover-cleanup',
    severity: 'info',
    incident: `failover/${node}`,
    phase: 'ends',
    ...(unproven ? { unseen: true } : {}),
    from: node,
    at,
    endedAt: at,
    text: unproven ?? `nothing is left to do after the outage of ${node}`,
  });
}
