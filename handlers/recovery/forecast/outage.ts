import type { RestoreNeed } from '../../../src/core/backups/restore-room.ts';
import type { Node } from '../../../src/core/cluster/cluster.ts';
import { votesWithout } from '../../../src/core/cluster/membership.ts';
import type { StorageServer } from '../../../src/core/cluster/storage-servers.ts';
import { haGaveUp, haServiceFor } from '../../../src/core/ha/ha.ts';
import { haStartsGuestsOn } from '../../../src/core/ha/ha-moves.ts';
import { type Lack, mayHaveOldDisks, type Standby } from '../../../src/core/ha/survival.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { isAttachedDisk } from '../../../src/core/pve/volumes.ts';
import type { Comeback, ComebackFacts, DownServer } from '../../../src/core/recovery/judge-comeback.ts';
import { copiedDisks, wereCopiesSearched } from '../../../src/core/systems/zfs-copies.ts';
import { linesToRestore, linesToStart } from '../../guest/recover/by-hand.ts';
import { type FailoverFacts, survivalOf } from '../../ha/survival/ha-forecast.ts';
import type { RecoveryGuest, RecoveryState } from './cluster-state.ts';
import { type AfterFailure, forecastComeback, lastStepOf, type RestorePlace, roomKey } from './comeback-forecast.ts';
import { startFromZfsCopy } from './from-zfs-copy.ts';

/** This file works out where every guest goes when some nodes or a pool fail. The judge says whether and how it does. */

export interface StartedByHa {
  readonly kind: 'ha';
  readonly member: RecoveryGuest;
  readonly comeback: Comeback;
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
  readonly comeback: Comeback;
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
  readonly comeback: Comeback;
  readonly why: string;
  /** When the copy that `why` names last was made. It stands apart, since it differs in every plan. */
  readonly copyMade?: string;
  /** Other nodes are up, and only its disks are missing there. */
  readonly lacksCopy?: boolean;
  /** HA moves it nevertheless, to where it cannot start. */
  readonly astray?: true;
  /** A node that HA may choose may have old disks of it, from which it would start. */
  readonly mayStartOld?: boolean;
  /** What keeps HA, or a person, from starting it, other than that its disks are missing. `why` then says the same. */
  readonly start?: Pick<ComebackFacts, 'ha' | 'copy' | 'place'>;
  /** Where its backup can be restored, and how. */
  readonly to?: string;
  readonly lines?: readonly string[];
}

type Fate = StartedByHa | StartedByHand | StuckAfterOutage;

/** A fate before the judge has been asked. */
type Path = Omit<StartedByHa, 'comeback'> | Omit<StartedByHand, 'comeback'> | StuckPath;

type StuckPath = Omit<StuckAfterOutage, 'comeback'>;

export interface PoolForecast {
  readonly node: string;
  readonly storage: string;
  readonly guests: readonly Pick<Fate, 'member' | 'comeback'>[];
}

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

/** Returns functions that work out one failure each. What all failures of a cluster share is prepared once. */
export function failureForecaster(state: RecoveryState) {
  const { holdings, membership } = state;
  const byNode = Map.groupBy(state.members, ({ detail }) => detail.node);
  const freeBefore = freeMemoryByNode(holdings.nodes, byNode);
  const emptiest = emptiestFirst([...freeBefore.keys()], freeBefore);
  const nodeOf = new Map(holdings.nodes.map((node) => [node.name, node]));
  const jobsOf = Map.groupBy(holdings.jobs, ({ guest }) => guest);

  function holdingsFor(member: RecoveryGuest, left: readonly string[], down: readonly string[]): FailoverFacts {
    const jobs = jobsOf.get(member.detail.vmid) ?? [];
    const tried = new Set([
      ...left,
      ...copiedDisks(member.detail, state.sent).flatMap(({ copies }) => copies.map(({ host }) => host)),
      ...jobs.map(({ target }) => target),
      ...(member.home?.nodes ?? []).map(nameOf),
      ...member.backups.flatMap(({ attachedTo }) => attachedTo ?? []),
    ]);
    const nodes = [...tried].flatMap((name) => nodeOf.get(name) ?? []);
    return {
      ...holdings,
      jobs,
      nodes: nodes.map((node) => (down.includes(node.name) ? { ...node, online: false } : node)),
    };
  }

  /** Each guest takes its memory and room from the later ones. */
  function judgeInTurn(members: readonly RecoveryGuest[], failure: Failure, downServers: readonly DownServer[]) {
    const { down, lostStorage } = failure;
    const freeMemory = new Map([...freeBefore].filter(([node]) => !down.includes(node)));
    const takenRoom = new Map<string, RestoreNeed>();
    const left = emptiest.filter((node) => !down.includes(node)).slice(0, MAX_TRIED);
    const fates = inStartupOrder(members).map((member) => {
      const after = { holdings: holdingsFor(member, left, down), lostStorage, downServers, freeMemory, takenRoom };
      const { fate, place } = fateOf(member, after, down, state);
      const to = typeof fate.to === 'string' ? fate.to : fate.to?.[0];
      if (to !== undefined) freeMemory.set(to, (freeMemory.get(to) ?? 0) - (member.detail.memoryTotal ?? 0));
      if (place && !place.hindrance) takenRoom.set(roomKey(place.to, place.storage), place.need);
      return fate;
    });
    return { fates, freeMemory };
  }

  /** A server counts as coming back only if it needs no other one that is down. */
  function judgeAll(members: readonly RecoveryGuest[], failure: Failure) {
    const memberOf = ({ guest }: StorageServer) => members.find(({ detail }) => detail.vmid === guest?.vmid);
    const servers = state.servers.filter((server) => failure.down.includes(server.node) || memberOf(server));
    const allLost = servers.map((server) => ({ server, comesBack: false }));
    const downServers = servers.map((server) => {
      const member = memberOf(server);
      const way = member && judgeInTurn([member], failure, allLost).fates[0]?.comeback.way;
      return { server, comesBack: way === 'ha' || way === 'approval' || way === 'root' };
    });
    return judgeInTurn(members, failure, downServers);
  }

  function ofNodes(down: readonly string[]): OutageForecast {
    const { fates, freeMemory } = judgeAll(
      down.flatMap((node) => byNode.get(node) ?? []),
      { down },
    );
    const votes = votesWithout(
      membership,
      membership.members.map(nameOf).filter((node) => down.includes(node)),
    );
    return {
      down,
      byHa: fates.filter((fate) => fate.kind === 'ha'),
      byHand: fates.filter((fate) => fate.kind === 'hand'),
      stuck: fates.filter((fate) => fate.kind === 'stuck'),
      votes,
      quorate: votes >= membership.needed,
      full: [...freeMemory].filter(([, bytes]) => bytes < 0).map(([node, bytes]) => ({ node, bytes: -bytes })),
    };
  }

  /** HA moves no guest whose disks are gone while its node runs. */
  function ofPools(node: string): readonly PoolForecast[] {
    const pools = (holdings.storages.get(node) ?? []).filter(({ type }) => type === 'zfspool' || type === 'lvmthin');
    return pools.flatMap(({ id }) => {
      const isOnPool = ({ detail }: RecoveryGuest) =>
        detail.volumes.some((one) => one.storage === id && isAttachedDisk(one));
      const members = (byNode.get(node) ?? []).filter(isOnPool).map((member) => ({ ...member, home: undefined }));
      if (members.length === 0) return [];
      return { node, storage: id, guests: judgeAll(members, { down: [], lostStorage: id }).fates };
    });
  }

  return { ofNodes, ofPools };
}

interface Failure {
  readonly down: readonly string[];
  readonly lostStorage?: string;
}

function fateOf(member: RecoveryGuest, after: AfterFailure, down: readonly string[], state: RecoveryState) {
  const { holdings, freeMemory, lostStorage } = after;
  let path = pathOf(member, holdings, freeMemory, state.disarmed);
  if (path.kind === 'stuck' && !lostStorage) path = pathWithZfsCopy(path, after, down, state);
  const { comeback, place } = forecastComeback(member, startOf(path), after, state);
  if (path.kind === 'stuck') {
    const fate: Fate = { ...path, comeback, ...restoreByHand(path, comeback, place) };
    return { fate, place: fate.lines && place };
  }
  const isLost = comeback.way === 'none';
  const fate: Fate = isLost
    ? { kind: 'stuck', member, comeback, why: 'it cannot start elsewhere' }
    : { ...path, comeback };
  return { fate };
}

function startOf(path: Path): Parameters<typeof forecastComeback>[1] {
  if (path.kind === 'stuck') return path.start ?? {};
  if (path.kind === 'hand') {
    const ofProxmox = path.copy === undefined ? 'shared' : 'replica';
    return { copy: path.isSent ? 'sent' : ofProxmox, to: path.to };
  }
  const copy = path.member.copies.size > 0 ? 'replica' : 'shared';
  return { ha: path.why === undefined ? 'starts-it' : { why: path.why, isCertain: false }, copy };
}

/** A guest whose restore may fail still gets its lines, since root can make room. */
function restoreByHand({ member, astray }: StuckPath, comeback: Comeback, place: RestorePlace | undefined) {
  const last = lastStepOf(comeback);
  if (!place || last.way === 'none') return {};
  const { vmid, type, node: from, volumes } = member.detail;
  const keys = 'reattached' in last ? last.reattached : [];
  const reattached = volumes
    .filter(({ key }) => keys.includes(key))
    .map(({ key, volid }) => ({ key, line: `${volid},backup=0` }));
  const { to, backup, storage } = place;
  const ofHa = astray && { isManaged: true, configOn: '*' };
  const restore = { vmid, type, from, to, jobs: member.jobs, storage: storage.id, reattached, ...ofHa };
  return { to, lines: linesToRestore({ ...restore, backup: { storage: backup.storage } }) };
}

const nameOf = ({ name }: { readonly name: string }): string => name;

function pathOf(
  member: RecoveryGuest,
  holdings: FailoverFacts,
  freeMemory: ReadonlyMap<string, number>,
  disarmed: boolean,
): Path {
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
  const isAllShared = survival.localStorages.length === 0 && !unread;
  const hasCopy = isAllShared || all.some(({ node, lacks }) => replicas.includes(node) && !isAboutDisks(lacks));
  if (home && !disarmed) {
    const { to, wouldNotStart, risks, unknown } = survival;
    const keptByHa = (why: string, isCertain = true): StuckPath => ({
      kind: 'stuck',
      member,
      why,
      start: { ha: { why, isCertain } },
    });
    if (unknown) return keptByHa(`it is not known whether HA starts it, because ${unknown}`, false);
    if (haGaveUp(haServiceFor(detail, holdings.ha.services)))
      return keptByHa('HA gave up on it (state "error"), and does not move it');
    const [first] = to;
    if (first === undefined) return keptByHa('HA may run it on no other node that is up');
    if (unread) return { kind: 'ha', member, to, astray: [], better: first, doubts: risks };
    const mayStartOld = wouldNotStart.some(({ lacks }) => lacks && mayHaveOldDisks(lacks));
    if (best === undefined && (mayStartOld || hasCopy))
      return { ...keptByHa(cause.why, !mayStartOld), astray: true, mayStartOld };
    if (best === undefined) return { kind: 'stuck', member, ...cause, astray: true };
    const astray = wouldNotStart.map(({ node }) => node);
    return { kind: 'ha', member, to, astray, why: survival.fails?.why, better: best, doubts: risks };
  }
  const { vmid, type, node: from } = detail;
  if (best === undefined) {
    // `recover` tries to start a copy, whatever its node lacks.
    const start = {
      copy: isAllShared ? 'shared' : 'replica',
      place: { why: cause.why, isCertain: all.length === 0 },
    } as const;
    return { kind: 'stuck', member, ...cause, ...(hasCopy && { start }) };
  }
  const copy = copies.get(best);
  const lines = linesToStart({ vmid, type, from, to: best, jobs });
  const doubts = all.find(({ node }) => node === best)?.risks ?? [];
  return { kind: 'hand', member, to: best, lines, doubts, copy };
}

const isAboutDisks = (lack: Lack | undefined): boolean =>
  lack !== undefined && (['disk', 'absent-replica'].includes(lack.kind) || mayHaveOldDisks(lack));

/** A guest that no replica of Proxmox helps may still have a copy by syncoid or zfs send. */
function pathWithZfsCopy(
  stuck: StuckPath,
  { downServers, freeMemory, holdings }: AfterFailure,
  down: readonly string[],
  state: RecoveryState,
): Path {
  const { member, lacksCopy } = stuck;
  const targets = emptiestFirst(holdings.nodes.filter(haStartsGuestsOn).map(nameOf), freeMemory);
  const isLost = (storage: string) =>
    downServers.some(({ comesBack, server }) => server.storage === storage && !comesBack);
  const backups = member.backups.filter(
    ({ attachedTo = '', storage }) => !down.includes(attachedTo) && !isLost(storage),
  );
  const found = startFromZfsCopy(member, { holdings, targets, down, backups }, state);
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
