import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { isIgnored } from '../detector.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Fact, type Findings, type NetworkMemory, newest, nodesOf, type Target } from './memory.ts';

/** Large frames between storage addresses: those of a network in which some node has an MTU above 1500. */

type Member = Fact<'addresses'> & { readonly node: string };
type Path = Fact<'pings'> & { readonly node: string; readonly at: number; readonly to: string };

/** Pings of one node. */
const MOST = 20;

const keyOf = (network: string) => `network/frames/${network}`;

/** Each node once. An address that several have is on a bridge that does not leave them. */
function storageNetworks(memory: NetworkMemory, scene: Scene): [string, Member[]][] {
  const all = lastGood(memory.addresses, scene).flatMap(({ node, facts }) =>
    facts
      .filter((one, place) => facts.findIndex(({ network }) => network === one.network) === place)
      .map((one) => ({ ...one, node })),
  );
  const unique = [...Map.groupBy(all, ({ address }) => address).values()].filter((same) => same.length === 1).flat();
  return [...Map.groupBy(unique, ({ network }) => network)].filter(
    ([network, members]) => members.some(({ mtu }) => mtu > 1500) && !isIgnored(keyOf(network), scene),
  );
}

export const neighbours = <T>(ring: readonly T[], place: number): T[] =>
  ring.length < 2 ? [] : [...new Set([ring.at(place - 1)!, ring[(place + 1) % ring.length]!])];

/** By node. A ring tries every port in both directions, with two pings a node at any size. */
export function frameTargets(memory: NetworkMemory, scene: Scene): Map<string, Target[]> {
  const { nodes } = scene.world;
  const targets = new Map<string, Target[]>();
  for (const [, members] of storageNetworks(memory, scene)) {
    const ring = members.filter(({ node }) => nodes[node]?.online);
    for (const [place, { node, address: from, mtu, servers }] of ring.entries()) {
      const to = new Set([...neighbours(ring, place).map(({ address }) => address), ...servers.slice(0, 4)]);
      const more = [...to].map((address) => ({ address, from, mtu: Math.min(Math.max(mtu, 1000), 65_535) }));
      targets.set(node, [...(targets.get(node) ?? []), ...more].slice(0, MOST));
    }
  }
  return targets;
}

export const judgeFrames = (memory: NetworkMemory, scene: Scene): Findings[] =>
  storageNetworks(memory, scene).flatMap(([network, members]) => {
    const { nodes } = scene.world;
    const owners = new Map(members.map(({ address, node }) => [address, node]));
    const paths = members.flatMap(({ node, address }): Path[] => {
      const { at = 0, facts = [] } = memory.pings[node]?.good ?? {};
      return facts
        .filter(({ from }) => from === address)
        .map((one) => ({ ...one, node, at, to: owners.get(one.address) ?? one.address }));
    });
    if (paths.length === 0) return [];
    // A dead node has its own alert, and so has a storage server.
    const silent = paths.filter(({ result, to }) => result === 'silent' && nodes[to]?.online !== false);
    const cut = silent.filter(({ node, address }) => owners.has(address) && memory.answered[`${node} ${address}`]);
    const never = silent.filter(({ node, address }) => !memory.answered[`${node} ${address}`]);
    const small = paths.filter(({ result }) => result === 'small' || result === 'own');
    const passing = paths.filter(({ result }) => result === 'ok');
    const mtu = Math.max(...members.map((one) => one.mtu));
    const about = {
      key: keyOf(network),
      subject: `storage network ${network}`,
      over: `Large frames pass again in ${network}`,
      nature: 'wire',
    } as const;
    const trouble =
      cut.length > 0 ? unreachable(network, cut, paths) : small.length > 0 && lost(network, small, paths, members, mtu);
    const reached = new Set(passing.map(({ address }) => address));
    const unproved = (memory.unreached?.[network] ?? []).filter((address) => !reached.has(address));
    memory.unreached = {
      ...memory.unreached,
      [network]: trouble ? [...new Set([...unproved, ...[...cut, ...small].map(({ address }) => address)])] : [],
    };
    return {
      proves: (key, senders) =>
        key === about.key && unproved.length === 0 && senders.every((node) => nodesOf(passing).includes(node)),
      ended: unproved.length > 0 ? { [about.key]: `large frames to ${someOf(unproved, 3)}` } : {},
      troubles: trouble ? [{ ...about, ...trouble }] : [],
      lines: [`MTU ${mtu} in ${network}: ${passing.length} of ${count(paths.length, 'path')} OK.`],
      unknown: never.length > 0 ? [`Large frames ${named(never)}: no ping was ever answered`] : [],
      recovery: [`Storage network ${network} needs MTU ${mtu} on every switch port.`],
    };
  });

const named = (paths: readonly Path[]) =>
  someOf(
    paths.map(({ node, to }) => `${node} → ${to}`),
    4,
  );

const farEnds = (paths: readonly Path[]): string[] => [...new Set(paths.map(({ to }) => to))].sort();

/** Who is reached by nobody while others are: the fault is at that port. */
function suspects(bad: readonly Path[], all: readonly Path[]): string {
  const reached = new Set(all.filter(({ result }) => result === 'ok').map(({ to }) => to));
  return reached.size === 0
    ? ''
    : someOf(
        farEnds(bad).filter((to) => !reached.has(to)),
        3,
      );
}

function unreachable(network: string, cut: readonly Path[], all: readonly Path[]) {
  const at = suspects(cut, all);
  return {
    severity: 'critical',
    brief: 'Storage network CUT',
    title: `Storage network CUT: ${network}`,
    means: ['Guests with disks on this network may stand still.', `No answer: ${named(cut)}.`],
    next: at ? `check the cable, switch port and VLAN of ${at}.` : 'check the switches between these nodes.',
    nodes: nodesOf(cut),
    parts: farEnds(cut),
    seenAt: newest(cut),
    after: 120,
  } as const;
}

function lost(network: string, small: readonly Path[], all: readonly Path[], members: readonly Member[], most: number) {
  const lower = members
    .filter(({ mtu }) => mtu < most)
    .map(({ node, device, mtu }) => `${device} on ${node} has ${mtu}`);
  const own = someOf(nodesOf(small.filter(({ result }) => result === 'own')), 3);
  const at = suspects(small, all);
  const port = at ? `${at} and its switch port` : 'the switches between them';
  const { address, mtu = most } = small[0]!;
  return {
    severity: 'warning',
    brief: 'Large frames LOST',
    title: `Large frames LOST: ${network}`,
    means: [`Frames of ${mtu} bytes do not pass. Storage looks connected, but may hang.`, `Lost: ${named(small)}.`],
    next:
      lower.length > 0
        ? `give all the same MTU: ${someOf(lower, 3)}, not ${most}.`
        : `check the MTU of ${own ? `the device and route on ${own}` : port}.`,
    commands: [`ping -c 3 -M do -s ${mtu - (address.includes(':') ? 48 : 28)} ${address}`],
    nodes: nodesOf(small),
    parts: farEnds(small),
    seenAt: newest(small),
    after: 300,
  } as const;
}
