import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import type { Concerned } from '../concerned.ts';
import { keep, nodeQuestion, type Readings } from '../readings.ts';

/** What the nodes say of their tunnels (adapters/ssh/agent/parts/54-vpn.pl), with the peers that they no longer name. */

const peer = z.object({
  /** Public key, common name, or the host that is called. */
  id: z.string(),
  /** idle: nothing proves that it works, or that it does not. */
  state: z.enum(['up', 'down', 'idle']),
  /** The node calls it, or a network is behind it: it is nobody's laptop. */
  fixed: z.boolean(),
  address: z.string().optional(),
  /** Those that OpenVPN tries, in their order. */
  hosts: z.array(z.string()).optional(),
  /** Seconds, so that the node's clock may be wrong. */
  silent: z.number().optional(),
});

const tunnel = z.object({
  name: z.string(),
  unit: z.string(),
  role: z.enum(['server', 'client', 'peer']),
  /** It starts with the node. */
  enabled: z.boolean(),
  runs: z.boolean(),
  /** Why its peers are not known. */
  unread: z.string().optional(),
  peers: z.array(peer),
});

/** `own`: the keys and addresses by which others know this node. */
const answer = z.object({ own: z.array(z.string()), tunnels: z.array(tunnel) });

export interface Peer extends z.infer<typeof peer> {
  /** The node that it was last found to be. */
  node?: string | undefined;
  /** `at`: when that was last seen. */
  down?: { readonly since: number; readonly at: number } | undefined;
}

export interface Tunnel extends z.infer<typeof tunnel> {
  peers: Peer[];
}

export const PROGRAMS = { openvpn: 'OpenVPN', wireguard: 'WireGuard' } as const;
export type Program = keyof typeof PROGRAMS;

export type VpnMemory = Record<Program, Readings<{ own: string[]; tunnels: Tunnel[] }>> & {
  /** By node: when the cluster last missed it. */
  readonly awayAt: Record<string, number>;
  /** By key: when that VPN was last in parts. */
  readonly splitAt: Record<string, number>;
  concerned?: Concerned;
};

export function seeTunnels(memory: VpnMemory, seen: Observation): void {
  const { node, question } = nodeQuestion(seen.endpoint)!;
  const readings = memory[question as Program];
  const before = new Map(readings[node]?.good?.facts.tunnels.map((one) => [one.name, one]));
  const facts = keep(readings, answer, seen);
  if (!facts) return;
  facts.tunnels = facts.tunnels
    .filter((one) => isWanted(one, before.get(one.name)))
    .map((one) => (question === 'wireguard' && one.peers.length > LARGE ? thinned(one, facts.own, readings) : one))
    .map((one) => ({ ...one, peers: peersOf(one, before.get(one.name), seen.at) }));
}

/** Peers of one device. */
export const LARGE = 32;
const KEPT = 4;

/**
 * A full mesh grows with the square of its nodes. Of those in each state, the next few in the ring of keys still show
 * who reaches whom. Peers outside the cluster are all kept.
 */
function thinned(tunnel: Tunnel, [own = '']: readonly string[], readings: VpnMemory[Program]): Tunnel {
  const keys = new Set(Object.values(readings).flatMap(({ good }) => good?.facts.own ?? []));
  const nodes = tunnel.peers.filter(({ id }) => keys.has(id)).sort((a, b) => (a.id < b.id ? -1 : 1));
  const ring = [...nodes.filter(({ id }) => id > own), ...nodes.filter(({ id }) => id <= own)];
  const kept = [...Map.groupBy(ring, ({ state }) => state).values()].flatMap((same) => same.slice(0, KEPT));
  return { ...tunnel, peers: [...kept, ...tunnel.peers.filter(({ id }) => !keys.has(id))] };
}

/** Not a config that only lies around, nor one that somebody has stopped and disabled. */
const isWanted = ({ runs, enabled }: Tunnel, before?: Tunnel) => runs || enabled || before?.enabled === false;

function peersOf({ peers, runs, role, unread }: Tunnel, last: Tunnel | undefined, at: number): Peer[] {
  const before = last?.peers ?? [];
  if (unread !== undefined) return before.map((one) => (one.down ? one : { ...one, state: 'idle' }));
  const known = new Map(before.map((one) => [one.id, one]));
  const listed = new Set(peers.map(({ id }) => id));
  // A server lists only who is there. Elsewhere a peer that is missing was taken out of the config.
  const missing =
    runs && role !== 'server' ? [] : before.filter(({ id, node, fixed }) => !listed.has(id) && (node || fixed));
  const gone = missing.map(({ address: _, ...one }): Peer => ({ ...one, state: 'down' }));
  return [...peers, ...gone].map(({ silent = 0, ...one }) => {
    const { node, down } = known.get(one.id) ?? {};
    if (one.state === 'down') return { ...one, node, down: { since: down?.since ?? at - Math.max(silent, 0), at } };
    // Silence mends no cut, unless the cut was only that this end did not run.
    return { ...one, node, down: one.state === 'idle' && last?.runs ? down : undefined };
  });
}
