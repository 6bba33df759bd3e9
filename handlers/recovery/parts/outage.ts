import type { Node } from '../../../src/core/cluster.ts';
import { copiedDisks, isSearched } from '../../../src/core/copies.ts';
import type { Risk } from '../../../src/core/plan.ts';
import { failover, type Holdings, type Landing, landings, takesGuests } from '../../parts/failover.ts';
import { restarted } from '../../parts/fit/arrival.ts';
import { canRunOn } from '../../parts/fit/can-run.ts';
import { linesToRestore, linesToStart } from '../../parts/recovery/by-hand.ts';
import { fromSent } from './from-sent.ts';
import type { Member, State } from './state.ts';

/** What happens to every guest when some nodes fail at once. */

export interface ByHa {
  readonly kind: 'ha';
  readonly member: Member;
  readonly to: readonly string[];
  /** Nodes that HA may choose although it cannot start there. */
  readonly astray: readonly string[];
  /** A node on which it can. */
  readonly better: string;
  readonly doubts: readonly Risk[];
}

export interface ByHand {
  readonly kind: 'hand';
  readonly member: Member;
  readonly to: string;
  readonly lines: readonly string[];
  /** How old its disks may be there; undefined: they are shared. */
  readonly copy?: string;
  /** It is a copy that Proxmox has not made. */
  readonly isSent?: true;
  /** What may keep it from starting there. */
  readonly doubts: readonly Risk[];
}

export interface Stuck {
  readonly kind: 'stuck';
  readonly member: Member;
  readonly why: string;
  /** HA moves it nevertheless, to where it cannot start. */
  readonly astray?: true;
  /** Where its backup can be restored, and how. */
  readonly to?: string;
  readonly lines?: readonly string[];
}

type Fate = ByHa | ByHand | Stuck;

/** Guests in the order in which they are started. */
export interface Outage {
  readonly down: readonly string[];
  readonly byHa: readonly ByHa[];
  readonly byHand: readonly ByHand[];
  readonly stuck: readonly Stuck[];
  /** Votes that are left, and whether they are enough. */
  readonly votes: number;
  readonly quorate: boolean;
  /** Nodes that are promised more memory than they have, with bytes that are too much. */
  readonly full: readonly { readonly node: string; readonly bytes: number }[];
}

/** Of the nodes that see the disks of a guest only so many are tried, the emptiest first: a cluster may have hundreds. */
const TRIED = 20;

/** Prepared once for all outages of a cluster. */
export function foresee(state: State): (down: readonly string[]) => Outage {
  const byNode = Map.groupBy(state.members, ({ detail }) => detail.node);
  const usual = roomOn(state.holdings.nodes, byNode);
  const emptiest = byRoom([...usual.keys()], usual);
  const nodeOf = new Map(state.holdings.nodes.map((node) => [node.name, node]));
  const jobsOf = Map.groupBy(state.holdings.jobs, ({ guest }) => guest);
  return (down) => {
    const { holdings, membership } = state;
    const isDown = (node: string) => down.includes(node);
    const room = new Map([...usual].filter(([node]) => !isDown(node)));
    const left = emptiest.filter((node) => !isDown(node)).slice(0, TRIED);
    const fates = inOrder(down.flatMap((node) => byNode.get(node) ?? [])).map((member) => {
      const jobs = jobsOf.get(member.detail.vmid) ?? [];
      const holders = copiedDisks(member.detail, state.sent).flatMap(({ copies }) => copies.map(({ host }) => host));
      const tried = new Set([
        ...left,
        ...holders,
        ...jobs.map(({ target }) => target),
        ...(member.home?.nodes ?? []).map(nameOf),
      ]);
      const nodes = [...tried].flatMap((name): readonly Node[] => {
        const node = nodeOf.get(name);
        return node ? [isDown(name) ? { ...node, online: false } : node] : [];
      });
      const near = { ...holdings, nodes, jobs };
      const usually = fateOf(member, near, room, state.disarmed);
      const fate = usually.kind === 'stuck' ? withSent(usually, near, room, down, state) : usually;
      const to = typeof fate.to === 'string' ? fate.to : fate.to?.[0];
      if (to !== undefined) room.set(to, (room.get(to) ?? 0) - (member.detail.memoryTotal ?? 0));
      return fate;
    });
    const gone = membership.members.filter(({ name, online }) => online && isDown(name));
    const votes = membership.present - sum(gone.map((member) => member.votes));
    return {
      down,
      byHa: fates.filter((fate) => fate.kind === 'ha'),
      byHand: fates.filter((fate) => fate.kind === 'hand'),
      stuck: fates.filter((fate) => fate.kind === 'stuck'),
      votes,
      quorate: votes >= membership.needed,
      full: [...room].flatMap(([node, bytes]) => (bytes < 0 ? [{ node, bytes: -bytes }] : [])),
    };
  };
}

const nameOf = ({ name }: { readonly name: string }): string => name;

function fateOf(member: Member, holdings: Holdings, room: ReadonlyMap<string, number>, disarmed: boolean): Fate {
  const { detail, home, copies, jobs, unread } = member;
  const up = holdings.nodes.filter(takesGuests).map(nameOf);
  const all = landings(detail, holdings).filter(({ node }) => node !== detail.node && up.includes(node));
  const replicas = holdings.jobs.filter(({ disabled, removing }) => !disabled && !removing).map(({ target }) => target);
  // Of a guest that cannot be read only its replication is known.
  const fit = all.filter(({ node, lacks }) => (unread ? replicas.includes(node) : !lacks)).map(({ node }) => node);
  const best = byRoom(fit, room)[0];
  const why = unread ? `its settings cannot be read: ${unread}` : whyNot(all);
  if (home && !disarmed) {
    const { to, astray, doubts } = failover(detail, home, holdings);
    if (to.length === 0) return { kind: 'stuck', member, why: 'HA may run it on no other node that is up' };
    if (unread) return { kind: 'ha', member, to, astray: [], better: to[0]!, doubts };
    if (best === undefined) return { kind: 'stuck', member, why, astray: true };
    return { kind: 'ha', member, to, astray: astray.map(({ node }) => node), better: best, doubts };
  }
  const { vmid, type, node: from } = detail;
  if (best === undefined) return { kind: 'stuck', member, why, ...restoreOf(member, room, holdings) };
  const copy = copies.get(best);
  const lines = linesToStart({ vmid, type, from, to: best, jobs });
  const doubts = all.find(({ node }) => node === best)?.doubts ?? [];
  return { kind: 'hand', member, to: best, lines, doubts, ...(copy ? { copy } : {}) };
}

/** One that no replica of Proxmox helps may have a copy by syncoid. */
function withSent(
  stuck: Stuck,
  holdings: Holdings,
  room: ReadonlyMap<string, number>,
  down: readonly string[],
  state: State,
): Fate {
  const { member, why } = stuck;
  const targets = byRoom(holdings.nodes.filter(takesGuests).map(nameOf), room);
  const found = fromSent(member, { holdings, targets, down }, state);
  if (found && 'lines' in found) return { kind: 'hand', member, isSent: true, ...found };
  if (found) return { ...stuck, why: found.why };
  if (why !== NO_COPY || isSearched(member.detail, state.sent)) return stuck;
  return { ...stuck, why: 'no other node has a replica of its disks, and copies by zfs send are unknown' };
}

const NO_COPY = 'no other node has a copy of its disks';

function whyNot(others: readonly Landing[]): string {
  if (others.length === 0) return 'no other node is up';
  if (others.every(({ lacks }) => lacks?.kind === 'disk')) return NO_COPY;
  return [...new Set(others.flatMap(({ lacks }) => lacks?.why ?? []))].slice(0, 3).join('; ');
}

/** On the node with the most room that sees its backups and has a storage like its own; if possible one where it starts. */
function restoreOf(
  { detail, backup, jobs }: Member,
  room: ReadonlyMap<string, number>,
  holdings: Holdings,
): Pick<Stuck, 'to' | 'lines'> {
  const storage = detail.volumes.find((volume) => volume.storage !== undefined)?.storage;
  if (!backup || storage === undefined) return {};
  const has = (node: string, id: string) =>
    (holdings.storages.get(node) ?? []).some((each) => each.id === id && each.active);
  const others = holdings.nodes.filter((node) => takesGuests(node) && node.name !== detail.node);
  const fit = others.filter(({ name }) => has(name, backup.storage) && has(name, storage));
  const starting = restarted(detail, false);
  const starts = fit.filter((node) => canRunOn(starting, node, holdings).against.length === 0);
  const to = byRoom((starts.length > 0 ? starts : fit).map(nameOf), room)[0];
  if (to === undefined) return {};
  const { vmid, type, node: from } = detail;
  return { to, lines: linesToRestore({ vmid, type, from, to, jobs, backups: backup.storage, storage }) };
}

const byRoom = (nodes: readonly string[], room: ReadonlyMap<string, number>): readonly string[] =>
  nodes.toSorted((a, b) => (room.get(b) ?? 0) - (room.get(a) ?? 0) || a.localeCompare(b, 'en'));

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);

/** As Proxmox starts them with their node: by their startup order, then by number. */
const inOrder = (members: readonly Member[]): readonly Member[] =>
  members.toSorted(
    ({ detail: a }, { detail: b }) =>
      (a.startup ?? Number.POSITIVE_INFINITY) - (b.startup ?? Number.POSITIVE_INFINITY) || a.vmid - b.vmid || 0,
  );

/** What the guests of a node leave of its memory when they use all that they may: it changes only with them. */
function roomOn(nodes: readonly Node[], byNode: ReadonlyMap<string, readonly Member[]>): ReadonlyMap<string, number> {
  const up = nodes.filter(({ online, memoryTotal }) => online && memoryTotal !== undefined);
  return new Map(
    up.map(({ name, memoryTotal = 0 }) => {
      const own = byNode.get(name) ?? [];
      return [name, memoryTotal - sum(own.map(({ detail }) => detail.memoryTotal ?? 0))];
    }),
  );
}
