import type { Node } from '../../../src/core/cluster/cluster.ts';
import { votesWithout } from '../../../src/core/cluster/membership.ts';
import { haGaveUp, haServiceFor } from '../../../src/core/ha/ha.ts';
import { haStartsGuestsOn } from '../../../src/core/ha/ha-moves.ts';
import { mayHaveOldDisks, type Standby } from '../../../src/core/ha/survival.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { diskForDefaults } from '../../../src/core/pve/copied-disks.ts';
import { whyArchitectureDiffers } from '../../../src/core/pve/processors.ts';
import { isIsoImage } from '../../../src/core/pve/volumes.ts';
import { copiedDisks, wereCopiesSearched } from '../../../src/core/systems/zfs-copies.ts';
import { arrivingRestarted } from '../../guest/placement/arrival.ts';
import { checkCanRunOn } from '../../guest/placement/can-run.ts';
import { linesToRestore, linesToStart } from '../../guest/recover/by-hand.ts';
import { type FailoverFacts, survivalOf } from '../../ha/survival/ha-forecast.ts';
import type { RecoveryGuest, RecoveryState } from './cluster-state.ts';
import { startFromZfsCopy } from './from-zfs-copy.ts';

/** This file works out what happens to every guest when some nodes fail at once. */

export interface StartedByHa {
  readonly kind: 'ha';
  readonly member: RecoveryGuest;
  readonly to: readonly string[];
  /** Nodes that HA may choose although it cannot start there. */
  readonly astray: readonly string[];
  /** Why it cannot start on the first of them. */
  readonly why?: string | undefined;
  /** A node on which it can. */
  readonly better: string;
  readonly doubts: readonly Pick<PlanDanger, 'says'>[];
}

export interface StartedByHand {
  readonly kind: 'hand';
  readonly member: RecoveryGuest;
  readonly to: string;
  readonly lines: readonly string[];
  /** How old its disks may be there, in words. It is undefined where they are shared. */
  readonly copy?: string;
  /** It is a copy that Proxmox has not made. */
  readonly isSent?: true;
  /** What may keep it from starting there. */
  readonly doubts: readonly Pick<PlanDanger, 'says'>[];
}

export interface StuckAfterOutage {
  readonly kind: 'stuck';
  readonly member: RecoveryGuest;
  readonly why: string;
  /** When the copy that `why` names last was made. It stands apart, since it differs in every plan. */
  readonly copyMade?: string;
  /** Other nodes are up, and only its disks are missing there. */
  readonly lacksCopy?: boolean;
  /** HA moves it nevertheless, to where it cannot start. */
  readonly astray?: true;
  /** A node that HA may choose may have old disks of it, from which it would start. */
  readonly mayStartOld?: boolean;
  /** Where its backup can be restored, and how. */
  readonly to?: string;
  readonly lines?: readonly string[];
}

type Fate = StartedByHa | StartedByHand | StuckAfterOutage;

/** The guests stand in the order in which they are started. */
export interface OutageForecast {
  readonly down: readonly string[];
  readonly byHa: readonly StartedByHa[];
  readonly byHand: readonly StartedByHand[];
  readonly stuck: readonly StuckAfterOutage[];
  /** Votes that are left, and whether they are enough. */
  readonly votes: number;
  readonly quorate: boolean;
  /** These nodes are promised more memory than they have. `bytes` is what they lack. */
  readonly full: readonly { readonly node: string; readonly bytes: number }[];
}

/** Of the nodes that see the disks of a guest only so many are tried, the emptiest first: a cluster may have hundreds. */
const MAX_TRIED = 20;

/** Returns a function that works out one outage. What all outages of a cluster share is prepared once. */
export function outageForecaster(state: RecoveryState): (down: readonly string[]) => OutageForecast {
  const byNode = Map.groupBy(state.members, ({ detail }) => detail.node);
  const freeBefore = freeMemoryByNode(state.holdings.nodes, byNode);
  const emptiest = emptiestFirst([...freeBefore.keys()], freeBefore);
  const nodeOf = new Map(state.holdings.nodes.map((node) => [node.name, node]));
  const jobsOf = Map.groupBy(state.holdings.jobs, ({ guest }) => guest);
  return (down) => {
    const { holdings, membership } = state;
    const isDown = (node: string) => down.includes(node);
    const freeMemory = new Map([...freeBefore].filter(([node]) => !isDown(node)));
    const left = emptiest.filter((node) => !isDown(node)).slice(0, MAX_TRIED);
    const fates = inStartupOrder(down.flatMap((node) => byNode.get(node) ?? [])).map((member) => {
      const jobs = jobsOf.get(member.detail.vmid) ?? [];
      const holders = copiedDisks(member.detail, state.sent).flatMap(({ copies }) => copies.map(({ host }) => host));
      const tried = new Set([
        ...left,
        ...holders,
        ...jobs.map(({ target }) => target),
        ...(member.home?.nodes ?? []).map(nameOf),
      ]);
      const nodes: Node[] = [];
      for (const name of tried) {
        const node = nodeOf.get(name);
        if (node) nodes.push(isDown(name) ? { ...node, online: false } : node);
      }
      const narrowed = { ...holdings, nodes, jobs };
      let fate = fateOf(member, narrowed, freeMemory, state.disarmed);
      if (fate.kind === 'stuck') fate = fateWithZfsCopy(fate, narrowed, freeMemory, down, state);
      const to = typeof fate.to === 'string' ? fate.to : fate.to?.[0];
      if (to !== undefined) freeMemory.set(to, (freeMemory.get(to) ?? 0) - (member.detail.memoryTotal ?? 0));
      return fate;
    });
    const votes = votesWithout(membership, membership.members.map(nameOf).filter(isDown));
    return {
      down,
      byHa: fates.filter((fate) => fate.kind === 'ha'),
      byHand: fates.filter((fate) => fate.kind === 'hand'),
      stuck: fates.filter((fate) => fate.kind === 'stuck'),
      votes,
      quorate: votes >= membership.needed,
      full: [...freeMemory].filter(([, bytes]) => bytes < 0).map(([node, bytes]) => ({ node, bytes: -bytes })),
    };
  };
}

const nameOf = ({ name }: { readonly name: string }): string => name;

function fateOf(
  member: RecoveryGuest,
  holdings: FailoverFacts,
  freeMemory: ReadonlyMap<string, number>,
  disarmed: boolean,
): Fate {
  const { detail, home, copies, jobs, unread } = member;
  const up = holdings.nodes.filter(haStartsGuestsOn).map(nameOf);
  const survival = survivalOf(detail, holdings, home);
  const all = survival.standbys().filter(({ node }) => up.includes(node));
  const replicas = holdings.jobs
    .filter((job) => !job.disabled && !job.removing && !job.lastSeenWithReplacedDisks)
    .map(({ target }) => target);
  // Of a guest that cannot be read only its replication is known.
  const fit = all.filter(({ node, lacks }) => (unread ? replicas.includes(node) : !lacks)).map(({ node }) => node);
  const best = emptiestFirst(fit, freeMemory)[0];
  const cause = unread ? { why: `its settings cannot be read: ${unread}` } : whyNoNodeFits(all);
  if (home && !disarmed) {
    const { to, wouldNotStart, risks, unknown } = survival;
    if (unknown) return { kind: 'stuck', member, why: `it is not known whether HA starts it, because ${unknown}` };
    if (haGaveUp(haServiceFor(detail, holdings.ha.services)))
      return { kind: 'stuck', member, why: 'HA gave up on it (state "error"), and does not move it' };
    const [first] = to;
    if (first === undefined) return { kind: 'stuck', member, why: 'HA may run it on no other node that is up' };
    if (unread) return { kind: 'ha', member, to, astray: [], better: first, doubts: risks };
    const mayStartOld = wouldNotStart.some(({ lacks }) => lacks && mayHaveOldDisks(lacks));
    if (best === undefined) return { kind: 'stuck', member, ...cause, astray: true, mayStartOld };
    const astray = wouldNotStart.map(({ node }) => node);
    return { kind: 'ha', member, to, astray, why: survival.fails?.why, better: best, doubts: risks };
  }
  const { vmid, type, node: from } = detail;
  if (best === undefined)
    return { kind: 'stuck', member, ...cause, ...restoreFromBackup(member, freeMemory, holdings) };
  const copy = copies.get(best);
  const lines = linesToStart({ vmid, type, from, to: best, jobs });
  const doubts = all.find(({ node }) => node === best)?.risks ?? [];
  return { kind: 'hand', member, to: best, lines, doubts, copy };
}

/** A guest that no replica of Proxmox helps may still have a copy by syncoid or zfs send. */
function fateWithZfsCopy(
  stuck: StuckAfterOutage,
  holdings: FailoverFacts,
  freeMemory: ReadonlyMap<string, number>,
  down: readonly string[],
  state: RecoveryState,
): Fate {
  const { member, lacksCopy } = stuck;
  const targets = emptiestFirst(holdings.nodes.filter(haStartsGuestsOn).map(nameOf), freeMemory);
  const found = startFromZfsCopy(member, { holdings, targets, down }, state);
  if (found && 'lines' in found) return { kind: 'hand', member, isSent: true, ...found };
  if (found) return { ...stuck, ...found };
  if (!lacksCopy || wereCopiesSearched(member.detail, state.sent)) return stuck;
  return { ...stuck, why: 'no other node has a replica of its disks, and copies by zfs send are unknown' };
}

function whyNoNodeFits(others: readonly Standby[]): Pick<StuckAfterOutage, 'why' | 'lacksCopy'> {
  if (others.length === 0) return { why: 'no other node is up' };
  const outdated = others.find(({ lacks }) => lacks && mayHaveOldDisks(lacks))?.lacks;
  if (outdated) return { why: outdated.why };
  if (others.every(({ lacks }) => lacks?.kind === 'disk'))
    return { why: 'no other node has a copy of its disks', lacksCopy: true };
  return { why: [...new Set(others.flatMap(({ lacks }) => lacks?.why ?? []))].slice(0, 3).join('; ') };
}

/** It picks the emptiest node that sees the backup and has the guest's storage; if possible one where the guest can start. */
function restoreFromBackup(
  { detail, backup, jobs }: RecoveryGuest,
  freeMemory: ReadonlyMap<string, number>,
  holdings: FailoverFacts,
): Pick<StuckAfterOutage, 'to' | 'lines'> {
  const storage = diskForDefaults(detail)?.storage;
  if (!backup || storage === undefined || backup.missingDisk) return {};
  // A restore under its own number would put an older disk in the place of one that is whole.
  const shared = (holdings.storages.get(detail.node) ?? []).filter((one) => one.shared).map(({ id }) => id);
  if (detail.volumes.some((one) => shared.includes(one.storage ?? '') && !isIsoImage(one.volid))) return {};
  const hasStorage = (node: string, id: string) =>
    (holdings.storages.get(node) ?? []).some((candidate) => candidate.id === id && candidate.active);
  const others = holdings.nodes.filter((node) => haStartsGuestsOn(node) && node.name !== detail.node);
  const fit = others.filter(({ name }) => hasStorage(name, backup.storage) && hasStorage(name, storage));
  const starting = arrivingRestarted(detail, false);
  const starts = fit.filter((node) => checkCanRunOn(starting, node, holdings).against.length === 0);
  const alike = fit.filter(({ name }) => !whyArchitectureDiffers(holdings.nodes, detail.node, name));
  const candidates = starts.length > 0 ? starts : alike;
  const [to] = emptiestFirst(candidates.map(nameOf), freeMemory);
  if (to === undefined) return {};
  const { vmid, type, node: from } = detail;
  return { to, lines: linesToRestore({ vmid, type, from, to, jobs, backups: backup.storage, storage }) };
}

const emptiestFirst = (nodes: readonly string[], freeMemory: ReadonlyMap<string, number>): readonly string[] =>
  nodes.toSorted((a, b) => (freeMemory.get(b) ?? 0) - (freeMemory.get(a) ?? 0) || a.localeCompare(b, 'en'));

const sum = (numbers: readonly number[]): number => numbers.reduce((all, number) => all + number, 0);

/** Proxmox starts the guests of a node by their startup order, then by vmid. */
const inStartupOrder = (members: readonly RecoveryGuest[]): readonly RecoveryGuest[] =>
  members.toSorted(
    ({ detail: a }, { detail: b }) =>
      (a.startup ?? Number.POSITIVE_INFINITY) - (b.startup ?? Number.POSITIVE_INFINITY) || a.vmid - b.vmid || 0,
  );

/** Free is what the guests of a node leave when they use all that they may, so it changes only when they do. */
function freeMemoryByNode(
  nodes: readonly Node[],
  byNode: ReadonlyMap<string, readonly RecoveryGuest[]>,
): ReadonlyMap<string, number> {
  const up = nodes.filter(({ online, memoryTotal }) => online && memoryTotal !== undefined);
  return new Map(
    up.map(({ name, memoryTotal = 0 }) => {
      const own = byNode.get(name) ?? [];
      return [name, memoryTotal - sum(own.map(({ detail }) => detail.memoryTotal ?? 0))];
    }),
  );
}
