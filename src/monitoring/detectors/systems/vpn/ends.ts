import { isIgnored } from '../detector.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Peer, PROGRAMS, type Program, type Tunnel, type VpnMemory } from './memory.ts';

/** Who is at the far end of each tunnel: a node, another site, or somebody who comes and goes. */

export interface NodeTunnel extends Tunnel {
  readonly key: string;
  readonly node: string;
  readonly program: Program;
  readonly at: number;
}

export interface End {
  readonly tunnel: NodeTunnel;
  readonly peer: Peer;
  readonly name: string;
  /** The node at the far end. */
  readonly to: string | undefined;
  /** The nodes among those that it tries. */
  readonly tries: readonly string[];
}

export const answersOf = (memory: VpnMemory, scene: Scene) =>
  (Object.keys(PROGRAMS) as Program[]).flatMap((program) =>
    lastGood(memory[program], scene).map((one) => ({ ...one, program })),
  );

type Answers = ReturnType<typeof answersOf>;

export const tunnelsOf = (answers: Answers, scene: Scene): NodeTunnel[] =>
  answers
    .flatMap(({ facts, ...seen }) =>
      facts.tunnels.map((one) => ({ ...one, ...seen, key: `vpn/${seen.node}/${one.name}` })),
    )
    .filter(({ key }) => !isIgnored(key, scene));

/** Notes in each peer which node it is: a tunnel that is down no longer says. */
export function endsOf(tunnels: readonly NodeTunnel[], answers: Answers, memory: VpnMemory, { world }: Scene): End[] {
  const names = new Map(Object.entries(world.limits.systems.peers));
  const members = new Set([...Object.keys(world.nodes), ...answers.map(({ node }) => node)]);
  const owners = ownersOf(answers);
  const nodeOf = (id = '') => [owners.get(id), names.get(id), id.split('.')[0]].find((one) => one && members.has(one));
  const withClient = new Set(tunnels.filter(({ role }) => role === 'client').map(({ node }) => node));
  const hasNoClient = (node: string) => memory.openvpn[node] && !memory.openvpn[node].failed && !withClient.has(node);
  return tunnels.flatMap((tunnel) =>
    tunnel.peers.flatMap((peer) => {
      const { id, address, hosts = [], down } = peer;
      const found = hosts.length > 1 ? nodeOf(address) : (nodeOf(id) ?? nodeOf(address));
      peer.node = found ?? (peer.state === 'up' && hosts.length > 1 ? undefined : peer.node);
      const to = peer.node;
      if (to && (to === tunnel.node || !members.has(to) || (down && tunnel.role === 'server' && hasNoClient(to))))
        return [];
      const name = to ?? names.get(id) ?? (tunnel.program === 'wireguard' ? (address ?? id.slice(0, 8)) : id);
      return { tunnel, peer, name, to, tries: hosts.flatMap((host) => nodeOf(host) ?? []) };
    }),
  );
}

/** An address that several nodes have names none. */
function ownersOf(answers: Answers): Map<string, string | undefined> {
  const owners = new Map<string, string | undefined>();
  for (const { node, facts } of answers)
    for (const id of facts.own) owners.set(id, owners.has(id) && owners.get(id) !== node ? undefined : node);
  return owners;
}

export const isOutside = ({ to, tries }: End): boolean => !to && tries.length === 0;
